import { ClientProtocol, implement, IpcClient, IpcServer, ServiceException } from '@baton/hadoop'
import { ProtocolMetaInfo } from '@baton/hadoop'
import { NetworkError, RepeatedWarnings } from '@baton/runtime'
import { SimRandom, Simulation } from '@baton/simulation'
import { describe, expect, test } from 'vitest'
import { startClientAgent } from './client-agent.ts'

const PORT = 8020

/** The agent on the host `app`, with scripted NameNodes and a scripted table of sockets. */
async function world(
  states,
  { isDryRun = false, daemonUids = [], errorCode = '', areRouters = false, ...replaced } = {},
) {
  const sim = new Simulation({ seed: 1 })
  const lines = []
  sim.onLog = ({ message }) => void lines.push(message)
  const requests = []
  const nodes = {}
  for (const [id, state] of Object.entries(states)) {
    const node = (nodes[id] = { state, isInSafeMode: false, onRequest: () => {} })
    const answer = (method, value) =>
      implement(method, async () => {
        requests.push(`${id} ${method.name}`)
        await node.onRequest(method.name)
        return value()
      })
    node.process = sim.host(id).spawn('namenode', async runtime => {
      const server = new IpcServer(runtime, { address: { host: '0.0.0.0', port: PORT } })
      server.register(ClientProtocol.name, {
        getHAServiceState: answer(ClientProtocol.getHAServiceState, () => node.state),
        setSafeMode: answer(ClientProtocol.setSafeMode, () => ({ result: node.isInSafeMode })),
      })
      server.register(ProtocolMetaInfo.name, replaced.metaInfo ?? listProtocols(areRouters))
      await server.listen()
    })
  }
  const open = new Set()
  let cookie = 0n
  const connect = (id, more = {}) => {
    const ends = {
      local: { host: 'app', port: 5000 },
      remote: { host: sim.host(id).ip, port: PORT },
    }
    const received = { receivedCount: 1, receivedBytes: 0 }
    const socket = { id, cookie: ++cookie, ...ends, uid: 1000, ...received, ...more }
    open.add(socket)
    return socket
  }
  const sockets = {
    connectedTo: () => [...open].map(socket => ({ ...socket })),
    listeningOn: () =>
      daemonUids.map(uid => ({ cookie: 0n, uid, local: { host: '0.0.0.0', port: 8485 } })),
    destroy: listed => open.delete([...open].find(each => each.cookie === listed.cookie)),
  }
  const agent = sim.host('app').spawn('agent', async own => {
    const runtime = errorCode === '' ? own : failingWith(errorCode, own)
    const addresses = new Map(Object.keys(states).map(host => [host, { host, port: PORT }]))
    await startClientAgent({
      runtime,
      client: new IpcClient(runtime, { user: 'agent' }),
      warnings: new RepeatedWarnings(runtime.clock, runtime.logger),
      nameservices: new Map([['c', addresses]]),
      daemonPorts: [PORT],
      sockets,
      findRouterSockets: replaced.findRouterSockets ?? findMarkedSockets,
      isDryRun,
    })
  })
  const socket = connect('nn1')
  await sim.runFor(5_000)
  /** Cuts nn1 off, and makes nn2 active after the usual time. */
  const failOver = async () => {
    sim.network.isolate('nn1')
    await sim.runFor(11_000)
    expect(open).toContain(socket)
    nodes.nn2.state = 'active'
  }
  return { sim, lines, requests, nodes, open, connect, agent, socket, sockets, failOver }
}

async function findMarkedSockets(all) {
  return new Set(all.filter(each => each.isOfRouter).map(each => each.cookie))
}

function listProtocols(isRouter) {
  const getProtocolSignature = implement(ProtocolMetaInfo.getProtocolSignature, ({ protocol }) => ({
    protocolSignature: isRouter && protocol !== ClientProtocol.name ? [] : [{ version: 1 }],
  }))
  return { getProtocolSignature }
}

/** Returns a runtime in which each failed attempt to connect has this code. */
function failingWith(code, runtime) {
  const connect = (address, options) =>
    runtime.network.connect(address, options).catch(() => {
      throw new NetworkError(code, address, code)
    })
  return { ...runtime, network: { connect, resolve: host => runtime.network.resolve(host) } }
}

/** Makes all calls of a NameNode wait for this long from now, as a held lock does. */
function lock(sim, node, forMs) {
  const untilMs = sim.now + forMs
  node.onRequest = () => sim.now < untilMs && sim.sleep(untilMs - sim.now)
}

function rejectAsTooBusy() {
  throw new ServiceException('org.apache.hadoop.ipc.StandbyException', 'Server too busy')
}

const TWO = { nn1: 'active', nn2: 'standby' }
const FOUR = { ...TWO, nn3: 'standby', nn4: 'observer' }
const kept = reason =>
  expect.stringMatching(`^keeping the connections to nn1 of c at .*: ${reason}`)

describe('after the host of the active NameNode is lost', () => {
  test.each([TWO, FOUR])(
    'the agent resets only the sockets to it, within 1.5 s: %j',
    async states => {
      const { sim, lines, open, connect, failOver } = await world(states)
      const others = Object.keys(states)
        .slice(1)
        .map(id => connect(id))
      await failOver()
      await sim.runFor(1_500)
      expect([...open]).toEqual(others)
      expect(lines).toContain(
        `reset the connection from app:5000 to nn1 of c at ${sim.host('nn1').ip}:8020: ` +
          'that host is silent, and nn2 is active and not in safe mode',
      )
    },
  )

  test.each([900, 1_200, 3_000, 10_000, 15_000])(
    'the agent waits for a successor that needs %i ms for each call',
    async callMs => {
      const { sim, nodes, open, connect, socket, failOver } = await world(FOUR)
      const toSuccessor = connect('nn2')
      await failOver()
      nodes.nn2.onRequest = () => sim.sleep(callMs)
      await sim.runUntil(() => !open.has(socket), { limitMs: 4 * callMs + 2_500 })
      expect([...open]).toEqual([toSuccessor])
    },
  )

  test('the agent waits for a successor that rejects two of three calls as too busy', async () => {
    const { sim, nodes, open, failOver } = await world(TWO)
    await failOver()
    let count = 0
    nodes.nn2.onRequest = () => ++count % 3 > 0 && rejectAsTooBusy()
    await sim.runUntil(() => open.size === 0, { limitMs: 12_000 })
    expect(open.size).toBe(0)
  })

  test('a lock of 30 s at the successor delays the reset only until its end', async () => {
    const { sim, nodes, open, failOver } = await world(TWO)
    await failOver()
    lock(sim, nodes.nn2, 30_000)
    await sim.runFor(31_500)
    expect(open.size).toBe(0)
  })

  test.each(['nn1', 'nn2'])('the reset is not late if %s was busy at the failure', async id => {
    const { sim, nodes, open, connect, failOver } = await world(TWO)
    const toSuccessor = connect('nn2')
    lock(sim, nodes[id], 30_000)
    await sim.runFor(25_000)
    await failOver()
    await sim.runFor(2_000)
    expect([...open]).toEqual([toSuccessor])
  })

  test.each([
    ['ENETUNREACH', 0],
    ['EHOSTUNREACH', 0],
    ['EMFILE', 1],
  ])('if attempts to connect fail with %s, %i sockets remain', async (errorCode, count) => {
    const { sim, open } = await world({ nn1: 'standby', nn2: 'active' }, { errorCode })
    sim.network.isolate('nn1')
    await sim.runFor(30_000)
    expect(open.size).toBe(count)
  })

  test('a second dead NameNode does not delay the reset', async () => {
    const { sim, open, failOver } = await world(FOUR)
    sim.network.isolate('nn3')
    await failOver()
    await sim.runFor(1_500)
    expect(open.size).toBe(0)
  })

  test('each new client loses less than a second, however soon it follows another', async () => {
    const { sim, open, connect, failOver } = await world(TWO)
    await failOver()
    await sim.runUntil(() => open.size === 0)
    for (const pauseMs of [0, 10, 130, 700, 5_000, 600_000]) {
      await sim.runFor(pauseMs)
      connect('nn1', { isConnecting: true, receivedCount: 0 })
      await sim.runUntil(() => open.size === 0, { limitMs: 900 })
    }
  })

  test('the agent follows the role when it moves twice', async () => {
    const { sim, nodes, open, connect, failOver } = await world(TWO)
    await failOver()
    await sim.runUntil(() => open.size === 0)
    connect('nn2')
    nodes.nn1.state = 'standby'
    sim.network.healAll()
    await sim.runFor(25_000)
    sim.network.isolate('nn2')
    await sim.runFor(11_000)
    nodes.nn1.state = 'active'
    const toActive = connect('nn1')
    await sim.runFor(1_500)
    expect([...open]).toEqual([toActive])
  })

  test('a dry run logs each reset once, and destroys nothing', async () => {
    const { sim, lines, open, failOver } = await world(TWO, { isDryRun: true })
    await failOver()
    await sim.runFor(10_000)
    expect(open.size).toBe(1)
    expect(lines.filter(line => line.startsWith('would reset the connection'))).toHaveLength(1)
  })
})

describe('after the active NameNode is frozen on a host that answers', () => {
  test.each([
    [0, TWO],
    [7_000, TWO],
    [60_000, TWO],
    [7_000, FOUR],
  ])('its clients are free within 3 s of a takeover %i ms later: %j', async (afterMs, states) => {
    const { sim, lines, nodes, open, connect, socket } = await world(states)
    const toSuccessor = connect('nn2')
    // The kernel acknowledges further calls.
    nodes.nn2.onRequest = () => socket.receivedCount++
    nodes.nn1.process.pause()
    await sim.runFor(afterMs)
    expect(open).toContain(socket)
    nodes.nn2.state = 'active'
    await sim.runUntil(() => !open.has(socket), { limitMs: 3_000 })
    expect(lines.at(-1)).toContain('that NameNode is silent and was replaced, and nn2 is active')
    await sim.runFor(30_000)
    connect('nn1')
    await sim.runFor(1_000)
    expect([...open]).toEqual([toSuccessor])
  })

  test('a failover and failback that looked like two active NameNodes delays resets only for a while', async () => {
    const { sim, lines, nodes, open } = await world(TWO)
    for (const active of ['nn2', 'nn1']) {
      await sim.runFor(1_500)
      for (const id of ['nn1', 'nn2']) nodes[id].state = id === active ? 'active' : 'standby'
    }
    await sim.runFor(240_000)
    nodes.nn1.process.pause()
    await sim.runFor(7_000)
    nodes.nn2.state = 'active'
    await sim.runFor(10_000)
    expect(lines.at(-1)).toEqual(kept('.* side by side in the last 5 minutes'))
    await sim.runUntil(() => open.size === 0, { limitMs: 50_000 })
  })

  test('the agent waits for a successor that needs 10 s for each call', async () => {
    const { sim, nodes, open } = await world(TWO)
    nodes.nn2.onRequest = () => sim.sleep(10_000)
    nodes.nn1.process.pause()
    await sim.runFor(7_000)
    nodes.nn2.state = 'active'
    await sim.runFor(43_000)
    expect(open.size).toBe(0)
  })
})

test('under random pauses and takeovers, the agent resets only sockets to a replaced NameNode', async () => {
  const resets = []
  for (let seed = 0; seed < 30; seed++) {
    const random = new SimRandom(`agent ${seed}`)
    const { sim, nodes, open, connect, sockets, agent } = await world({ ...TWO, nn3: 'standby' })
    const ids = Object.keys(nodes)
    /** The NameNode with the newest epoch. Those before it say "active" until they step down. */
    let writer = 'nn1'
    const { destroy } = sockets
    sockets.destroy = socket => {
      resets.push({ seed, isWriter: socket.id === writer, state: nodes[socket.id].state })
      return destroy(socket)
    }
    const takeOver = id => {
      if (nodes[id].state === 'standby') nodes[(writer = id)].state = 'active'
    }
    const pause = id => lock(sim, nodes[id], random.pick([3_000, 10_000, 30_000]))
    const stepDown = async id => {
      await sim.runFor(30_000)
      if (id !== writer) nodes[id].state = 'standby'
      await sim.runFor(4_000)
    }
    const replace = id => (pause(writer), takeOver(id))
    /** The role moves, and perhaps back, while this host has no socket. */
    const moveUnseen = async id => {
      const old = writer
      open.clear()
      await sim.runFor(30_000)
      takeOver(id)
      await stepDown(old)
      if (random.chance(0.5)) takeOver(old)
      pause(old)
    }
    const stall = () => agent.stall(8_000)
    const events = [pause, takeOver, replace, replace, stepDown, stall, moveUnseen]
    for (let count = 0; count < 15; count++) {
      await random.pick(events)(random.pick(ids))
      await sim.runFor(random.int(8_000))
      open.clear()
      if (random.chance(0.8)) for (const id of ids) connect(id)
    }
  }
  expect(resets.length).toBeGreaterThan(10)
  expect(resets.filter(({ isWriter, state }) => isWriter || state !== 'active')).toEqual([])
})

describe('the agent keeps a connection', () => {
  test.each(['nn3', 'nn4'])(
    'to %s, which is not active and is busy during a takeover',
    async id => {
      const { sim, nodes, open, connect, failOver } = await world(FOUR)
      const toBusy = connect(id)
      lock(sim, nodes[id], 30_000)
      await failOver()
      await sim.runFor(30_000)
      expect([...open]).toEqual([toBusy])
    },
  )

  test.each([true, false])(
    'to a standby that is busy after a switchover (seen: %s)',
    async isSeen => {
      const { sim, lines, nodes, open, socket } = await world(TWO)
      if (!isSeen) open.clear()
      nodes.nn1.state = 'standby'
      nodes.nn2.state = 'active'
      await sim.runFor(10_000)
      lock(sim, nodes.nn1, 30_000)
      open.add(socket)
      await sim.runFor(29_000)
      expect(open.size).toBe(1)
      expect(lines.at(-1)).toEqual(kept('.* may only be busy'))
    },
  )

  test.each([
    ['no NameNode is active', { nn2: { state: 'standby' } }, 'no other NameNode'],
    ['two others are active', { nn3: { state: 'active' } }, 'two NameNodes'],
    ['the successor is in safe mode', { nn2: { isInSafeMode: true } }, '.* is in safe mode'],
    [
      'the transition has not ended',
      { nn2: { onRequest: () => new Promise(() => {}) } },
      'no other',
    ],
  ])('while %s', async (_, changes, reason) => {
    const { sim, lines, nodes, open, failOver } = await world(FOUR)
    await failOver()
    for (const [id, change] of Object.entries(changes)) Object.assign(nodes[id], change)
    await sim.runFor(60_000)
    expect(open.size).toBe(1)
    expect(lines.at(-1)).toEqual(kept(reason))
  })

  test('of the user who runs a NameNode, a controller or a JournalNode, except those of a Router', async () => {
    const { sim, open, connect, failOver } = await world(TWO, { daemonUids: [200] })
    const ofDaemon = connect('nn1', { uid: 200 })
    connect('nn1', { uid: 200, isOfRouter: true })
    await failOver()
    await sim.runFor(10_000)
    expect([...open]).toEqual([ofDaemon])
  })

  test('to an active NameNode that only pauses, although an unfenced one says that it is active', async () => {
    const { sim, lines, nodes, open } = await world({ ...TWO, nn2: 'active' })
    nodes.nn1.process.pause()
    await sim.runFor(60_000)
    expect(open.size).toBe(1)
    expect(lines.at(-1)).toEqual(kept('its host answers'))
  })

  test.each([
    ['from the active NameNode, and sees only the standby', TWO, 'no other NameNode'],
    [
      'from one of two NameNodes or Routers that both were active',
      { ...TWO, nn2: 'active' },
      'two',
    ],
  ])('while its own host is cut off %s', async (_, states, reason) => {
    const { sim, lines, open } = await world(states)
    sim.network.cut('app', 'nn1')
    await sim.runFor(60_000)
    expect(open.size).toBe(1)
    expect(lines.at(-1)).toEqual(kept(reason))
  })

  test('to a Router whose host is lost, although another one seems to take over', async () => {
    const { sim, lines, open, connect, failOver } = await world(TWO, { areRouters: true })
    await failOver()
    connect('nn1', { isConnecting: true, receivedCount: 0 })
    await sim.runFor(60_000)
    expect(open.size).toBe(2)
    expect(lines.at(-1)).toEqual(kept('it is a Router'))
  })

  test('to a slow Router, while another one leaves its safe mode', async () => {
    const { sim, nodes, open } = await world({ ...TWO, nn2: 'active' })
    nodes.nn2.state = 'standby'
    await sim.runFor(10_000)
    lock(sim, nodes.nn1, 15_000)
    await sim.runFor(5_000)
    nodes.nn2.state = 'active'
    await sim.runFor(20_000)
    expect(open.size).toBe(1)
  })

  test('while its own host is cut off together with the old NameNode', async () => {
    const { sim, nodes, open, socket } = await world(TWO)
    sim.network.partition([['app', 'nn1'], ['nn2']])
    await sim.runFor(3_500)
    nodes.nn1.process.pause()
    nodes.nn2.state = 'active'
    await sim.runFor(60_000)
    expect([...open]).toEqual([socket])
  })

  test.each([
    ['data', 'active', 'receivedBytes'],
    ['a packet', 'standby', 'receivedCount'],
  ])(
    'that receives %s after it was listed, from a NameNode that was %s',
    async (_, nn1, counter) => {
      const { sim, lines, nodes, open, socket, failOver } = await world({ ...TWO, nn1 })
      await failOver()
      nodes.nn2.onRequest = name => name === 'setSafeMode' && socket[counter]++
      await sim.runFor(10_000)
      expect(open.size).toBe(1)
      expect(lines.at(-1)).toEqual(kept('its host answers'))
    },
  )

  test('that was opened after the listing, with the ports of a listed one', async () => {
    const { sim, nodes, open, connect, socket, failOver } = await world(TWO)
    await failOver()
    nodes.nn2.onRequest = name => {
      if (name !== 'setSafeMode' || !open.delete(socket)) return
      connect('nn1')
      nodes.nn2.state = 'standby'
    }
    await sim.runFor(10_000)
    expect([...open]).toMatchObject([{ cookie: 2n }])
  })

  test('if the role moves back while a busy successor is asked about safe mode', async () => {
    const { sim, nodes, open, failOver } = await world(TWO)
    await failOver()
    nodes.nn2.onRequest = async name => {
      await sim.sleep(5_000)
      if (name === 'setSafeMode') nodes.nn2.state = 'standby'
    }
    await sim.runFor(60_000)
    expect([open.size, nodes.nn2.state]).toEqual([1, 'standby'])
  })

  test("if a busy successor's last answer has waited for the stalled agent", async () => {
    const { sim, lines, nodes, open, agent, requests, failOver } = await world(TWO)
    await failOver()
    nodes.nn2.onRequest = async () => {
      const isLast = requests.at(-2) === 'nn2 setSafeMode'
      await sim.sleep(2_000)
      if (!isLast) return
      agent.stall(10_000)
      sim.schedule(sim.now + 100, () => (nodes.nn2.state = 'standby'))
    }
    await sim.runFor(60_000)
    expect(open.size).toBe(1)
    expect(lines).toContainEqual(kept('the answers are too old'))
  })

  test('if it has stalled between asking and acting, while the role moved back', async () => {
    const { sim, lines, nodes, open, agent, failOver } = await world(TWO)
    await failOver()
    nodes.nn2.onRequest = name => {
      if (name !== 'setSafeMode') return
      sim.schedule(sim.now + 100, () => agent.stall(30_000))
      nodes.nn2.state = 'standby'
    }
    await sim.runFor(60_000)
    expect(open.size).toBe(1)
    expect(lines).toContainEqual(kept('the answers are too old'))
  })
})

describe('the requests of the agent', () => {
  test('are one a second while the host has a socket, and none afterwards', async () => {
    const { sim, requests, open, connect } = await world(FOUR)
    for (const id of Object.keys(FOUR)) connect(id)
    requests.length = 0
    await sim.runFor(60_000)
    expect(requests.length).toBeLessThanOrEqual(60)
    expect(new Set(requests)).toEqual(
      new Set(Object.keys(FOUR).map(id => `${id} getHAServiceState`)),
    )
    open.clear()
    await sim.runFor(100)
    requests.length = 0
    await sim.runFor(60_000)
    expect(requests).toEqual([])
  })

  test('do not pile up at an active NameNode that does not answer them', async () => {
    const { sim, nodes, requests } = await world(TWO)
    nodes.nn1.onRequest = () => new Promise(() => {})
    requests.length = 0
    await sim.runFor(20_000)
    expect(requests.filter(each => each.startsWith('nn1'))).toHaveLength(1)
    expect(requests.length).toBeLessThanOrEqual(20)
  })

  test('are repeated once a second if rejected as too busy, which is no silence', async () => {
    const { sim, nodes, requests, open, lines } = await world(TWO)
    nodes.nn1.onRequest = rejectAsTooBusy
    nodes.nn2.state = 'active'
    requests.length = lines.length = 0
    await sim.runFor(50_000)
    expect(requests.filter(each => each.startsWith('nn1')).length).toBeLessThanOrEqual(50)
    expect([open.size, lines]).toEqual([1, []])
  })

  test.each([
    [1, 'RpcNoSuchMethodException'],
    [0, 'RetriableException'],
  ])('cause %i warnings if a NameNode rejects them with %s', async (count, name) => {
    const { sim, nodes, lines } = await world(TWO)
    nodes.nn2.onRequest = () => {
      throw new ServiceException(`org.apache.hadoop.ipc.${name}`, 'rejected')
    }
    await sim.runFor(30_000)
    expect(lines.filter(line => line.startsWith('cannot ask a NameNode'))).toHaveLength(count)
  })
})

describe('on a site without Routers', () => {
  test.each([
    ['fails', () => Promise.reject(new Error('EMFILE: too many open files'))],
    ['hangs', () => new Promise(() => {})],
  ])("an application's connection is reset if the search for Routers %s", async (_, search) => {
    const options = { daemonUids: [200], findRouterSockets: search }
    const { sim, open, connect, failOver } = await world(TWO, options)
    const ofDaemon = connect('nn1', { uid: 200 })
    await failOver()
    await sim.runFor(3_000)
    expect([...open]).toEqual([ofDaemon])
  })

  test('a successor that lacks the method for the question is no Router', async () => {
    const { sim, open, failOver } = await world(TWO, { metaInfo: {} })
    await failOver()
    await sim.runFor(3_000)
    expect(open.size).toBe(0)
  })

  test('the agent logs why a successor has refused the question', async () => {
    const getProtocolSignature = implement(ProtocolMetaInfo.getProtocolSignature, () => {
      throw new ServiceException('java.io.IOException', 'not allowed')
    })
    const { sim, open, lines, failOver } = await world(TWO, { metaInfo: { getProtocolSignature } })
    await failOver()
    await sim.runFor(3_000)
    expect(open.size).toBe(1)
    expect(lines.join()).toContain('refuses to say whether it is a Router')
  })
})
