import { expect, test } from 'vitest'
import { printJsonFailure, Transcript } from './json-failure.ts'

test.each([
  [false, 'nn2 is down\n  -> start nn2\n', 'start nn2'],
  [true, 'Interrupted: nn2 continues by itself. See baton status\n', 'See baton status'],
  [true, 'Cancelled: nothing was changed\n', 'Run the command again, if its work is still needed.'],
])('earlier advice is not the remedy (interrupted: %s) for %j', (isInterrupted, last, remedy) => {
  const transcript = new Transcript()
  const io = transcript.record({ stderr() {}, onSignal: (_, run) => run('SIGINT') })
  // `switchover --at` prints such advice hours before it acts.
  io.stderr('nn1 hangs\n  -> kill nn1\n')
  if (isInterrupted) io.onSignal(['SIGINT'], () => {})
  io.stderr(last)
  let printed = ''
  printJsonFailure({ stdout: text => (printed = text) }, transcript.describeFailure(1))
  expect(JSON.parse(printed).error.remedy).toBe(remedy)
})
