import { readdirSync, readFileSync } from 'node:fs'
import { describe, inject, test } from 'vitest'
import { importBundled } from '../worlds/bundle.ts'
import { play, runCommand } from './play.ts'

/** Plain `npm test` plays only these scenarios. CI and `npm test -- scenarios` play them all. */
const BASIC = {
  controllers: /^(failover|hang|lease-power-loss|lease-short-partition|stop-hand-over)\./,
  ensemble: /^(fresh-start|late-joiner|leader-killed|power-fails|uncommitted-tail)/,
  journal: /./,
}
const playsAll = !inject('isQuick') || process.env['UPDATE_SCENARIOS'] === '1'

// Bundled into one file, the scenarios take half the time. For a few, bundling takes too long.
const { WORLDS } =
  inject('needsSources') || !playsAll
    ? await import('./worlds.ts')
    : await importBundled(new URL('worlds.ts', import.meta.url))

describe.each(Object.entries(WORLDS))('%s', (name, open) => {
  const directory = new URL(`${name}/`, import.meta.url)
  const files = readdirSync(directory).filter(
    file => file.endsWith('.txt') && (playsAll || BASIC[name].test(file)),
  )
  test.each(files)('the scenario %s produces the output that its file records', async file => {
    const world = await open(readFileSync(new URL(file, directory), 'utf8'))
    try {
      await play(new URL(file, directory), command => runCommand(world, command))
      await world.end?.()
    } finally {
      world.dispose?.()
    }
  })
})
