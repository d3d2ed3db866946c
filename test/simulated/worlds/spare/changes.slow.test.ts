/** Acts on the answers in a few states. `changes.full.test.ts` visits every state of every story. */
import { expect, inject, test } from 'vitest'
import { importBundled } from '../bundle.ts'

// Bundled into one file, the simulation takes half the time.
const { runTrial } = inject('needsSources')
  ? await import('./trial.ts')
  : await importBundled(new URL('trial.ts', import.meta.url))

/** In each of these cases, a judgment by the configured lists alone would make a false promise. */
test.each([
  ['move a JournalNode to another host', 0, /(the edits|namenode h2 has started): the forecast/],
  ['retire servers too early', 0, /has started: ok-to-stop server on h[12]/],
  ['from one server to three', 0, /zkfc h. has started: the forecast/],
  // This site has weights, three NameNodes, and two JournalNodes on one host.
  ['no change', 8, /the forecast|ok-to-stop server on h[13]/],
  // This site has groups.
  ['drift', 2, /namenode h3 .*: (the forecast|can take over)/],
  // The standby does not reach a JournalNode.
  ['block links', 6, /between h3 and h2/],
])(
  'in the story "%s" with seed %i, promises hold and no refusal of a healthy site is needless',
  async (story, seed, only) => {
    const { wrong, questionCount } = await runTrial(story, seed, { only })
    expect(wrong).toEqual([])
    expect(questionCount).toBeGreaterThan(1)
  },
)
