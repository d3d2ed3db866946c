/**
 * Hadoop's keys that Baton reads, one row each, by who reads them. They mean what they mean there, and
 * have Hadoop's default where a row names no other.
 */
import { assert, parseAddress, type Address } from '@baton/runtime'
import { bytes, lenientFlag, ms, row, text, whole } from '@baton/runtime/settings'
import type { Setting, Settings, ValueType } from '@baton/runtime/settings'
import { hadoopDefault } from './defaults.ts'
import { CORE, HDFS } from './gen/hadoop-tables.ts'
import { localPath } from './local-path.ts'
import { parseDurationMs } from './value-parsers.ts'

function hadoop<T>(key: string, type: ValueType<T>, since = '0.1'): Setting<T> {
  const usual = hadoopDefault(key)
  assert(usual !== undefined, `Hadoop has a default of ${key}`)
  return row(key, type, usual, { since })
}

/** A file or directory of this machine, given as a path or as a `file:` URI. */
export const path: ValueType<string> = { unit: 'directory', read: localPath }

/** `60s`; a number alone counts ms. */
const duration: ValueType<number> = {
  unit: 'ms',
  read(text) {
    const value = parseDurationMs(text)
    if (value > 0) return value
    throw new RangeError('expected a positive number')
  },
}

/** As Java `getLongBytes`: `100m` is 100 MiB. 0 and less: no limit. */
const byteRate: ValueType<number | undefined> = {
  unit: 'bytes a second',
  read(text) {
    const [, digits, unit = ''] = /^(-?\d+)([kmgtpe]?)$/i.exec(text) ?? []
    const value = Number(digits) * 1024 ** ' kmgtpe'.indexOf(unit.toLowerCase() || ' ')
    if (Number.isSafeInteger(value)) return value > 0 ? value : undefined
    throw new RangeError('expected bytes a second, as 52428800 or 50m')
  },
}

const permissions: ValueType<number> = {
  unit: 'octal',
  read(text) {
    if (/^[0-7]{3,4}$/.test(text)) return Number.parseInt(text, 8)
    throw new RangeError('expected permission bits in octal, as 700 or 750')
  },
}

const MIB = 1024 * 1024
const largeBytes = whole(1, Number.MAX_SAFE_INTEGER, 'bytes')
/** The program counts in bytes. */
const mib: ValueType<number> = { unit: 'MiB', read: value => whole(1).read(value) * MIB }

function address(defaultPort: number): ValueType<Address> {
  return { unit: 'host:port', read: text => parseAddress(text, defaultPort) }
}

/** Of calls and their answers. */
export const FRAME_KEYS = {
  requestBytesMax: hadoop('ipc.maximum.data.length', bytes(1)),
  responseBytesMax: hadoop('ipc.maximum.response.length', bytes(1)),
}

export const CONTROLLER_KEYS = {
  sessionTimeoutMs: hadoop('ha.zookeeper.session-timeout.ms', ms(1)),
  checkIntervalMs: hadoop('ha.health-monitor.check-interval.ms', ms(1)),
  connectRetryIntervalMs: hadoop('ha.health-monitor.connect-retry-interval.ms', ms(1)),
  sleepAfterDisconnectMs: hadoop('ha.health-monitor.sleep-after-disconnect.ms', ms(1)),
  /** Longest silence of the NameNode, for each of the two health calls. */
  healthTimeoutMs: hadoop('ha.health-monitor.rpc-timeout.ms', ms(1)),
  connectTimeoutMs: hadoop('ipc.client.connect.timeout', ms(1)),
  newActiveTimeoutMs: hadoop('ha.failover-controller.new-active.rpc-timeout.ms', ms(1)),
  gracefulFenceTimeoutMs: hadoop('ha.failover-controller.graceful-fence.rpc-timeout.ms', ms(1)),
  threadDumpTimeoutMs: hadoop('dfs.ha.zkfc.nn.http.timeout.ms', ms()),
}

export const COMMON_KEYS = {
  /** May name a nameservice, and a NameNode. */
  zkfcPort: hadoop('dfs.ha.zkfc.port', whole(0, 65_535)),
  /** May name a nameservice. */
  isAutomatic: hadoop('dfs.ha.automatic-failover.enabled', lenientFlag),
  /** Each name in a list of JournalNodes stands for all hosts that it resolves to. */
  resolvesJournalNodes: hadoop(
    'dfs.namenode.edits.qjournals.resolution-enabled',
    lenientFlag,
    '0.2',
  ),
  /** Of JournalNodes, where they fetch from each other: any value will do elsewhere. */
  syncIntervalMs: hadoop('dfs.journalnode.sync.interval', whole(1, Number.MAX_SAFE_INTEGER, 'ms')),
  needsClientCertificate: hadoop('dfs.client.https.need-auth', lenientFlag, '0.2'),
  takesClearPasswords: hadoop('hadoop.security.credential.clear-text-fallback', lenientFlag, '0.2'),
}

/** Of `haadmin`, which a person may have wait without a limit: 0, as in Hadoop. */
export const HAADMIN_KEYS = {
  checkTimeoutMs: hadoop('ha.failover-controller.cli-check.rpc-timeout.ms', ms()),
  newActiveTimeoutMs: { ...CONTROLLER_KEYS.newActiveTimeoutMs, type: ms() },
  gracefulFenceTimeoutMs: { ...CONTROLLER_KEYS.gracefulFenceTimeoutMs, type: ms() },
  connectTimeoutMs: { ...CONTROLLER_KEYS.connectTimeoutMs, type: ms() },
  gracefulFenceRetries: hadoop('ha.failover-controller.graceful-fence.connection.retries', whole()),
  hasPings: hadoop('ipc.client.ping', lenientFlag),
  pingIntervalMs: hadoop('ipc.ping.interval', ms()),
}

export const SSH_KEYS = {
  connectTimeoutMs: hadoop('dfs.ha.fencing.ssh.connect-timeout', ms(1)),
  keyFiles: row('dfs.ha.fencing.ssh.private-key-files', text),
}

/** How long a call of the writer may take until a majority of JournalNodes has answered. */
export const QJOURNAL_MAJORITY_KEYS = {
  startSegmentMs: hadoop('dfs.qjournal.start-segment.timeout.ms', duration),
  prepareRecoveryMs: hadoop('dfs.qjournal.prepare-recovery.timeout.ms', duration),
  acceptRecoveryMs: hadoop('dfs.qjournal.accept-recovery.timeout.ms', duration),
  finalizeSegmentMs: hadoop('dfs.qjournal.finalize-segment.timeout.ms', duration),
  selectInputStreamsMs: hadoop('dfs.qjournal.select-input-streams.timeout.ms', duration),
  getJournalStateMs: hadoop('dfs.qjournal.get-journal-state.timeout.ms', duration),
  newEpochMs: hadoop('dfs.qjournal.new-epoch.timeout.ms', duration),
  writeTxnsMs: hadoop('dfs.qjournal.write-txns.timeout.ms', duration),
}

export const QJOURNAL_TIMEOUT_KEYS = {
  ...QJOURNAL_MAJORITY_KEYS,
  /** A source without any byte for so long has failed. */
  httpReadMs: hadoop('dfs.qjournal.http.read.timeout.ms', duration),
  /** Format, and calls without a key of their own. */
  operationsMs: hadoop('dfs.qjm.operations.timeout', duration),
}

export const QJOURNAL_KEYS = {
  queuedEditsBytesMax: hadoop('dfs.qjournal.queued-edits.limit.mb', mib),
  opBytesMax: hadoop('dfs.namenode.max.op.size', bytes(1)),
  isTailed: hadoop('dfs.ha.tail-edits.in-progress', lenientFlag),
}

export const JOURNALNODE_KEYS = {
  rpc: hadoop('dfs.journalnode.rpc-address', address(8485)),
  rpcBindHost: row('dfs.journalnode.rpc-bind-host', text),
  http: hadoop('dfs.journalnode.http-address', address(8480)),
  httpBindHost: row('dfs.journalnode.http-bind-host', text),
  https: hadoop('dfs.journalnode.https-address', address(8481), '0.2'),
  httpsBindHost: row('dfs.journalnode.https-bind-host', text, undefined, { since: '0.2' }),
  editsDirectory: hadoop('dfs.journalnode.edits.dir', path),
  /** Not a nameservice's directory, but the mode that new ones get (HDFS-2470). */
  directoryMode: hadoop('dfs.journalnode.edits.dir.perm', permissions, '0.2'),
  /**
   * Java's default is half of its heap, some hundred MB; a standby that tails in progress asks
   * several times a second, so that a minute's edits are plenty.
   */
  cacheBytes: row('dfs.journalnode.edit-cache-size.bytes', largeBytes, 32 * MIB),
  isSynced: hadoop('dfs.journalnode.enable.sync', lenientFlag),
  /** Java's does it where this is true, and its default is false (HDFS-16690). */
  isRestored: row('dfs.journalnode.enable.sync.format', lenientFlag, true, { since: '0.2' }),
  /** For each answer of `/getJournal`. Java's default is 50 MiB; ours sends as fast as it can. */
  sentBytesPerSecMax: row('dfs.image.transfer.bandwidthPerSec', byteRate),
  /** For each segment that the syncer fetches. */
  syncedBytesPerSecMax: hadoop('dfs.edit.log.transfer.bandwidthPerSec', byteRate),
  idleTimeoutMs: hadoop('hadoop.http.idle_timeout.ms', ms(1), '0.2'),
}

/** Read where they are needed, as they stand or with the names of a nameservice and a NameNode. */
const NAMED = [
  'dfs.ha.nn.not-become-active-in-safemode',
  'dfs.ha.zkfc.client.ssl.enabled',
  'dfs.namenode.http-address',
  'dfs.namenode.https-address',
  'ha.zookeeper.acl',
  'ha.zookeeper.parent-znode',
  'hadoop.rpc.protection',
  'hadoop.security.authentication',
  'hadoop.tmp.dir',
].map(key => hadoop(key, text))

/** The same, without what Hadoop has where nobody sets them. */
const WITHOUT_DEFAULT = [
  'dfs.cluster.administrators',
  'ha.zookeeper.auth',
  'hadoop.zk.ssl.enabled',
].map(key => row(key, text))

const SECURITY = [
  'dfs.http.policy',
  'dfs.https.server.keystore.resource',
  'hadoop.security.authorization',
].map(key => hadoop(key, text, '0.2'))

const SECURITY_WITHOUT_DEFAULT = [
  'hadoop.security.credential.provider.path',
  'hadoop.security.credstore.java-keystore-provider.password-file',
  'hadoop.security.sensitive-config-keys',
  'hadoop.ssl.client.conf',
  'hadoop.ssl.enabled.protocols',
  'hadoop.ssl.hostname.verifier',
  'hadoop.zk.ssl.keystore.location',
  'hadoop.zk.ssl.keystore.password',
  'hadoop.zk.ssl.truststore.location',
  'hadoop.zk.ssl.truststore.password',
  'ssl.client.keystore.keypassword',
  'ssl.client.keystore.location',
  'ssl.client.keystore.password',
  'ssl.client.truststore.location',
  'ssl.client.truststore.password',
  'ssl.server.exclude.cipher.list',
  'ssl.server.include.cipher.list',
  'ssl.server.keystore.keypassword',
  'ssl.server.keystore.location',
  'ssl.server.keystore.password',
  'ssl.server.truststore.location',
  'ssl.server.truststore.password',
].map(key => row(key, text, undefined, { since: '0.2' }))

/** No type names what reads them. */
export const NAMED_SETTINGS: readonly Setting[] = [
  ...NAMED,
  ...WITHOUT_DEFAULT,
  ...SECURITY,
  ...SECURITY_WITHOUT_DEFAULT,
]

const GROUPS: readonly Settings[] = [
  ...[
    COMMON_KEYS,
    FRAME_KEYS,
    CONTROLLER_KEYS,
    HAADMIN_KEYS,
    SSH_KEYS,
    QJOURNAL_TIMEOUT_KEYS,
    QJOURNAL_KEYS,
  ],
  JOURNALNODE_KEYS,
]

export const HADOOP_SETTINGS = [...GROUPS.flatMap(rows => Object.values(rows)), ...NAMED_SETTINGS]

/**
 * What a configuration begins with. They are two tables since the order of loading is core-default,
 * core-site, hdfs-default, hdfs-site: a `dfs.*` default beats what `core-site.xml` says.
 */
const thoseRead = (table: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    HADOOP_SETTINGS.filter(
      one => Object.hasOwn(table, one.key) && one.default === table[one.key],
    ).map(({ key }) => [key, table[key] ?? '']),
  )

export const CORE_DEFAULTS = thoseRead(CORE)
export const HDFS_DEFAULTS = thoseRead(HDFS)
