/** Acts on the forecast in every state of every story, and on a share of the other answers. */
import { describe, expect, test } from 'vitest'
import { importBundled } from '../bundle.ts'

const SEEDS = [...Array(Number(process.env['SPARE_SEEDS'] ?? 1)).keys()]
const share = Number(process.env['SPARE_SHARE'] ?? 0.1)
const { runTrial, STORIES } = await importBundled(new URL('trial.ts', import.meta.url))

describe.each(Object.keys(STORIES))('%s', story => {
  test.each(SEEDS)(
    'with seed %i, promises hold and no refusal of a healthy site is needless',
    async seed => expect((await runTrial(story, seed, { share })).wrong).toEqual([]),
    1_800_000,
  )
})
