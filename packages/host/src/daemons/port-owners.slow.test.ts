import { once } from 'node:events'
import { userInfo } from 'node:os'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { createNodeHostReader } from '../node/node-host-reader.ts'
import { findPortOwners } from './port-owners.ts'

const SERVER = `const server = require('node:net').createServer()
  server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)))`

test('the process at a port is found, and so is its suspension', async () => {
  const child = execa(process.execPath, ['-e', SERVER], { reject: false })
  onTestFinished(() => void child.kill('SIGKILL'))
  const port = Number(await once(child.stdout, 'data'))
  const ports = [{ daemon: 'zkfc', address: 'here', port, ips: ['127.0.0.1'] }]
  const find = async () => (await findPortOwners(createNodeHostReader(), ports)).here
  expect(await find()).toMatchObject({
    user: userInfo().username,
    process: { pid: child.pid, program: 'node', isForeign: false, fault: undefined },
  })
  child.kill('SIGSTOP')
  await expect.poll(find, { timeout: 30_000 }).toMatchObject({ process: { fault: 'suspended' } })
})
