import { ClientProtocol, Configuration, implement, IpcClient, IpcServer } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { carryOut } from '../daemon/effects.ts'
import { StallWatch } from './stall-watch.ts'

// An ordinary close would stay unread in a frozen NameNode's socket, like that of a client that gave up.
test.each([
  ['the watch sees the freeze', stalls => stalls.observer.suspend()],
  ['the sockets are checked', stalls => carryOut({ stalls }, { kind: 'checkFreeze' })],
  ['the controller stops', stalls => stalls.stop()],
])("the idle connection to the clients' port is reset when %s", async (_, act) => {
  const runtime = createNodeRuntime()
  const server = new IpcServer(runtime, { address: { host: '127.0.0.1', port: 0 } })
  const getServerDefaults = implement(ClientProtocol.getServerDefaults, async () => ({}))
  server.register(ClientProtocol.name, { getServerDefaults })
  const address = await server.listen()
  onTestFinished(() => server.close())
  const ends = []
  const connect = async (...args) => {
    const link = await runtime.network.connect(...args)
    return Object.assign(link, {
      close: () => ends.push('close'),
      destroy: () => ends.push('reset'),
    })
  }
  const stalls = new StallWatch({
    runtime,
    ipc: new IpcClient({ ...runtime, network: { connect } }, { user: 'hdfs' }),
    target: { conf: Configuration.fromEntries([]), address },
    web: { access: runtime, url: '' },
  })
  await stalls.observer.sample(true)
  act(stalls)
  expect(ends).toEqual(['reset'])
})
