import { fileURLToPath } from 'node:url'
import { NodeDisk } from '@baton/runtime/node'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { rejectionCode } from '../../../../../test/support/acceptance/world.ts'
import { makeNodeWorld } from '../../../test/node/node-world.ts'

/** Takes the kernel's lock in a process of its own and holds it until it is killed. */
const HOLDER = `
import { createRequire } from 'node:module'
import { openSync } from 'node:fs'
const { tryLock } = createRequire(process.argv[1])('fs-native-extensions')
process.send(tryLock(openSync(process.argv[2], 'a+')))
setInterval(() => {}, 1000)
`

test('a file cannot be locked while another process holds its lock, but can be locked after that process is killed', async () => {
  const world = await makeNodeWorld()
  const disk = new NodeDisk()
  const path = `${world.directory}/lock`
  const here = fileURLToPath(new URL('.', import.meta.url))
  const args = ['--input-type=module', '-e', HOLDER, here, path]
  const holder = execa(process.execPath, args, { ipc: true, reject: false })
  expect(await holder.getOneMessage()).toBe(true)
  expect(await rejectionCode(disk.lock(path))).toBe('ELOCKED')
  holder.kill('SIGKILL')
  await holder
  const lock = await disk.lock(path)
  await lock.release()
  await world.dispose()
})

test('new files are accessible only to their owner unless another mode is configured', async () => {
  const { statSync } = await import('node:fs')
  const world = await makeNodeWorld()
  for (const [disk, mode] of [
    [new NodeDisk(), 0o600],
    [new NodeDisk({ fileMode: 0o640 }), 0o640],
  ] as const) {
    const path = `${world.directory}/${mode}`
    await (await disk.open(path, 'create')).close()
    expect(statSync(path).mode & 0o777).toBe(mode)
  }
  await world.dispose()
})
