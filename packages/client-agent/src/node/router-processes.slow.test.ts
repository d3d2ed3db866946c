import { once } from 'node:events'
import { createServer } from 'node:net'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { findRouterSockets } from './router-processes.ts'
import { openSocketTable } from './socket-table.ts'

const CLASSES = 'org.apache.hadoop.hdfs.server'

test('of two processes with one user and one control group, only the Router is recognized', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address()
  const connectAs = async main => {
    const child = execa(process.execPath, ['-e', `net.connect(${port}, '127.0.0.1')`, main], {
      reject: false,
    })
    onTestFinished(() => void child.kill())
    const [accepted] = await once(server, 'connection')
    return accepted.remotePort
  }
  const ofRouter = await connectAs(`${CLASSES}.federation.router.DFSRouter`)
  await connectAs(`${CLASSES}.namenode.NameNode`)
  const sockets = (await openSocketTable()).connectedTo([port])

  const found = await findRouterSockets(sockets)

  expect(sockets).toHaveLength(2)
  expect(sockets.filter(one => found.has(one.cookie)).map(one => one.local.port)).toEqual([
    ofRouter,
  ])
})
