/** Loads the packed libraries with the tools that programs use. It downloads those tools once. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../../packages/cli/test/running-server.ts'
import { run } from '../support/child.ts'
import { peersCache } from '../support/java.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { installPacked, npm } from './packed.ts'

const TOOLS = [
  'jest@29.7.0',
  'webpack@5.114.5',
  'publint@0.3.25',
  '@arethetypeswrong/cli@0.18.5',
  'node-zookeeper-client@1.1.3',
]
const tools = join(peersCache(), 'library-tools')
const tool = path => join(tools, 'node_modules', path)
const own = path => join(ROOT, 'node_modules', path)

const { path: folder, remove } = temporaryDirectory('library')
const write = (name, text) => writeFileSync(join(folder, name), text)
async function succeed(...command) {
  const { exitCode, text } = await run(command, { cwd: folder, limitMs: 600_000 })
  expect(exitCode, text).toBe(0)
  return text
}
const node = (...args) => succeed(process.execPath, ...args)

let server
beforeAll(async () => {
  mkdirSync(tools, { recursive: true })
  await npm(
    ['npm', 'install', '--prefer-offline', '--no-audit', '--prefix', tools, ...TOOLS],
    tools,
  )
  await node(join(ROOT, 'packages/cli/bundle/types.mjs'))
  await installPacked(folder)
  server = await startServer()
  write('required.cjs', "module.exports = require('baton-ha/client')")
  // The mutex creates its parent only if it recognizes the error of the client.
  write(
    'mixed.mjs',
    `import { ZooKeeper } from 'baton-ha/client'
    import { InterProcessMutex } from 'baton-ha/recipes'
    import required from './required.cjs'
    const zk = new required.ZooKeeper('${server.address}')
    const mutex = new InterProcessMutex(zk, '/' + process.pid)
    mutex.run(() => console.log(zk instanceof ZooKeeper)).finally(() => zk.close())`,
  )
})
afterAll(async () => {
  await server?.stop()
  remove()
})

test('`import` and `require` give the same classes', async () => {
  expect(await node('mixed.mjs')).toBe('true\n')
})

test.each([['out.cjs'], ['out.mjs', '--format=esm']])(
  'esbuild bundles a program as %s',
  async (file, ...more) => {
    const options = ['--bundle', '--platform=node', '--log-level=warning', `--outfile=${file}`]
    expect(await succeed(own('.bin/esbuild'), 'mixed.mjs', ...options, ...more)).toBe('')
    expect(await node(file)).toBe('true\n')
  },
)

test.each(['mixed.mjs', 'required.cjs'])(
  'an ESM bundle of %s runs without `getBuiltinModule`, as before Node 20.16',
  async file => {
    write('older.cjs', 'delete process.getBuiltinModule')
    const options = ['--bundle', '--platform=node', '--format=esm', '--outfile=older.mjs']
    await succeed(own('.bin/esbuild'), file, ...options)
    expect(await node('--require=./older.cjs', 'older.mjs')).toBe(await node(file))
  },
)

test('webpack bundles a program without warnings', async () => {
  const build = `require('${tool('webpack')}')({ entry: './mixed.mjs', target: 'node', mode: 'production' },
    (error, stats) => console.log(error ?? stats.toString('errors-warnings')))`
  expect(await node('-e', build)).toBe('webpack compiled successfully\n')
  expect(await node('dist/main.js')).toBe('true\n')
})

test("Jest and vitest run the README's test", async () => {
  const page = readFileSync(join(ROOT, 'packages/client/README.md'), 'utf8')
  const [, example] = /## Servers for tests\n\n```js\n(.*?)```/s.exec(page)
  write('jest.test.js', example)
  await node(tool('.bin/jest'), '--testTimeout=60000')
  write('vite.test.mjs', example.replaceAll(/const (.*) = require\((.*)\)/g, 'import $1 from $2'))
  await node(own('.bin/vitest'), 'run', 'vite.test', '--globals', '--testTimeout=60000')
})

test.each(['commonjs', 'node16', 'esnext --moduleResolution bundler'])(
  'TypeScript compiles a program with --module %s',
  async module => {
    write(
      'typed.ts',
      `import { ZooKeeper, type Results } from 'baton-ha/client'
    import { InterProcessMutex } from 'baton-ha/recipes'
    import { TestingServer } from 'baton-ha/testing'
    export const faked: Results['getData']['data'] = new Uint8Array()
    export async function main(): Promise<string | undefined> {
      const server = await TestingServer.start()
      const zk = new ZooKeeper(server.connectString)
      await new InterProcessMutex(zk, '/l').run(() => server.expireSession(zk))
      return (await zk.getData('/')).data?.toString('utf8')
    }`,
    )
    const options = `--strict --noEmit --module ${module} --types node --typeRoots`.split(' ')
    await node(own('typescript/bin/tsc'), ...options, own('@types'), 'typed.ts')
  },
)

test('publint and arethetypeswrong find no problem', async () => {
  const packed = readdirSync(folder).find(name => name.endsWith('.tgz'))
  await node(tool('.bin/publint'), 'run', packed, '--strict')
  await node(tool('.bin/attw'), packed)
})

test("a test server expires the session of another library's client", async () => {
  const program = `require('baton-ha/testing').TestingServer.start().then(server => {
    const zk = require('${tool('node-zookeeper-client')}').createClient(server.connectString)
    zk.once('connected', () => server.expireSession(zk.getSessionId()))
    zk.once('expired', () => console.log('expired'))
    zk.connect()
  })`
  expect(await node('-e', program)).toBe('expired\n')
})
