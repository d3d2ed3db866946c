import { readFileSync, readlinkSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClientProtocol, implement, IpcServer } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { describe, expect, onTestFinished, test } from 'vitest'
import { cpuMsOf, mustRun, run, Teardown, until } from '../../support/child.ts'
import { NamespaceFabric } from '../../support/namespace-fabric.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'
import { unitEnvironment } from '../../support/systemd-unit.ts'

/*
 * Runs `baton client-agent --all-network-namespaces` on the real kernel. The node is a PID and mount
 * namespace, so the agent sees only the test's pods. The test scripts both NameNodes. Needs root.
 */
const CAPABILITIES = ['net_admin', 'sys_admin', 'sys_ptrace']
/** Gives a new network namespace the address $2 and the link $1 to the node $3, and runs the rest. */
const POD = `link=$1 ip=$2 node=$3; shift 3
  printf '%s\\n' "link add eth0 type veth peer name $link netns 1" "link set lo up" \\
    "addr add $ip/32 dev eth0" "link set eth0 up" | ip -batch -
  printf '%s\\n' "link set $link up" "route add $ip/32 dev $link" | nsenter -n -t 1 ip -batch -
  ip route add default via "$node" dev eth0 onlink
  exec setpriv --reuid=1000 --regid=1000 --clear-groups --bounding-set=-all "$@"`
/** Connects to $1:$2, and reports how the connection ends. */
const CLIENT = `echo connecting; exec 3<>"/dev/tcp/$1/$2" && echo connected && read -r <&3; read -r`
const ABORTED = 'Software caused connection abort'

/** A connection that sends nothing stays open, because it does not reach the server behind the port. */
async function scriptedNameNode(teardown, host, state) {
  const nameNode = { state, isInSafeMode: false, isFrozen: false, askedCount: 0 }
  const answer = (method, value) =>
    implement(method, () => {
      nameNode.askedCount++
      return nameNode.isFrozen ? new Promise(() => {}) : value()
    })
  const server = new IpcServer(createNodeRuntime(), { address: { host: '127.0.0.1', port: 0 } })
  server.register(ClientProtocol.name, {
    getHAServiceState: answer(ClientProtocol.getHAServiceState, () => nameNode.state),
    setSafeMode: answer(ClientProtocol.setSafeMode, () => ({ result: nameNode.isInSafeMode })),
  })
  const inner = await server.listen()
  teardown.add(() => server.close())
  const front = createServer(socket => {
    teardown.add(() => socket.destroy())
    socket.on('error', () => {})
    socket.once('readable', () => pipeline(socket, connect(inner), socket, () => {}))
  })
  await new Promise(resolve => front.listen(0, host, resolve))
  teardown.add(() => front.close())
  return Object.assign(nameNode, { host, port: front.address().port })
}

const childOf = pid => Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'))

async function stage() {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path, remove } = temporaryDirectory('client-agent-pods')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(1)
  teardown.add(() => fabric.close())
  await fabric.useGateway()
  await fabric.setSysctl(1, 'net.ipv4.ip_forward', 1)
  const nodeIp = fabric.clientAddress(1).host
  const ipOf = number => nodeIp.replace(/\d+$/, 128 + number)
  const route = line => mustRun(fabric.routerCommand(['ip', ...line.split(' ')]))
  const [, link] = /dev (\S+)/.exec(await route(`route get ${nodeIp}`))
  await route(`route add ${ipOf(0)}/25 via ${nodeIp} dev ${link} onlink`)
  const nn1 = await scriptedNameNode(teardown, fabric.ownHost, 'active')
  const nn2 = await scriptedNameNode(teardown, fabric.ownHost, 'standby')
  const hdfs = {
    'dfs.namenode.rpc-address.mycluster.nn1': `${nn1.host}:${nn1.port}`,
    'dfs.namenode.rpc-address.mycluster.nn2': `${nn2.host}:${nn2.port}`,
  }
  writeSite(path, { core: {}, hdfs })
  const start = (name, command, env) =>
    teardown.start({ name, command, env, logFile: join(path, `${name}.log`), stdin: 'pipe' })
  const says = (child, text) =>
    until(`${child.name} says "${text}"`, () => child.log.includes(text), { watch: [child] })
  const isolated = ['unshare', '--pid', '--mount-proc', '--kill-child']
  const init = start('node', fabric.command(1, [...isolated, 'sh', '-c', 'echo up; exec cat']))
  await says(init, 'up')
  const initPid = childOf(init.pid)
  teardown.add(() => init.kill())
  // The agent must never see the namespaces of the machine that runs the tests.
  expect(readlinkSync(`/proc/${initPid}/ns/pid`)).not.toBe(readlinkSync('/proc/self/ns/pid'))
  const onNode = command => ['nsenter', '-p', '-m', '-n', '-t', String(initPid), '--', ...command]
  const agentWith = capabilities => {
    const bounds = `--bounding-set=${['-all', ...capabilities.map(name => `+${name}`)]}`
    const agent = [...BATON, '--conf', path, 'client-agent', '--all-network-namespaces']
    return onNode(['setpriv', bounds, '--no-new-privs', ...agent])
  }
  const startAgent = async () => {
    const env = unitEnvironment('baton-client-agent.service')
    const agent = start('agent', agentWith(CAPABILITIES), env)
    await says(agent, 'watching the')
    return agent
  }
  let podCount = 0
  const startPod = async ({ to = nn1, until: text = 'connected' } = {}) => {
    const number = podCount++
    const [name, ip] = [`pod${number}`, ipOf(number)]
    const client = ['bash', '-c', CLIENT, 'client', to.host, String(to.port)]
    const inside = ['unshare', '-n', 'sh', '-ec', POD, 'sh', name, ip, nodeIp, ...client]
    const pod = start(name, onNode(inside), { LC_ALL: 'C' })
    await says(pod, text)
    return Object.assign(pod, { ip })
  }
  /** Drops the packets between a NameNode's port and one address, or all addresses. */
  const cut = async ({ port }, ip = 'all') => {
    await route(`rule add from ${ip} ipproto tcp dport ${port} blackhole`)
    await route(`rule add to ${ip} ipproto tcp sport ${port} blackhole`)
  }
  return { nn1, nn2, nodeIp, onNode, start, says, agentWith, startAgent, startPod, cut }
}

describe.runIf(process.getuid?.() === 0)('baton client-agent --all-network-namespaces', () => {
  test("resets the pods that are older and younger than it, by each pod's own conditions", async () => {
    const { nn1, nn2, onNode, start, says, startAgent, startPod, cut } = await stage()
    const older = await startPod()
    const agent = await startAgent()
    const younger = await startPod()
    const toSuccessor = await startPod({ to: nn2 })
    const blind = await startPod()
    await cut(nn2, blind.ip)
    const daemon = await startPod()
    const listen = `net.createServer().listen(8485, () => console.log('up'))`
    const asDaemon = ['nsenter', '-n', '-t', String(childOf(daemon.pid)), '-S', '1000', '--']
    await says(start('journalnode', [...asDaemon, process.execPath, '-e', listen]), 'up')
    const client = ['bash', '-c', CLIENT, 'client', nn1.host, String(nn1.port)]
    const onHost = start('host', onNode(client), { LC_ALL: 'C' })
    await says(onHost, 'connected')

    await cut(nn1)
    nn2.state = 'active'

    for (const each of [older, younger, onHost]) await says(each, ABORTED)
    await startPod({ until: ABORTED })
    await says(agent, 'they belong to the user of a NameNode, controller or JournalNode')
    await says(agent, 'no other NameNode says that it is active')
    for (const each of [toSuccessor, blind, daemon]) expect(each.log).not.toContain(ABORTED)
    process.kill(childOf(agent.pid), 'SIGTERM')
    expect(await agent.exited).toBe(0)
  })

  test('resets a pod whose NameNode is frozen and replaced', async () => {
    const { nn1, nn2, says, startAgent, startPod } = await stage()
    const pod = await startPod()
    const agent = await startAgent()
    await until('the agent has seen both roles', () => nn1.askedCount > 1 && nn2.askedCount > 1)
    nn1.isFrozen = true
    nn2.state = 'active'
    await says(pod, ABORTED)
    await says(agent, 'that NameNode is silent and was replaced')
  })

  test("does not keep an ended pod's namespace alive while it probes a silent host from there", async () => {
    const { nn1, nn2, onNode, says, startAgent, startPod, cut } = await stage()
    const pod = await startPod()
    const agent = await startAgent()
    nn2.isInSafeMode = true
    await cut(nn1)
    nn2.state = 'active'
    await says(agent, 'the active NameNode is in safe mode')
    // The agent's open connection now leads to a silent host too.
    await cut(nn2, pod.ip)
    const podPid = String(childOf(pod.pid))
    // The pod's own socket would wait for the silent host after its close, and hold the namespace.
    const inPod = ['nsenter', '-n', '-t', podPid, '--']
    const [, port] = /:(\d+) /.exec(
      (await mustRun([...inPod, 'ss', '-Htnp'])).split('\n').find(line => line.includes('"bash"')),
    )
    await mustRun([...inPod, 'ss', '-K', 'sport', port])
    process.kill(Number(podPid), 'SIGKILL')
    const hasLink = async () => (await run(onNode(['ip', 'link', 'show', pod.name]))).exitCode === 0
    // A closed socket that still waits for its silent peer would outlast this limit.
    await until("the pod's link is gone", async () => !(await hasLink()), { withinMs: 20_000 })
    expect(agent.exitCode).toBeUndefined()
  })

  test('needs under 1 % of a core and 100 MB for 110 connected pods, and resets them all', async () => {
    const { nn1, nn2, says, startAgent, startPod, cut } = await stage()
    const pods = []
    while (pods.length < 110) pods.push(await startPod())
    const agent = await startAgent()
    expect(agent.log).toContain('all network namespaces (now 111)')
    const pid = childOf(agent.pid)
    const peakMb = () =>
      /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1] / 1024
    const percentOfCore = async seconds => {
      const beforeMs = cpuMsOf(pid)
      await sleep(seconds * 1000)
      return (cpuMsOf(pid) - beforeMs) / seconds / 10
    }
    // Node compiles code and collects the garbage of its start during the first seconds.
    await until('the agent has settled', () => nn1.askedCount > 10)
    const atRest = { percent: await percentOfCore(30), peakMb: peakMb() }
    await cut(nn1)
    const { askedCount } = nn2
    await until('the agent has asked the standby', () => nn2.askedCount > askedCount + 3)
    nn2.state = 'active'
    const takeover = { atMs: performance.now(), cpuMs: cpuMsOf(pid) }
    for (const pod of pods) await says(pod, ABORTED)
    const afterLoss = {
      resetMs: performance.now() - takeover.atMs,
      cpuMs: cpuMsOf(pid) - takeover.cpuMs,
      peakMb: peakMb(),
    }
    console.log({ atRest, afterLoss })
    expect(atRest.percent).toBeLessThan(1)
    expect(atRest.peakMb).toBeLessThan(100)
  })

  test.each(['sys_admin', 'sys_ptrace'])(
    'does not start without %s, and says so',
    async missing => {
      const { agentWith } = await stage()
      const { exitCode, stderr } = await run(
        agentWith(CAPABILITIES.filter(name => name !== missing)),
      )
      expect([exitCode, stderr]).toEqual([1, expect.stringContaining('needs the capabilities')])
    },
  )
})
