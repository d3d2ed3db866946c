import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type RunningServer } from '../../../test/running-server.ts'
import { run } from '../../../test/test-io.ts'

let server: RunningServer
let directory = ''
beforeAll(async () => {
  server = await startServer()
  directory = await mkdtemp(join(tmpdir(), 'baton-restore-'))
})
afterAll(async () => {
  await server.stop()
  await rm(directory, { recursive: true })
})

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

/** Writes a snapshot with a queue that has had `counter` items and still holds the last one. */
async function writeQueueBackup(queue: string, counter: number): Promise<string> {
  const string = (text: string) => Buffer.concat([int(text.length), Buffer.from(text)])
  const minusOne = Buffer.alloc(8, 0xff)
  const znode = (path: string, cversion: number) => {
    const stat = [Buffer.alloc(36), int(cversion), Buffer.alloc(20)]
    return Buffer.concat([string(path), string(''), minusOne, ...stat])
  }
  const item = `${queue}/item-${String(counter - 1).padStart(10, '0')}`
  const header = [Buffer.from('ZKSN'), int(2), minusOne, int(0), int(0)]
  const znodes = [znode('', 0), znode(queue, counter), znode(item, 0)]
  const body = Buffer.concat([...header, ...znodes, string('/')])
  let [low, high] = [1, 0]
  for (const byte of body) {
    low = (low + byte) % 65_521
    high = (high + low) % 65_521
  }
  const file = join(directory, `snapshot.${counter}`)
  await writeFile(file, Buffer.concat([body, int(0), int(high * 0x10000 + low), string('/')]))
  return file
}

const zkcli = (...line: string[]) => run(['zkcli', '-server', server.address, ...line])

test("a restore asks for confirmation if restoring a parent's counter for sequential znodes needs far more writes than restoring the znodes", async () => {
  const restore = ['server', 'restore', server.address, await writeQueueBackup('/old', 50_000_000)]
  const refused = await run(restore)
  expect(refused.rc).toBe(1)
  expect(refused.stderr).toMatch(/covers 2 znodes, .* 100000000 writes[^]*--counters skip/)
  expect((await zkcli('stat', '/old')).rc).toBe(1)

  const skipped = await run([...restore, '--counters', 'skip'])
  expect([skipped.rc, skipped.stdout]).toEqual([0, '/: 2 znodes created, 0 changed\n'])
  expect(skipped.stderr).toContain('/old: the sequence counter is 1, but the backup has 50000000')
})

test.each([
  ['the answer "yes" at the prompt', '/yes', [], ['y']],
  ['--counters advance', '/flag', ['--counters', 'advance'], []],
])(
  "a restore advances a parent's sequence counter by a large amount if the user allows it with %s",
  async (_, queue, flags, stdin) => {
    const file = await writeQueueBackup(queue, 4_100)
    const { rc, stderr } = await run(['server', 'restore', server.address, file, ...flags], {
      stdin,
    })
    expect([rc, stderr.includes('(Y or N)')]).toEqual([0, stdin.length > 0])
    expect((await zkcli('create', '-s', `${queue}/item-`)).stdout).toContain('item-0000004100')
  },
)
