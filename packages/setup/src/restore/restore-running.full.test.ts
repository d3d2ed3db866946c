import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { writeQueueBackup } from '../../../cli/test/queue-backup.ts'
import { startServer, type RunningServer } from '../../../cli/test/running-server.ts'
import { run } from '../../../cli/test/test-io.ts'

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

const zkcli = (...line: string[]) => run(['zkcli', '-server', server.address, ...line])

test.each([
  ['the answer "yes" at the prompt', '/yes', [], ['y']],
  ['--counters advance', '/flag', ['--counters', 'advance'], []],
])(
  "a restore advances a parent's sequence counter by a large amount if the user allows it with %s",
  async (_, queue, flags, stdin) => {
    const file = await writeQueueBackup(directory, queue, 4_100)
    const { rc, stderr } = await run(['server', 'restore', server.address, file, ...flags], {
      stdin,
    })
    expect([rc, stderr.includes('(Y or N)')]).toEqual([0, stdin.length > 0])
    expect((await zkcli('create', '-s', `${queue}/item-`)).stdout).toContain('item-0000004100')
  },
)
