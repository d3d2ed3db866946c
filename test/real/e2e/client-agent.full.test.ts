import { join } from 'node:path'
import { ClientProtocol, implement, IpcServer } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { describe, expect, onTestFinished, test } from 'vitest'
import { canConnect, run, Teardown, until } from '../../support/child.ts'
import { startClientAgent } from '../../support/client-agent.ts'
import { NamespaceFabric } from '../../support/namespace-fabric.ts'
import { BATON, ROOT, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'

/*
 * Runs the agent on the real kernel, inside network namespaces. nn1 is a server that accepts
 * connections, and nn2 is scripted by the test. Needs root.
 */
const [OLD_HOST, APPLICATION_HOST] = [1, 2]
const OLD_NAMENODE = `for (const port of [8020, 9870]) {
  net.createServer(socket => socket.on('error', () => {}).resume()).listen(port)
}`
/** Reads lines such as `NAME HOST PORT`, and reports what happens to each connection. */
const APPLICATION = `readline.createInterface({ input: process.stdin }).on('line', line => {
  const [name, host, port] = line.split(' ')
  const say = text => console.log(name, text)
  if (host === 'listen') return net.createServer().listen(port, () => say('ready'))
  if (host === 'write') return globalThis[name].write('x', () => say('written'))
  globalThis[name] = net.connect(port, host, () => say('ready')).on('error', e => say(e.code))
})`

async function stage() {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path, remove } = temporaryDirectory('client-agent')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(2)
  teardown.add(() => fabric.close())
  await fabric.useGateway()
  const old = fabric.clientAddress(OLD_HOST).host
  const nn2 = { state: 'standby', onSafeMode: () => {} }
  const address = { host: fabric.ownHost, port: 0 }
  const server = new IpcServer(createNodeRuntime(), { address })
  server.register(ClientProtocol.name, {
    getHAServiceState: implement(ClientProtocol.getHAServiceState, () => nn2.state),
    setSafeMode: implement(ClientProtocol.setSafeMode, () => (nn2.onSafeMode(), { result: false })),
  })
  const { port } = await server.listen()
  teardown.add(() => server.close())
  const hdfs = {
    'dfs.namenode.rpc-address.mycluster.nn1': `${old}:8020`,
    'dfs.namenode.rpc-address.mycluster.nn2': `${address.host}:${port}`,
  }
  writeSite(path, { core: {}, hdfs })
  const node = (name, host, script) => {
    const command = fabric.command(host, [process.execPath, '-e', script])
    return teardown.start({ name, command, logFile: join(path, `${name}.log`), stdin: 'pipe' })
  }
  node('nn1', OLD_HOST, OLD_NAMENODE)
  const application = node('application', APPLICATION_HOST, APPLICATION)
  await until('nn1 listens', () => canConnect(old, 9870))
  const onHost = command => fabric.command(APPLICATION_HOST, command)
  const agent = await startClientAgent(teardown, { onHost, configuration: path, logs: path })
  const untilSays = (child, text) =>
    until(`${child.name} says "${text}"`, () => child.log.includes(text), { watch: [agent, child] })
  const open = async (name, host, to) => {
    application.type(`${name} ${host} ${to}`)
    await untilSays(application, `${name} ready`)
  }
  const failOver = async () => {
    fabric.isolate(OLD_HOST)
    await fabric.untilCut()
    nn2.state = 'active'
  }
  return { fabric, old, nn2, agent, application, onHost, path, untilSays, open, failOver }
}

/** Runs a module in a network namespace of its own, and returns its output. */
async function runIsolated(script) {
  const node = [process.execPath, '--conditions=source', '--import=tsx', '--input-type=module']
  const isolated = ['unshare', '-n', 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh']
  return (await run([...isolated, ...node, '-e', script], { cwd: ROOT })).text
}

describe.runIf(process.getuid?.() === 0)('baton client-agent', () => {
  test("resets connected and connecting sockets to the silent NameNode's RPC port, and no others", async () => {
    const { old, agent, application, onHost, untilSays, open, failOver } = await stage()
    await open('plain', old, 8020)
    await open('java', `::ffff:${old}`, 8020)
    await open('web', old, 9870)
    await failOver()
    await untilSays(application, 'plain ECONNABORTED')
    await untilSays(application, 'java ECONNABORTED')
    application.type(`late ${old} 8020`)
    await untilSays(application, 'late ECONNABORTED')
    // The agent does not count its own connections, so it stops asking, and they end.
    const list = ['ss', '-Htn', 'state', 'established', 'state', 'syn-sent']
    const peers = async () => (await run(onHost(list))).stdout.match(/\S+(?= *$)/gm)
    await expect.poll(peers, { interval: 500 }).toEqual([`${old}:9870`])
    expect(await agent.stop()).toBe(0)
    expect(agent.log.match(/"reset the connection.*nn2 is active/g)).toHaveLength(3)
  })

  test('keeps a connection if it was stopped before acting, and the old NameNode has returned', async () => {
    const { fabric, old, nn2, agent, application, untilSays, open, failOver } = await stage()
    await open('client', old, 8020)
    const stopped = new Promise(
      resolve => (nn2.onSafeMode = () => resolve(agent.signal('SIGSTOP'))),
    )
    await failOver()
    await stopped
    nn2.state = 'standby'
    fabric.heal()
    await until('nn1 is back', () => canConnect(old, 9870))
    application.type('client write')
    await untilSays(application, 'client written')
    const { length } = agent.log
    agent.signal('SIGCONT')
    // After a longer stop, the agent asks nn2 again, and so has another reason.
    await expect.poll(() => agent.log.slice(length)).toMatch(/its host answers|no other NameNode/)
    expect(agent.log).not.toContain('reset the connection')
  })

  test('keeps the connections of the user who runs a JournalNode', async () => {
    const { old, agent, untilSays, open, failOver } = await stage()
    await open('journalnode', 'listen', 8485)
    await open('client', old, 8020)
    await failOver()
    await untilSays(agent, 'they belong to the user of a NameNode, controller or JournalNode')
    expect(agent.log).not.toContain('reset the connection')
  })

  test('does not start without CAP_NET_ADMIN, and says so', async () => {
    const { onHost, path } = await stage()
    const command = ['setpriv', '--bounding-set=-all', ...BATON, '--conf', path, 'client-agent']
    const { exitCode, stderr } = await run(onHost(command))
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('needs the capability')])
  })

  test('counts the data that a socket receives apart from acknowledgments', async () => {
    const script = `
      import { once } from 'node:events'
      import net from 'node:net'
      import { openSocketTable } from './packages/client-agent/src/node/socket-table.ts'
      const table = await openSocketTable()
      const server = net.createServer(each => each.on('data', () => each.write('abc')))
      await once(server.listen(8020), 'listening')
      const socket = net.connect(8020, '127.0.0.1')
      await once(socket, 'connect')
      const [before] = table.connectedTo([8020])
      socket.write('a longer call')
      await once(socket, 'data')
      console.log(String(table.connectedTo([8020])[0].receivedBytes - before.receivedBytes))
      process.exit()`
    expect(await runIsolated(script)).toBe('3\n')
  })

  test.each(['127.0.0.1', '::1'])(
    'never destroys a new socket that has the addresses and ports of a listed one, at %s',
    async host => {
      const script = `
        import { once } from 'node:events'
        import net from 'node:net'
        import { openSocketTable } from './packages/client-agent/src/node/socket-table.ts'
        const table = await openSocketTable()
        await once(net.createServer(each => each.on('error', () => {})).listen(8020), 'listening')
        const connect = async () => {
          const socket = net.connect({ host: '${host}', port: 8020, localPort: 5000 })
          await once(socket.on('error', () => {}), 'connect')
          return [socket, ...table.connectedTo([8019, 8020, 8021])]
        }
        const [first, listed] = await connect()
        await once(first.resetAndDestroy(), 'close')
        const [, newer] = await connect()
        const count = () => table.connectedTo([8020]).length
        const results = [table.destroy(listed), count(), table.destroy(newer), count()]
        console.log(JSON.stringify([listed.local.port, newer.local.port, ...results]))
        process.exit()`
      expect(await runIsolated(script)).toBe('[5000,5000,false,1,true,0]\n')
    },
  )
})
