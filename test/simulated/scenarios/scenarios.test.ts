import { readdirSync, readFileSync } from 'node:fs'
import { describe, inject, test } from 'vitest'
import { importBundled } from '../worlds/bundle.ts'
import { play, runCommand } from './play.ts'

// Bundled into one file, the scenarios take half the time.
const { WORLDS } = inject('needsSources')
  ? await import('./worlds.ts')
  : await importBundled(new URL('worlds.ts', import.meta.url))

describe.each(Object.entries(WORLDS))('%s', (name, open) => {
  const directory = new URL(`${name}/`, import.meta.url)
  const files = readdirSync(directory).filter(file => file.endsWith('.txt'))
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
