/** Asks systemd how this host runs the daemons. */
import { hasLocalAddress, type Configuration } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { parseUnits, showCommand, type UnitProperties } from '@baton/runtime/unit-properties'
import { hostOf } from '../../core/facts/answers.ts'
import { ANSWER_WITHIN_MS } from '../../core/facts/facts.ts'
import type { HostSetup, NameserviceFacts, Unit } from '../../core/facts/facts.ts'
import { AnswerCache } from '../answer-cache.ts'
import {
  directoryOfUnit,
  listHostsByNameservice,
  listOtherNameNodeHosts,
  nameserviceOfUnit,
  type UnitText,
} from './other-nameservices.ts'

export interface HostSetupOptions {
  readonly runtime: Pick<Runtime, 'network'>
  readonly conf: Configuration
  readonly readUnits: ReadUnits
  readonly hostCache: AnswerCache
  /** The IP addresses of this host. */
  readonly localAddresses: readonly string[]
}

type Environment = Readonly<Record<string, string | undefined>>
type UnitKind = keyof HostSetup['units']
type Members = Pick<
  NameserviceFacts,
  'nameservice' | 'nameNodes' | 'coordinationServers' | 'journalNodes'
>
/** For each daemon that runs on this host, the name of the host in its address. */
type LocalHosts = Readonly<Partial<Record<UnitKind, string>>>

/** The nameservice whose units are wanted. */
interface Wanted {
  readonly conf: Configuration
  readonly nameservice: string
  /** True if the site files give this host several NameNodes, of which one is another nameservice's. */
  readonly isHostShared: boolean
}

/** The names of Baton's units, and of those that distributions give the Java daemons. */
const UNIT_NAMES: Readonly<Record<UnitKind, RegExp>> = {
  server: /^(?:baton-server|zookeeper)/,
  journalnode: /journalnode/,
  namenode: /(?:^|[^a-z])namenode/,
  zkfc: /zkfc/,
  datanode: /datanode/,
}
const PROPERTIES = [
  'Id',
  'LoadState',
  'ActiveState',
  'SubState',
  'UnitFileState',
  'NRestarts',
  'Result',
  'RemainAfterExit',
  'Environment',
  'ExecStart',
] as const
/** A pattern finds only units in use. Baton's are named, so that they are found in any case. */
const ASKED_UNITS = [
  ...['baton-server', 'baton-journalnode', 'baton-zkfc'].map(name => `${name}.service`),
  ...['*namenode*', '*datanode*', '*journalnode*', '*zkfc*', 'zookeeper*'].map(
    name => `${name}.service`,
  ),
]
const LOG_DIRECTORY =
  /(?:(?:HADOOP|ZOO)_LOG_DIR|-D(?:hadoop|zookeeper)\.log\.dir)=((?<="\w+=)\/[^"]+|\/[^\s"']+)/g
const INSTALLATION =
  /[\s=](\/(?:[^\s"'=;]| (?![/-]))+)\/s?bin\/(?:hdfs|hadoop-daemon\.sh|zkServer\.sh)\b/g
/** After `baton adopt`, the old unit runs only this program, and passes commands on to the new one. */
const FORWARDER = '/bin/true'

type Properties = UnitProperties<(typeof PROPERTIES)[number]>

/** Lists the daemons' units on this host. Resolves with undefined if systemd is too slow. */
export type ReadUnits = () => Promise<readonly Properties[] | undefined>

/** Asking systemd starts a program, so all nameservices share one reader, which reuses its answer. */
export function unitsReader(
  { clock, exec }: Pick<Runtime, 'clock' | 'exec'>,
  environment: Environment,
): ReadUnits {
  const env = { PATH: environment['PATH'] ?? '/usr/bin:/bin', LC_ALL: 'C' }
  const show = showCommand(ASKED_UNITS, PROPERTIES, ['--all'])
  const cache = new AnswerCache(clock)
  const read: ReadUnits = async () => {
    const { stdout, timedOut } = await exec.run(show, { env, timeoutMs: ANSWER_WITHIN_MS })
    if (timedOut) return undefined
    return parseUnits(stdout, PROPERTIES)
      .filter(one => one.LoadState === 'loaded' && one.ExecStart?.at(-1)?.program !== FORWARDER)
      .sort((a, b) => rankUse(b) - rankUse(a))
  }
  return () => cache.reuse('units', '', read)
}

/** The returned function resolves with undefined if systemd does not answer in time. */
export function hostSetupReader(
  options: HostSetupOptions,
  members: Members,
): () => Promise<HostSetup | undefined> {
  const hosts = findLocalHosts(options, members)
  const { conf, readUnits } = options
  const { nameservice } = members
  const all = () => listHostsByNameservice(conf).flatMap(one => one.hosts)
  const own = options.hostCache.reuse('localNameNodes', '', () =>
    keepLocal(options, all()).then(local => new Set(local)),
  )
  return async () => {
    const local = await own
    const others = listOtherNameNodeHosts(conf, nameservice).filter(host => local.has(host))
    const count = others.length + Number('namenode' in (await hosts))
    const wanted = { conf, nameservice, isHostShared: count > 1 }
    return readHostSetup(readUnits, await hosts, wanted)
  }
}

/** The kubelet gives every container the address of the API server. The namespace is optional. */
export function findKubernetes(environment: Environment): NameserviceFacts['kubernetes'] {
  if (!environment['KUBERNETES_SERVICE_HOST']) return undefined
  return { namespace: environment['POD_NAMESPACE'] || undefined }
}

export async function isThisHost(options: HostSetupOptions, host: string): Promise<boolean> {
  const ips = await options.runtime.network.resolve(host).catch(() => []) // treated as remote
  return hasLocalAddress(ips, options.localAddresses)
}

async function keepLocal(options: HostSetupOptions, hosts: readonly string[]): Promise<string[]> {
  const isLocal = await Promise.all(hosts.map(host => isThisHost(options, host)))
  return hosts.filter((_, at) => isLocal[at])
}

/** If several daemons of one kind are local, the one beside this host's own NameNode counts. */
async function findLocalHosts(options: HostSetupOptions, members: Members): Promise<LocalHosts> {
  const { nameNodes, coordinationServers, journalNodes = [] } = members
  const ownId = options.conf.getTrimmed('dfs.ha.namenode.id')
  const ownHost = nameNodes.find(({ id }) => id === ownId)?.host
  const find = async (list: readonly { readonly address: string }[]) => {
    const hosts = list.map(({ address }) => hostOf(address))
    const local = await keepLocal(options, hosts)
    return local.length === 1 ? local[0] : local.find(host => host === ownHost)
  }
  const [namenode, server, journalnode] = await Promise.all(
    [nameNodes, coordinationServers, journalNodes].map(find),
  )
  return {
    ...(namenode && { namenode, zkfc: namenode }),
    ...(server && { server }),
    ...(journalnode && { journalnode }),
  }
}

export async function readHostSetup(
  readUnits: ReadUnits,
  hosts: LocalHosts,
  wanted?: Wanted,
): Promise<HostSetup | undefined> {
  const loaded = await readUnits()
  if (loaded === undefined) return undefined
  const isShared = wanted !== undefined && hasSeveralNameNodes(loaded, hosts, wanted)
  const unitsOf = (daemon: UnitKind): readonly Properties[] => {
    const all = ofKind(loaded, daemon)
    if (wanted === undefined || (daemon !== 'namenode' && daemon !== 'zkfc')) return all
    return all.filter(one => {
      const text = textOf(one)
      const nameservice = nameserviceOfUnit(text, wanted.conf)
      if (nameservice === undefined) return !isShared
      // The only NameNode of this host shows how other hosts name their units.
      const isModel = !isShared && !('namenode' in hosts) && !text.name.endsWith(nameservice)
      return nameservice === wanted.nameservice || isModel
    })
  }
  const isUsed = (daemon: UnitKind): boolean => ofKind(loaded, daemon).some(one => rankUse(one) > 0)
  const units: Partial<Record<UnitKind, Unit>> = {}
  for (const daemon of Object.keys(UNIT_NAMES) as UnitKind[]) {
    const [found] = unitsOf(daemon)
    if (found === undefined) continue
    const { RemainAfterExit, UnitFileState, Result, NRestarts } = found
    const state = stateOf(found)
    const { name } = textOf(found)
    units[daemon] = {
      name,
      host: hosts[daemon],
      state,
      failure: Result === 'success' ? undefined : Result,
      restartCount: NRestarts,
      staysActive: RemainAfterExit === 'yes',
      isUnused:
        name.startsWith('baton-') &&
        state === 'stopped' &&
        !isUsed(daemon) &&
        (UnitFileState === 'disabled' || (daemon === 'server' && isUsed('zkfc'))),
      logDirectories: findLogDirectories(found),
    }
  }
  const hasNone = loaded.every(({ Id = '' }) => UNIT_NAMES.datanode.test(Id))
  const isWithoutSystemd = hasNone && Object.keys(hosts).length > 0
  return { units, isWithoutSystemd, ...(isShared && { hasSeveralNameNodes: true }) }
}

function ofKind(units: readonly Properties[], daemon: UnitKind): readonly Properties[] {
  return units.filter(({ Id = '' }) => UNIT_NAMES[daemon].test(Id))
}

function textOf({ Id = '', Environment = '', ExecStart = [] }: Properties): UnitText {
  const line = ExecStart.at(-1)?.line ?? ''
  return { name: Id.replace(/\.service$/, ''), line, environment: Environment }
}

/** The units also show a NameNode that the caller's site files do not name. */
function hasSeveralNameNodes(
  loaded: readonly Properties[],
  hosts: LocalHosts,
  { conf, nameservice, isHostShared }: Wanted,
): boolean {
  const used = ofKind(loaded, 'namenode')
    .filter(one => rankUse(one) > 0)
    .map(textOf)
  const isOther = (one: UnitText) => (nameserviceOfUnit(one, conf) ?? nameservice) !== nameservice
  const directories = new Set(used.flatMap(one => directoryOfUnit(one) ?? []))
  return isHostShared || directories.size > 1 || ('namenode' in hosts && used.some(isOther))
}

/** If a daemon has both Baton's unit and Java's, the one that runs or is enabled counts. */
function rankUse({ ActiveState, UnitFileState }: Properties): number {
  const isRunning = ActiveState !== 'inactive' && ActiveState !== 'failed'
  return Number(isRunning) * 2 + Number(UnitFileState === 'enabled')
}

function stateOf({ ActiveState, SubState = '', NRestarts = 0 }: Properties): Unit['state'] {
  if (ActiveState === 'failed') return 'failed'
  if (SubState.startsWith('auto-restart')) return 'restarting'
  if (SubState === 'exited' || (ActiveState !== 'active' && ActiveState !== 'activating')) {
    return 'stopped'
  }
  return NRestarts === 0 ? 'starting' : 'restarting'
}

/** Hadoop and ZooKeeper log into `logs` beside their `bin`, unless a variable names another place. */
function findLogDirectories({ Environment = '', ExecStart = [] }: Properties): readonly string[] {
  const { program = '', line = '' } = ExecStart.at(-1) ?? {}
  const text = [Environment, program, line].join('\n')
  const found = (pattern: RegExp): readonly string[] =>
    [...text.matchAll(pattern)].map(([, path = '']) => path)
  const homes = found(INSTALLATION).filter(home => !['/usr', '/usr/local'].includes(home))
  return [...new Set([...found(LOG_DIRECTORY), ...homes.map(home => `${home}/logs`)])]
}
