/** Runs and compiles the examples of the libraries. Their `// prints` comments give the output. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../../packages/cli/test/running-server.ts'
import * as recipes from '../../packages/recipes/src/index.ts'
import { run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

const read = path => readFileSync(join(ROOT, 'packages', path), 'utf8')
const pages = read('client/README.md') + read('recipes/README.md')
const files = readdirSync(join(ROOT, 'packages/recipes/examples'))
const programs = [
  ...pages.match(/(?<=```js\n).*?(?=```)/gs).filter(code => code.includes('// prints ')),
  ...files.map(name => read(`recipes/examples/${name}`)),
]

test('every recipe has an example', () => {
  const names = Object.keys(recipes).filter(name => !name.endsWith('Error'))
  expect(names.filter(name => !programs.join().includes(`new ${name}(`))).toEqual([])
})

test('the examples print what their comments say', async () => {
  const server = await startServer()
  onTestFinished(server.stop)
  for (const program of programs) {
    const text = program.match(/(?<=\/\/ prints ).*\n/g).join('')
    const source = program.replaceAll('127.0.0.1:2181', server.address)
    // Inside the repository, `baton-ha` resolves to the package itself.
    const command = [process.execPath, '--input-type=module', '-e', source]
    expect(await run(command, { cwd: ROOT })).toMatchObject({ exitCode: 0, text })
  }
})

test('the examples compile as strict TypeScript with the published types', async () => {
  const { path: folder, remove } = temporaryDirectory('examples')
  onTestFinished(remove)
  const node = async (script, args) => {
    const command = [process.execPath, join(ROOT, script), ...args]
    expect(await run(command, { cwd: folder, limitMs: 600_000 })).toMatchObject({
      exitCode: 0,
      text: '',
    })
  }
  const installed = join(folder, 'node_modules/baton-ha')
  mkdirSync(installed, { recursive: true })
  copyFileSync(join(ROOT, 'package.json'), join(installed, 'package.json'))
  await node('packages/cli/bundle/types.mjs', [join(installed, 'packages/cli/dist')])
  const names = programs.map((_, at) => `${at}.mts`)
  for (const [at, name] of names.entries()) writeFileSync(join(folder, name), programs[at])
  const options = '--strict --noEmit --module nodenext --types node --typeRoots'.split(' ')
  await node('node_modules/typescript-native/bin/tsc', [
    ...options,
    join(ROOT, 'node_modules/@types'),
    ...names,
  ])
})
