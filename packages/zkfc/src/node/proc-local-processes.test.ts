import { existsSync } from 'node:fs'
import { execa } from 'execa'
import { afterEach, expect, test } from 'vitest'
import { createProcLocalProcesses } from './proc-local-processes.ts'

const LISTENER = `
const server = require('node:net').createServer()
server.listen(0, '127.0.0.1', () => process.send(server.address()))
`
let child
afterEach(() => child?.kill('SIGKILL'))

test('/proc identifies a real listening process and shows when it is gone', async () => {
  const processes = createProcLocalProcesses()
  child = execa(process.execPath, ['-e', LISTENER], { ipc: true, reject: false })
  const { port } = await child.getOneMessage()
  const identity = await processes.listener([port])
  if (!existsSync('/proc/net/tcp')) return expect(identity).toBeUndefined()
  expect(identity).toMatchObject({ pid: child.pid, ports: [port] })
  if (identity === undefined) return
  expect(await processes.gone(identity, [port])).toBe('alive')
  expect(processes.signal({ ...identity, startTicks: '1' }, 'kill')).toBe('gone')
  expect(processes.signal(identity, 'probe')).toBe('done')
  expect(processes.whyCannotFreeze(identity)).toBeUndefined()
  expect(processes.isStopped(identity)).toBe(false)
  expect(processes.signal(identity, 'stop')).toBe('done')
  await expect.poll(() => processes.isStopped(identity)).toBe(true)
  expect(await processes.gone(identity, [port])).toBe('alive')
  expect(processes.signal(identity, 'kill')).toBe('done')
  await child
  expect(processes.signal(identity, 'continue')).toBe('gone')
  expect(await processes.gone(identity, [port])).toBe('gone')
  expect(await processes.listener([port])).toBeUndefined()
})
