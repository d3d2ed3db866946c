/**
 * Runs every example program in the README of the recipes, and compares its output with the README.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startServer } from '../../packages/cli/test/running-server.ts'
import { run } from '../support/child.ts'
import { ROOT } from '../support/paths.ts'

const page = readFileSync(join(ROOT, 'packages/recipes/README.md'), 'utf8')
const programs = [...page.matchAll(/```js\n(.*?)```\n\nprints\n\n```text\n(.*?)```/gs)]

test('the example programs in the README of the recipes print the output that it shows', async () => {
  expect(programs.length).toBeGreaterThan(0)
  const server = await startServer()
  try {
    const runs = programs.map(async ([, program, text]) => {
      const source = program.replaceAll('127.0.0.1:2181', server.address)
      // Inside the repository, `baton-ha` resolves to the package itself.
      const command = [process.execPath, '--input-type=module', '-e', source]
      expect(await run(command, { cwd: ROOT })).toMatchObject({ exitCode: 0, text })
    })
    await Promise.all(runs)
  } finally {
    await server.stop()
  }
})
