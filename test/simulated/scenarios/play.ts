import { readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'

/**
 * Runs a scenario file and compares the output with the file. A scenario consists of prose and of
 * commands, which start with `> `. The output of a command follows it, indented by two spaces.
 * Alternatively, the output of several commands follows a line `----`, up to the next empty line:
 *
 * > kill namenode nn1
 * > run 2s
 * ----
 * nn2: becomes active
 *
 * `run` executes one command and returns the new lines of output. With UPDATE_SCENARIOS=1 the
 * actual output is written into the file, so that it can be reviewed as a diff.
 */
export async function play(file, run) {
  const text = readFileSync(file, 'utf8')
  const found = await playText(text, run)
  // An unchanged file is not written, because watch mode would then play it again without end.
  if (process.env['UPDATE_SCENARIOS'] === '1' && found !== text) writeFileSync(file, found)
  else expect(found, 'UPDATE_SCENARIOS=1 writes the actual output into the file').toBe(text)
}

async function playText(text, run) {
  const isInBlocks = text.includes('\n----\n')
  const lines = []
  let told = []
  let isRecorded = false
  for (const line of text.split('\n')) {
    isRecorded &&= line !== ''
    if (isRecorded || (!isInBlocks && line.startsWith('  '))) continue
    lines.push(line)
    if (line.startsWith('> ')) {
      told.push(...(await run(line.slice(2))))
      if (isInBlocks) continue
      lines.push(...told.map(one => `  ${one}`))
    } else if (line === '----') {
      lines.push(...told)
      isRecorded = true
    } else if (told.length > 0) {
      throw new Error(`a line ---- is missing before "${line}"`)
    }
    told = []
  }
  return lines.join('\n')
}

/**
 * Runs one command of a scenario, and returns the lines of output that it produced. The first word
 * selects the function in `commands`. A numbered word such as `c1` is looked up as `c#`.
 */
export async function runCommand({ commands, told }, command) {
  const [verb, ...words] = command.split(' ')
  const run = commands[verb] ?? commands[verb.replace(/\d+[a-z]?$/, '#')]
  if (run === undefined) throw new Error(`unknown command: ${command}`)
  await run(words, verb)
  return told.splice(0)
}
