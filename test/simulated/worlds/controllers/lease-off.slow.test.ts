/* A controller whose lease cannot begin says why: in its log, in its report and in a metric. */
import { Configuration, IpcClient, serviceAuthorization, UserGroups } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { ReferenceNameNode } from '@baton/reference-namenode'
import { NetworkError } from '@baton/runtime'
import { askHttp } from '@baton/runtime/http-client'
import { parseZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { ControlClient } from '@baton/zkfc'
import { Zkfc } from '@baton/zkfc/daemon'
import { expect, test } from 'vitest'
import { noLocalProcesses } from '../../../../packages/zkfc/test/support/no-local-processes.ts'
import { simHttp } from '../journal/sim-http.ts'
import { clusterConf, NAMESERVICE, ZKFC_PORT, ZOO_CFG } from './cluster-conf.ts'
import { JOURNAL_HOSTS, startJournalNode } from './journal-quorum.ts'
import { formatMain } from './programs.ts'

const WHOSE = { nameserviceId: NAMESERVICE, namenodeId: 'nn1' }
const CONF = clusterConf(['nn1', 'nn2'], 'nn1', [['baton.zkfc.http-address', 'nn1:9872']])
const POLICY = Configuration.fromEntries([
  ['hadoop.security.authorization', 'true'],
  ['security.qjournal.service.protocol.acl.blocked', 'controller'],
])
const IDENTITY = { pid: 7, startTicks: '1', ports: [8020] }

/** Starts a cluster in which one fault affects only the controller, until `repair` is called. */
async function startWith(fault, { hasNameNode = true } = {}) {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  let current = fault
  const log = []
  sim.onLog = ({ process, message }) => process.name === 'zkfc' && log.push(message)
  const run = async (host, name, work) => {
    let done
    sim.host(host).spawn(name, async runtime => void (done = { value: await work(runtime) }))
    await sim.runUntil(() => done !== undefined)
    return done.value
  }
  for (const host of ['nn1', 'nn2']) sim.host(host)
  for (const name of JOURNAL_HOSTS) {
    await run(name, name, runtime => {
      const groups = new UserGroups({ conf: POLICY, runtime, env: {} })
      const check = serviceAuthorization({ conf: POLICY, runtime, groups })
      const authorize = async (...call) => current === 'refused' && check(...call)
      return startJournalNode(name, runtime, [], { authorize })
    })
  }
  const config = parseZooCfg(ZOO_CFG, 'zoo.cfg')
  await run('zk', 'server', runtime => startServer({ runtime, config }))
  await run('admin', 'format', runtime => formatMain(CONF, runtime))
  if (hasNameNode) {
    await run('nn1', 'namenode', runtime =>
      ReferenceNameNode.start({ runtime, conf: CONF, ...WHOSE }),
    )
  }
  let releaseDisk = () => {}
  await run('nn1', 'zkfc', async runtime => {
    const connect = (address, options) => {
      if (current === 'tls' && address.port === 9870)
        return Promise.reject(new NetworkError('ETLS', address, '', 'its certificate has expired'))
      const isBlocked = current === 'firewall' && JOURNAL_HOSTS.includes(address.host)
      return runtime.network.connect(isBlocked ? { ...address, port: 1 } : address, options)
    }
    const get = (network, name) => (name === 'connect' ? connect : network[name].bind(network))
    const find = () => (current === 'hidden' ? undefined : IDENTITY)
    await new Zkfc({
      ...{ conf: CONF, identity: WHOSE, stateDirectory: '/state', user: 'controller' },
      runtime: { ...runtime, network: new Proxy(runtime.network, { get }) },
      startHttp: simHttp(runtime.network),
      localProcesses: {
        ...noLocalProcesses,
        inspect: async () => ({ identity: find() }),
        listener: async () => find(),
        signal: () => 'done',
        whyCannotFreeze: () => undefined,
      },
      openJournal: async conf => {
        if (current !== 'lookup') return JournalEpochs.open(conf, NAMESERVICE, runtime.network)
        throw new NetworkError('ENOTFOUND', { host: 'journal', port: 0 }, 'journal is unknown')
      },
    }).start()
    if (fault === 'disk') releaseDisk = sim.host('nn1').disk.hang()
  })
  const ask = () =>
    run('admin', 'status', async runtime => {
      const limits = { rpcTimeoutMs: 3_000, connectTimeoutMs: 1_000 }
      const control = new ControlClient(new IpcClient(runtime, { user: 'controller' }), limits)
      const { value: report } = await control.getControllerStatus({ host: 'nn1', port: ZKFC_PORT })
      const page = { withinMs: 4_000, bytesMax: 100_000 }
      const { text } = await askHttp(runtime, 'http://nn1:9872/metrics', page)
      const causes = [...text.matchAll(/^baton_zkfc_protection_off.*cause="(\w+)".* 1$/gm)]
      return { ...report, causes: causes.map(([, cause]) => cause) }
    })
  const repair = () => {
    current = undefined
    releaseDisk()
  }
  await sim.runFor(20_000)
  return { sim, ask, repair, advice: () => log.filter(line => line.includes('To fix this')) }
}

test.each([
  ['refused', 'journal_refusal', /refuse the controller.*not authorized.*hadoop-policy\.xml/],
  ['firewall', 'journal_silence', /has not begun, because too few JournalNodes answer: j1:8485/],
  ['disk', 'state_disk', /has not begun, because a write to \/state\/\S+ hangs.*state-dir/],
  ['hidden', 'unknown_process', /has not begun, because the NameNode's process was not found/],
])('the cause is reported once, until the lease begins: %s', async (fault, cause, text) => {
  const { sim, ask, repair, advice } = await startWith(fault)
  expect(advice()).toEqual([expect.stringMatching(text)])
  const before = await ask()
  expect(before).toMatchObject({ role: 'active', lease: { problem: null }, causes: [cause] })
  expect(advice()[0]).toContain(before.problems[0])
  repair()
  await sim.runFor(35_000)
  expect(await ask()).toMatchObject({ lease: { problem: '' }, problems: [], causes: [] })
})

test('a controller that is not active logs a refusal without being asked', async () => {
  const { advice } = await startWith('refused', { hasNameNode: false })
  expect(advice()).toEqual([expect.stringContaining('the JournalNodes refuse the controller')])
})

test('a failed lookup of the JournalNodes is not taken for a lease that was turned off', async () => {
  const { ask, advice } = await startWith('lookup')
  expect(advice()).toEqual([expect.stringMatching(/journal is unknown.*restart the controller/)])
  expect(await ask()).toMatchObject({ lease: null, causes: ['journal_lookup'] })
})

test('an active NameNode has no lease while its controller cannot get the lock', async () => {
  const { sim, ask, repair, advice } = await startWith('firewall')
  sim.network.cut('nn1', 'zk')
  repair()
  await sim.runFor(20_000)
  expect(advice().at(-1)).toMatch(/has not begun.*reach a majority of the coordination servers/)
  expect(await ask()).toMatchObject({ lease: { problem: null }, causes: ['unconfirmed_lease'] })
})

test('a failure of TLS at /jmx is reported like a refusal', async () => {
  const { sim, ask, repair, advice } = await startWith('tls')
  expect(advice()[0]).toMatch(/cannot read \S+jmx \(its certificate has expired\).*ssl-client/)
  expect((await ask()).causes).toEqual(['web_tls'])
  repair()
  await sim.runFor(20_000)
  expect((await ask()).causes).toEqual([])
})

test('a controller whose lease has begun reports nothing', async () => {
  const { ask, advice } = await startWith('nothing')
  expect(await ask()).toMatchObject({ lease: { problem: '' }, problems: [], causes: [] })
  expect(advice()).toEqual([])
})
