import { expect, test } from 'vitest'
import { printJsonFailure, Transcript } from './json-failure.ts'

test.each([
  [false, 'start nn2', 'start nn2'],
  [true, 'See baton status', 'See baton status'],
  [true, undefined, 'Run the command again, if its work is still needed.'],
])(
  "neither earlier advice nor a user's text is the remedy (interrupted: %s, given: %s)",
  (isInterrupted, given, remedy) => {
    const transcript = new Transcript()
    const io = transcript.record({ stderr() {}, onSignal: (_, run) => run('SIGINT') })
    io.stderr('nn1 hangs\n  -> kill nn1\n', { remedy: 'kill nn1' })
    if (isInterrupted) io.onSignal(['SIGINT'], () => {})
    io.stderr('paused: start nothing\n  -> run fsck\n', given && { remedy: given })
    let printed = ''
    printJsonFailure({ stdout: text => (printed = text) }, transcript.describeFailure(1))
    expect(JSON.parse(printed).error.remedy).toBe(remedy)
  },
)
