import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { play } from '../../../../../test/simulated/scenarios/play.ts'
import { Player } from '../../../test/support/golden.ts'

/*
 * Each golden file lists inputs, each followed by the core's effects. `use name` first plays the
 * inputs of another file, and `set name=value` changes a setting. UPDATE_SCENARIOS=1 rewrites the
 * files.
 */
const DIRECTORY = new URL('../../../test/golden/', import.meta.url)
const textOf = name => readFileSync(new URL(`${name}.txt`, DIRECTORY), 'utf8')

function linesOf(text, mark) {
  const lines = text.split('\n').filter(line => line.startsWith(mark))
  return lines.map(line => line.slice(mark.length))
}

function inputsOf(name) {
  const text = textOf(name)
  return [...linesOf(text, 'use ').flatMap(inputsOf), ...linesOf(text, '> ')]
}

test.each(readdirSync(DIRECTORY).map(file => file.replace('.txt', '')))(
  'the controller produces the effects recorded in the golden file %s',
  async name => {
    const settings = linesOf(textOf(name), 'set ').map(line => line.split('='))
    const player = new Player(
      Object.fromEntries(settings.map(([key, value]) => [key, JSON.parse(value)])),
    )
    for (const used of linesOf(textOf(name), 'use ')) {
      for (const input of inputsOf(used)) player.play(input)
    }
    await play(new URL(`${name}.txt`, DIRECTORY), input => player.play(input))
    expect(player.differences()).toEqual([])
  },
)
