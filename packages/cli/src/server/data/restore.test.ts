import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { freePorts } from '@baton/runtime/node/free-ports'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { writeQueueBackup } from '../../../test/queue-backup.ts'
import { startServer } from '../../../test/running-server.ts'
import { run } from '../../../test/test-io.ts'

let server
let directory = ''
beforeAll(async () => {
  server = await startServer()
  directory = await mkdtemp(`${tmpdir()}/baton-restore-`)
})
afterAll(async () => {
  await server.stop()
  await rm(directory, { recursive: true })
})

const zkcli = (...line: string[]) => run(['zkcli', '-server', server.address, ...line])

async function restoreInto(dataDir: string, ...flags: string[]) {
  const zooCfg = `${directory}/zoo.cfg`
  const [port] = await freePorts(1)
  await writeFile(
    zooCfg,
    `tickTime=2000\ndataDir=${dataDir}\nclientPortAddress=127.0.0.1\nclientPort=${port}\n`,
  )
  return run(['server', 'restore', zooCfg, await writeQueueBackup(directory, '/a', 1), ...flags])
}

test("a restore replaces a stopped server's data only with --replace, and keeps a copy", async () => {
  const dataDir = `${directory}/data`
  const keepsCopy = async () => (await readdir(dataDir)).some(name => name.startsWith('kept.'))
  expect(await restoreInto(dataDir)).toMatchObject({ rc: 0 })
  expect([(await restoreInto(dataDir)).rc, await keepsCopy()]).toEqual([1, false])
  expect([(await restoreInto(dataDir, '--replace')).rc, await keepsCopy()]).toEqual([0, true])
})

test('--replace does not permit a restore into the directory of a running server', async () => {
  const { rc, stderr } = await restoreInto(server.directory, '--replace')
  expect([rc, stderr]).toEqual([1, expect.stringContaining('is locked by another process')])
})

test('in a running service, only --replace permits a change of existing data', async () => {
  const restore = ['server', 'restore', server.address, await writeQueueBackup(directory, '/b', 2)]
  await zkcli('create', '/b', 'newer')
  expect((await run([...restore, '--counters', 'advance'])).rc).toBe(0)
  expect((await zkcli('get', '/b')).stdout).toContain('newer')
  expect((await run([...restore, '--replace'])).rc).toBe(0)
  expect((await zkcli('get', '/b')).stdout).not.toContain('newer')
})

test("a restore asks for confirmation if restoring a parent's counter for sequential znodes needs far more writes than restoring the znodes", async () => {
  const restore = [
    'server',
    'restore',
    server.address,
    await writeQueueBackup(directory, '/old', 50_000_000),
  ]
  const refused = await run([...restore, '--replace'])
  expect(refused.rc).toBe(1)
  expect(refused.stderr).toMatch(/covers 2 znodes, .* 100000000 writes[^]*--counters skip/)
  expect((await zkcli('stat', '/old')).rc).toBe(1)

  const skipped = await run([...restore, '--counters', 'skip'])
  expect([skipped.rc, skipped.stdout]).toEqual([0, '/: 2 znodes created, 0 changed\n'])
  expect(skipped.stderr).toContain('/old: the sequence counter is 1, but the backup has 50000000')
})

test('a restore takes an older backup in place of a damaged one only with --at', async () => {
  const backups = `${directory}/backups`
  await mkdir(backups)
  await writeQueueBackup(backups, '/older', 1)
  await writeFile(`${backups}/snapshot.ffffff`, 'damaged')
  const restore = ['server', 'restore', server.address, backups, '--counters', 'advance']
  const { rc, stderr } = await run(restore)
  expect([rc, stderr]).toEqual([1, expect.stringContaining('snapshot.ffffff cannot be read')])
  expect((await zkcli('stat', '/older')).rc).toBe(1)
  expect((await run([...restore, ...(/--at \w+/.exec(stderr)?.[0].split(' ') ?? [])])).rc).toBe(0)
  expect((await zkcli('stat', '/older')).rc).toBe(0)
})
