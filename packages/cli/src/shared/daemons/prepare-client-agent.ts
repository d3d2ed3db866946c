/**
 * The first half of the client agent's start, which reads the configuration and logs in. It calls no
 * daemon, so `baton check --client` runs it too. A new reason to refuse a configuration belongs here.
 */
import { CLIENT_AGENT_KEYS } from '@baton/diagnosis/settings'
import { addressOf, canonicalHostName, ClientProtocol, ConfigurationError } from '@baton/hadoop'
import { getNameNodeIds, getNameServiceIds, openKerberosService } from '@baton/hadoop'
import { requireOffered, suffixed, zkfcAddress, type Configuration } from '@baton/hadoop'
import type { Address, Runtime } from '@baton/runtime'
import type { AgentOptions } from '@baton/client-agent'
import { problemOfNameservice } from '../cluster/named-nameservice.ts'
import type { CliIo } from '../io/cli-io.ts'

const JOURNALNODE_PORT_DEFAULT = 8485

interface Options {
  readonly conf: Configuration
  readonly runtime: Runtime
  /** The only nameservices to watch. */
  readonly only?: readonly string[] | undefined
}

/** Rejects with `ConfigurationError`. The caller must close `kerberos`. */
export async function prepareClientAgent(io: CliIo, { conf, runtime, only }: Options) {
  requireOffered(conf, ['rpc'])
  const nameservices = readNameservices(conf, only)
  const daemonPorts = readDaemonPorts(conf, nameservices)
  const addresses = [...nameservices.values()].flatMap(each => [...each.values()])
  const { agentKeytab, agentPrincipal } = CLIENT_AGENT_KEYS
  const kerberos = await openKerberosService({
    conf,
    runtime,
    keys: { keytab: agentKeytab.key, principal: agentPrincipal.key },
    host: await canonicalHostName(io.process.host, runtime.network),
    peers: addresses.map(address => ({ protocol: ClientProtocol.name, address })),
  })
  return { nameservices, daemonPorts, kerberos }
}

/** Returns all nameservices with a standby, including those of remote clusters. */
function readNameservices(
  conf: Configuration,
  only?: readonly string[],
): AgentOptions['nameservices'] {
  const unknown = only?.map(name => problemOfNameservice(conf, name)).find(Boolean)
  if (unknown !== undefined) throw unknown
  const withAddress = (nameservice: string, id: string): [string, Address] => {
    const key = suffixed('dfs.namenode.rpc-address', nameservice, id)
    const address = addressOf(conf, key)
    if (address === undefined) throw conf.problem(key, `set it to the host:port of ${id}`)
    return [id, address]
  }
  const found = (only ?? getNameServiceIds(conf))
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
