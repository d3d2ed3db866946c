import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { canConnect, Child, freePorts, run, until } from '../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../support/paths.ts'
import { expectInstalledManual } from './installed-manual.ts'
import { installPacked, npm } from './packed.ts'

const undo: (() => unknown)[] = []
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step()
})

function emptyFolder(): string {
  const { path, remove } = temporaryDirectory('package')
  undo.push(remove)
  return path
}

test('baton demo runs from the installed npm tarball, without the source checkout', async () => {
  const folder = emptyFolder()
  await installPacked(folder)
  const command = [join(folder, 'node_modules/.bin/baton'), 'demo', '--json']
  const { exitCode, text } = await run(command, { cwd: folder, limitMs: 600_000 })
  expect(exitCode, text).toBe(0)
})

const CONSUMER = `
import { CreateMode, ZooKeeper, ZooKeeperError, type WatchedEvent } from 'baton-ha/client'
import { InterProcessMutex } from 'baton-ha/recipes'
const zk = new ZooKeeper({ connectString: 'localhost:2181', sessionTimeoutMs: 10_000 })
export const token: number = (await new InterProcessMutex(zk, '/lock').acquire()).fencingToken
const told = (event: WatchedEvent): void => console.log(event.path)
export const path: Promise<string> = zk.create('/a', null, { mode: CreateMode.ephemeral })
export const version: number = (await zk.getData('/a', told)).stat.version
export const code = (error: unknown) => error instanceof ZooKeeperError && error.codeName
`

test("`npm install -g git+file:` installs the program, the manual and the library's types", async () => {
  const folder = emptyFolder()
  await npm(['npm', 'install', '-g', '--prefix', folder, `git+file://${ROOT}`], folder)
  const { stdout } = await run([join(folder, 'bin/baton'), '--version'])
  expect(stdout).toContain((await npm(['git', 'rev-parse', 'HEAD'], ROOT)).trim())
  expectInstalledManual(join(folder, 'lib/node_modules/baton-ha'))

  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(join(folder, 'lib/node_modules/baton-ha'), join(folder, 'node_modules/baton-ha'))
  writeFileSync(join(folder, 'consumer.mts'), CONSUMER)
  const compiler = join(ROOT, 'node_modules/typescript-native/bin/tsc')
  const typeRoots = join(ROOT, 'node_modules/@types')
  for (const [module, resolution] of [
    ['nodenext', 'nodenext'],
    ['esnext', 'bundler'],
  ]) {
    const options = `--module ${module} --moduleResolution ${resolution} --target es2022 --strict`
    const args = `${options} --noEmit --skipLibCheck false --types node --typeRoots ${typeRoots}`
    const command = [process.execPath, compiler, ...args.split(' '), 'consumer.mts']
    expect(await run(command, { cwd: folder })).toMatchObject({ exitCode: 0, text: '' })
  }
})

test('a running JournalNode still checks its ACL after its program files have been deleted', async () => {
  const folder = emptyFolder()
  await installPacked(folder)
  const [rpc = 0, http = 0] = await freePorts(2)
  const keys = {
    'dfs.journalnode.edits.dir': join(folder, 'edits'),
    'dfs.journalnode.rpc-address': `127.0.0.1:${rpc}`,
    'dfs.journalnode.http-address': `127.0.0.1:${http}`,
    'dfs.namenode.shared.edits.dir': `qjournal://127.0.0.1:${rpc}/mycluster`,
    'hadoop.security.authorization': 'true',
    // The ACL names a group, so the JournalNode has to run the program `id`.
    'security.qjournal.service.protocol.acl': ' root',
  }
  const set = Object.entries(keys).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  const program = join(folder, 'node_modules/.bin/baton')
  const command = [program, ...set, 'journalnode']
  const node = new Child({ name: 'journalnode', command, logFile: join(folder, 'log') })
  undo.push(() => node.kill())
  await until('it serves', () => canConnect('127.0.0.1', http), { watch: [node] })
  // dpkg also removes the old files some time before it restarts the service.
  rmSync(join(folder, 'node_modules'), { recursive: true })
  const env = { HADOOP_USER_NAME: 'root' }
  const { stdout } = await run([...BATON, ...set, 'journal', 'ls'], { env })
  expect(stdout, node.log).toContain('is not formatted')
})
