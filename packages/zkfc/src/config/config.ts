import { parseConnectString, Perms } from '@baton/client'
import type { ACL, BeginSaslLogin, ZooKeeperOptions } from '@baton/client'
import {
  ConfigurationError,
  COMMON_KEYS,
  CONTROLLER_KEYS,
  FRAME_KEYS,
  getIndirect,
  getIndirectPassword,
  getNameServiceIds,
  httpPolicy,
  openWebClientTls,
  ProblemCollector,
  QJOURNAL_MAJORITY_KEYS,
  readSearchDomains,
  zkfcBindAddress,
} from '@baton/hadoop'
import type { Configuration, IpcClientOptions, TlsRuntime } from '@baton/hadoop'
import { commaList, formatAddress, parseAddress } from '@baton/runtime'
import type { Address, TlsSource } from '@baton/runtime'
import type { ValuesOf } from '@baton/runtime/settings'
import { HTTP_ADDRESS, STATE_DIRECTORY, ZKFC_KEYS } from '../core/zkfc-keys.ts'
import { readJaasLogin } from './zookeeper-jaas.ts'
import { openZooKeeperTls } from './zookeeper-tls.ts'

/** The configuration keys whose values are used as parsed, without further processing. */
const KEYS = {
  ...CONTROLLER_KEYS,
  ...ZKFC_KEYS,
  checkpointPeriodMs: COMMON_KEYS.checkpointPeriodMs,
  // The controller raises the writer epoch on the JournalNodes with the same calls as a NameNode,
  // so it uses the NameNode's timeouts for those calls.
  getJournalStateMs: QJOURNAL_MAJORITY_KEYS.getJournalStateMs,
  newEpochMs: QJOURNAL_MAJORITY_KEYS.newEpochMs,
  // A NameNode that was frozen in the middle of a write must not outlive this timeout of its own.
  writeTxnsMs: QJOURNAL_MAJORITY_KEYS.writeTxnsMs,
}

/**
 * The controller's configuration. It is read and checked once at startup, and all problems are
 * reported together. It comes from this NameNode's view of the configuration (`promoteKeys`).
 */
export interface ZkfcConfig extends Readonly<ValuesOf<typeof KEYS>> {
  readonly quorum: string
  /** `/hadoop-ha/<nameservice>`. */
  readonly parentPath: string
  readonly acl: readonly ACL[]
  readonly auth: readonly { readonly scheme: string; readonly auth: Uint8Array }[]
  /** TLS for the connection to ZooKeeper, or undefined for a plain connection. */
  readonly tls: TlsSource | undefined
  /** TLS for the NameNode's web port, if that port serves only HTTPS. */
  readonly webTls: TlsSource | undefined
  /** The SASL login to ZooKeeper. Absent if the session does not use SASL. */
  readonly sasl?: BeginSaslLogin
  /** The domains with which the NameNode completes host names, unless its resolver does that. */
  readonly searchDomains: readonly string[] | undefined
  /** The size limits for RPC requests and responses. */
  readonly frameLimits: Pick<IpcClientOptions, 'requestBytesMax' | 'responseBytesMax'>
  /** True if the operator has set `newActiveTimeoutMs` in a file or on the command line. */
  readonly isNewActiveTimeoutSet: boolean
  readonly isHungLimitSet: boolean
  readonly sharedEdits: string
  readonly stateDirectory: string
  readonly administrators: string
  /** The address that serves metrics and health, or undefined if they are not served. */
  readonly httpAddress: Address | undefined
}

/** The settings that say which ZooKeeper ensemble to connect to, and how to log in. */
export type ZooKeeperAccess = Pick<ZkfcConfig, 'quorum' | 'auth' | 'tls' | 'sasl'>

export function zooKeeperAccess({
  quorum,
  auth,
  tls,
  sasl,
}: ZooKeeperAccess): Pick<ZooKeeperOptions, 'connectString' | 'auth' | 'tls' | 'sasl'> {
  return { connectString: quorum, auth, tls, ...(sasl && { sasl }) }
}

export async function readZkfcConfig(
  conf: Configuration,
  nameserviceId: string,
  runtime: TlsRuntime,
): Promise<ZkfcConfig> {
  const { disk } = runtime
  const problems = new ProblemCollector()
  const acl = await problems.readLater(async () => {
    return parseAcl(conf, (await getIndirect(conf, 'ha.zookeeper.acl', disk)) ?? '')
  }, [])
  const auth = await problems.readLater(async () => {
    return parseAuth((await getIndirectPassword(conf, 'ha.zookeeper.auth', disk)) ?? '')
  }, [])
  const tls = await problems.readLater(() => openZooKeeperTls(conf, runtime), undefined)
  const webTls = await problems.readLater(async () => {
    return httpPolicy(conf).http ? undefined : openWebClientTls(conf, runtime)
  }, undefined)
  const sasl = await problems.readLater(() => readJaasLogin(conf, disk), undefined)
  const settings = readZkfcSettings(conf, nameserviceId, problems)
  problems.throwIfAny()
  const searchDomains = await readSearchDomains(conf, disk)
  return { ...settings, acl, auth, tls, webTls, searchDomains, ...(sasl && { sasl }) }
}

/** Reads the part of the configuration that needs no further file. Mistakes go to `problems`. */
export function readZkfcSettings(
  conf: Configuration,
  nameserviceId: string,
  problems: ProblemCollector,
): Omit<ZkfcConfig, 'acl' | 'auth' | 'tls' | 'webTls' | 'sasl' | 'searchDomains'> {
  const values = conf.readAll(KEYS, problems)
  return {
    ...values,
    quorum: problems.read(() => requiredQuorum(conf), ''),
    parentPath: problems.read(() => parentPath(conf, nameserviceId), '/'),
    frameLimits: conf.readAll(FRAME_KEYS, problems),
    // A NameNode whose process is proven to have exited normally needs no fencing. If the operator
    // wants it fenced anyway, a time limit of 0 turns that proof off.
    processEvidenceMs: values.fencesDeadProcess ? 0 : values.processEvidenceMs,
    isNewActiveTimeoutSet: conf.sourceOf(KEYS.newActiveTimeoutMs.key) !== 'default',
    isHungLimitSet: conf.getTrimmed(KEYS.hungLimitMs.key) !== undefined,
    sharedEdits: conf.getTrimmed('dfs.namenode.shared.edits.dir') ?? '',
    stateDirectory: problems.read(() => readStateDirectory(conf), ''),
    administrators: conf.get('dfs.cluster.administrators') ?? ' ',
    httpAddress: problems.read(() => httpAddress(conf, nameserviceId), undefined),
  }
}

/** The state directory that the shipped systemd unit passes to the controller. */
const UNIT_STATE_DIRECTORY = '/var/lib/baton-zkfc'

/**
 * In a federation, the copy of that unit for a nameservice adds its name: see
 * deploy/manual/federation.md.
 */
function unitDirectories(conf: Configuration): readonly string[] {
  const all = getNameServiceIds(conf)
  const ofCopies = all.length > 1 ? all.map(name => `${UNIT_STATE_DIRECTORY}-${name}`) : []
  return [UNIT_STATE_DIRECTORY, ...ofCopies]
}

/** Lists the directories in which a controller with this configuration may keep its state. */
export function stateDirectories(conf: Configuration): readonly string[] {
  const ofAll = conf.getPath(STATE_DIRECTORY.key)
  const others =
    ofAll === undefined ? [...unitDirectories(conf), `${temporaryDirectory(conf)}/baton`] : [ofAll]
  // The key for the state directory may also be set with a suffix that names one nameservice or one
  // NameNode. Collect those values too.
  const own = conf.keysWithPrefix(`${STATE_DIRECTORY.key}.`).flatMap(key => conf.getPath(key) ?? [])
  return [...new Set([...own, ...others])]
}

function requiredQuorum(conf: Configuration): string {
  const key = 'ha.zookeeper.quorum'
  const value = conf.getTrimmed(key) ?? ''
  if (value !== '') {
    conf.attempt(key, () => parseConnectString(value))
    return value
  }
  const text = "Missing required configuration 'ha.zookeeper.quorum' for ZooKeeper quorum"
  const why = 'is not set: name the coordination servers, as in zk1:2181,zk2:2181,zk3:2181'
  throw new ConfigurationError([{ text, key, why }])
}

function parentPath(conf: Configuration, nameserviceId: string): string {
  const parent = conf.getTrimmed('ha.zookeeper.parent-znode') ?? '/hadoop-ha'
  if (!parent.startsWith('/')) {
    throw conf.problem('ha.zookeeper.parent-znode', 'expected a path that begins with /')
  }
  return parent.endsWith('/') ? `${parent}${nameserviceId}` : `${parent}/${nameserviceId}`
}

/**
 * Reads the address for metrics and health. If only a port is configured, the host is taken from
 * the controller's RPC address.
 */
function httpAddress(conf: Configuration, nameserviceId: string): Address | undefined {
  const value = conf.getTrimmed(HTTP_ADDRESS.key) ?? ''
  if (value === '') return undefined
  const port = /^:?(\d+)$/.exec(value)?.[1]
  const namenodeId = conf.getTrimmed('dfs.ha.namenode.id') ?? ''
  try {
    if (port === undefined) return parseAddress(value)
    const { host } = zkfcBindAddress(conf, nameserviceId, namenodeId)
    return parseAddress(formatAddress({ host, port: Number(port) }))
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw conf.problem(HTTP_ADDRESS.key, `${error.message}: expected host:port, or a port`)
  }
}

/**
 * Reads `hadoop.tmp.dir`. Hadoop's controller ignores this key, so an invalid value must not keep
 * Baton's controller from starting.
 */
function temporaryDirectory(conf: Configuration): string {
  try {
    return conf.getPath('hadoop.tmp.dir') ?? '/tmp'
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    const instead = `so the state is kept in /tmp/baton; ${STATE_DIRECTORY.key} selects another directory`
    conf.warn('hadoop.tmp.dir', `is not a local directory, ${instead}`)
    return '/tmp'
  }
}

export function readStateDirectory(conf: Configuration): string {
  return conf.getPath(STATE_DIRECTORY.key) ?? `${temporaryDirectory(conf)}/baton`
}

const PERMISSIONS: Readonly<Record<string, number>> = {
  r: Perms.read,
  w: Perms.write,
  c: Perms.create,
  d: Perms.delete,
  a: Perms.admin,
}

/** Parses `scheme:id:perms, ...`. An id may contain colons. Empty text means CREATOR_ALL_ACL. */
function parseAcl(conf: Configuration, text: string): readonly ACL[] {
  const entries = commaList(text)
  if (entries.length === 0) return [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
  return entries.map(entry => {
    const match = /^([^:]+):(.*):([rwcda]+)$/.exec(entry)
    const [, scheme, id, letters] = match ?? []
    if (scheme === undefined || id === undefined || letters === undefined) {
      const problem = `ACL '${entry}' not of expected form scheme:id:perm`
      throw conf.problem('ha.zookeeper.acl', problem)
    }
    const perms = [...letters].reduce((sum, letter) => sum | (PERMISSIONS[letter] ?? 0), 0)
    return { perms, id: { scheme, id } }
  })
}

/** Parses `ha.zookeeper.auth`. The value is secret, so an error gives only an entry's position. */
function parseAuth(text: string): ZkfcConfig['auth'] {
  return commaList(text).map((entry, at) => {
    const colon = entry.indexOf(':')
    if (colon <= 0) {
      const problem = `entry ${at + 1} of ha.zookeeper.auth is not of the form scheme:auth`
      throw new ConfigurationError([problem])
    }
    const auth = new TextEncoder().encode(entry.slice(colon + 1))
    return { scheme: entry.slice(0, colon), auth }
  })
}
