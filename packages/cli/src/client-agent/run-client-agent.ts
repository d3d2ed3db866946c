/** `baton client-agent`: reads the configuration, tests the kernel, and runs until it is stopped. */
import { addressOf, canonicalHostName, ClientProtocol, ConfigurationError } from '@baton/hadoop'
import { getNameNodeIds, getNameServiceIds, IpcClient, openKerberosService } from '@baton/hadoop'
import { requireOffered, suffixed, zkfcAddress, type Configuration } from '@baton/hadoop'
import { RepeatedWarnings, type Address, type Network } from '@baton/runtime'
import { createLogger } from '@baton/runtime/node'
import { CLIENT_AGENT_KEYS, LOG_LEVEL } from '@baton/diagnosis/settings'
import { loadConfiguration } from '../shared/cluster/load-configuration.ts'
import { problemOfNameservice } from '../shared/cluster/named-nameservice.ts'
import { CommandFailure } from '../shared/command-line/errors.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { withLogLevelKey } from '../shared/command-line/generic-options.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { INTERRUPTS, untilSignal, userName } from '../shared/io/cli-io.ts'
import { startClientAgent, type AgentOptions } from './client-agent.ts'
import { openSocketTable, type SocketTable } from './socket-table.ts'

const JOURNALNODE_PORT_DEFAULT = 8485

interface Options {
  readonly ns?: string
  readonly dryRun?: true
}

export async function runClientAgent(given: Invocation<Options>): Promise<number> {
  const { io, options } = given
  const isDryRun = options.dryRun === true
  const conf = await loadConfiguration(io, withLogLevelKey(given))
  requireOffered(conf, ['rpc'])
  const nameservices = readNameservices(conf, options.ns)
  const level = conf.read(LOG_LEVEL)
  const logger = await createLogger({ level, fields: { component: 'client-agent' } })
  const runtime = await io.runtime(logger)
  const addresses = [...nameservices.values()].flatMap(each => [...each.values()])
  const { agentKeytab, agentPrincipal } = CLIENT_AGENT_KEYS
  const kerberos = await openKerberosService({
    conf,
    runtime,
    keys: { keytab: agentKeytab.key, principal: agentPrincipal.key },
    host: await canonicalHostName(io.process.host, runtime.network),
    peers: addresses.map(address => ({ protocol: ClientProtocol.name, address })),
  })
  const who = { user: userName(io), ...(kerberos && { logIn: kerberos.logIn }) }
  const client = new IpcClient(runtime, { ...who, callerContext: 'baton-client-agent' })
  const warnings = new RepeatedWarnings(runtime.clock, logger)
  try {
    // This must follow the login, which can configure koffi only while it has loaded no library.
    const sockets = await openSocketTable()
    await testKernel(sockets, runtime.network).catch((error: unknown) => {
      if (!isDryRun || !(error instanceof CommandFailure)) throw error
      logger.warn({}, `without --dry-run, the agent would not start: ${error.message}`)
    })
    const settings = { nameservices, daemonPorts: readDaemonPorts(conf, nameservices), isDryRun }
    const stop = await startClientAgent({ ...settings, runtime, client, warnings, sockets })
    const stopped = untilSignal(io, INTERRUPTS)
    const names = [...nameservices.keys()].join(', ')
    logger.info({ isDryRun }, `watching the connections of this host to the NameNodes of ${names}`)
    io.reportReady()
    logger.info({ signal: await stopped }, 'stopping')
    stop()
  } finally {
    client.close()
    warnings.stop()
    kerberos?.close()
  }
  return EXIT.ok
}

/** Returns all nameservices with a standby, including those of remote clusters. */
function readNameservices(conf: Configuration, only?: string): AgentOptions['nameservices'] {
  const unknown = problemOfNameservice(conf, only)
  if (unknown !== undefined) throw unknown
  const withAddress = (nameservice: string, id: string): [string, Address] => {
    const key = suffixed('dfs.namenode.rpc-address', nameservice, id)
    const address = addressOf(conf, key)
    if (address === undefined) throw conf.problem(key, `set it to the host:port of ${id}`)
    return [id, address]
  }
  const found = (only === undefined ? getNameServiceIds(conf) : [only])
    .map(nameservice => [nameservice, getNameNodeIds(conf, nameservice)] as const)
    .filter(([, ids]) => ids.length > 1)
    .map(([name, ids]) => [name, new Map(ids.map(id => withAddress(name, id)))] as const)
  if (found.length > 0) return new Map(found)
  throw new ConfigurationError([
    'there is nothing to watch: no nameservice in dfs.nameservices has two NameNodes in dfs.ha.namenodes.*',
  ])
}

function readDaemonPorts(conf: Configuration, all: AgentOptions['nameservices']): number[] {
  const ofNameNodes = [...all].flatMap(([nameservice, addresses]) =>
    [...addresses].flatMap(([id, { port }]) => [port, zkfcAddress(conf, nameservice, id).port]),
  )
  const journalNode = addressOf(conf, 'dfs.journalnode.rpc-address', JOURNALNODE_PORT_DEFAULT)
  const inUris = [...conf.keys()]
    .filter(key => key.startsWith('dfs.namenode.shared.edits.dir'))
    .flatMap(key => conf.get(key)?.match(/(?<=:)\d+(?=[;/])/g) ?? [])
    .map(Number)
  return [...new Set([...ofNameNodes, journalNode?.port ?? JOURNALNODE_PORT_DEFAULT, ...inUris])]
}

/** Destroys a connection of the agent to itself. Throws `CommandFailure` if the kernel refuses. */
async function testKernel(sockets: SocketTable, network: Network): Promise<void> {
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, () => {})
  const link = await network.connect(listener.address, { timeoutMs: 10_000 })
  try {
    const own = sockets.connectedTo([listener.address.port]).find(({ isOwn }) => isOwn)
    if (own !== undefined && sockets.destroy(own)) return
    throw new CommandFailure("the kernel does not find the agent's own test connection")
  } finally {
    link.destroy()
    await listener.close()
  }
}
