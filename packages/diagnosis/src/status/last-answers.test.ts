import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { LastAnswers } from './last-answers.ts'

test('only the first status poll waits for a hung server, and later polls use its answer as soon as it recovers', async () => {
  const sim = new Simulation({ seed: 'lastAnswers' })
  const seen: (readonly [string, number])[] = []
  let isDone = false
  sim.host('here').spawn('status', async ({ clock }) => {
    const lastAnswers = new LastAnswers(clock)
    const after = <T>(ms: number, value: T) =>
      new Promise<T>(resolve => clock.after(ms, () => resolve(value)))
    const look = async (ms: number, kind: string): Promise<void> => {
      const begun = clock.now()
      const answer = await lastAnswers.orLastSilence('nn1', after(ms, { kind, why: '' }))
      seen.push([answer.kind, clock.now() - begun])
    }
    await look(1_500, 'answered')
    await look(2_000, 'silent')
    await look(2_000, 'silent')
    await look(100, 'answered')
    await look(2_000, 'silent')
    await after(60_000, undefined)
    await look(1_500, 'answered')
    isDone = true
  })
  await sim.runUntil(() => isDone)
  expect(seen).toEqual([
    ['answered', 1_500],
    ['silent', 2_000],
    ['silent', 300],
    ['answered', 100],
    ['silent', 2_000],
    ['answered', 1_500],
  ])
})
