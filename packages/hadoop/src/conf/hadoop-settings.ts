/**
 * The Hadoop keys that Baton reads, grouped by the component that reads them. Each key has the same
 * meaning as in Hadoop. It also has Hadoop's default, unless its definition below gives another.
 */
import { assert, parseAddress, type Address } from '@baton/runtime'
import { bytes, lenientFlag, ms, noted, row, text, whole } from '@baton/runtime/settings'
import type { Setting, Settings, ValueType } from '@baton/runtime/settings'
import { hadoopDefault } from './defaults.ts'
import { CORE, HDFS } from './gen/hadoop-tables.ts'
import { localPath } from './local-path.ts'
import { parseDurationMs } from './value-parsers.ts'

function hadoop<T>(key: string, type: ValueType<T>): Setting<T> {
  const usual = hadoopDefault(key)
  assert(usual !== undefined, `the Hadoop setting ${key} must have a default value`)
  return row(key, type, usual)
}

/** A local file or directory, written as a path or as a `file:` URI. */
export const path: ValueType<string> = { unit: 'directory', read: localPath }

/** Hadoop before 3.5 does not read this key for a JournalNode, so a wrong value must not stop one. */
const frameOption: ValueType<string> = {
  unit: 'text',
  read: text => (['DENY', 'ALLOW-FROM'].includes(text) ? text : 'SAMEORIGIN'),
}

/** A positive duration such as `60s`. A number without a unit is in milliseconds. */
const duration: ValueType<number> = {
  unit: 'ms',
  read(text) {
    const value = parseDurationMs(text)
    if (value > 0) return value
    throw new RangeError('expected a positive number')
  },
}

/** A duration such as `500ms`. A number without a unit is in seconds. */
const seconds: ValueType<number> = {
  unit: 's',
  read: text => parseDurationMs(/\d$/.test(text) ? `${text}s` : text),
}

/**
 * The type of a setting that limits a transfer rate, in bytes per second. The value is parsed like
 * Java's `getLongBytes` (`100m` is 100 MiB). A value of 0 or less means no limit.
 */
const byteRate: ValueType<number | undefined> = {
  unit: 'bytes a second',
  read(text) {
    const [, digits, unit = ''] = /^(-?\d+)([kmgtpe]?)$/i.exec(text) ?? []
    const value = Number(digits) * 1024 ** ' kmgtpe'.indexOf(unit.toLowerCase() || ' ')
    if (Number.isSafeInteger(value)) return value > 0 ? value : undefined
    throw new RangeError('expected bytes per second, such as 52428800 or 50m')
  },
}

const permissions: ValueType<number> = {
  unit: 'octal',
  read(text) {
    if (/^[0-7]{3,4}$/.test(text)) return Number.parseInt(text, 8)
    throw new RangeError('expected permission bits in octal, such as 700 or 750')
  },
}

const MIB = 1024 * 1024
const largeBytes = whole(1, Number.MAX_SAFE_INTEGER, 'bytes')
/** The type of a size setting. The operator writes the size in MiB, and the code receives bytes. */
const mib: ValueType<number> = { unit: 'MiB', read: value => whole(1).read(value) * MIB }

function address(defaultPort: number): ValueType<Address> {
  return { unit: 'host:port', read: text => parseAddress(text, defaultPort) }
}

/** The size limits for RPC requests and responses. */
export const FRAME_KEYS = {
  requestBytesMax: hadoop('ipc.maximum.data.length', bytes(1)),
  responseBytesMax: hadoop('ipc.maximum.response.length', bytes(1)),
}

export const CONTROLLER_KEYS = {
  sessionTimeoutMs: hadoop('ha.zookeeper.session-timeout.ms', ms(1)),
  checkIntervalMs: hadoop('ha.health-monitor.check-interval.ms', ms(1)),
  connectRetryIntervalMs: hadoop('ha.health-monitor.connect-retry-interval.ms', ms(1)),
  sleepAfterDisconnectMs: hadoop('ha.health-monitor.sleep-after-disconnect.ms', ms(1)),
  /** How long to wait for the NameNode's response to each of the two health check calls. */
  healthTimeoutMs: noted(
    hadoop('ha.health-monitor.rpc-timeout.ms', ms(1)),
    'A hung NameNode is replaced sooner, and a busy one [later](failover.md#when-the-active-namenode-fails)',
  ),
  connectTimeoutMs: hadoop('ipc.client.connect.timeout', ms(1)),
  newActiveTimeoutMs: noted(
    hadoop('ha.failover-controller.new-active.rpc-timeout.ms', ms(1)),
    'If unset, it counts from the last progress. If set, it limits the whole activation',
  ),
  gracefulFenceTimeoutMs: noted(
    hadoop('ha.failover-controller.graceful-fence.rpc-timeout.ms', ms(1)),
    '`baton switchover` waits longer',
  ),
  threadDumpTimeoutMs: noted(hadoop('dfs.ha.zkfc.nn.http.timeout.ms', ms()), '0: no thread dump'),
}

/** The keys that decide when a NameNode counts a DataNode as stale. */
export const DATANODE_KEYS = {
  staleIntervalMs: noted(
    hadoop('dfs.namenode.stale.datanode.interval', whole(1, Number.MAX_SAFE_INTEGER, 'ms')),
    'After this time and three missed heartbeats, a DataNode no longer counts as reaching a NameNode',
  ),
  heartbeatIntervalMs: hadoop('dfs.heartbeat.interval', seconds),
}

export const OBSERVER_KEYS = {
  startsAsObserver: hadoop('dfs.namenode.observer.enabled', lenientFlag),
}

/** The keys that only the reference NameNode reads. */
export const STAND_IN_KEYS = {
  dataNodesMin: hadoop('dfs.namenode.safemode.min.datanodes', whole()),
  tailPeriodMs: noted(
    hadoop('dfs.ha.tail-edits.period', seconds),
    'If unset, `baton reference-namenode` reads new edits every 500 ms',
  ),
}

export const COMMON_KEYS = {
  checkpointPeriodMs: noted(
    hadoop('dfs.namenode.checkpoint.period', seconds),
    'A checkpoint is overdue after three periods',
  ),
  isEditLogAsync: noted(
    hadoop('dfs.namenode.edits.asynclogging', lenientFlag),
    'With `false`, a slow sync counts as a stall only once it occupies all handlers',
  ),
  /**
   * The controller's RPC port. The key can end in `.<nameservice>` or `.<nameservice>.<namenode>`.
   */
  zkfcPort: hadoop('dfs.ha.zkfc.port', whole(0, 65_535)),
  /** True if automatic failover is enabled. The key can have the suffix `.<nameservice>`. */
  isAutomatic: hadoop('dfs.ha.automatic-failover.enabled', lenientFlag),
  /** If true, each host name in a list of JournalNodes is expanded to all hosts it resolves to. */
  resolvesJournalNodes: noted(
    hadoop('dfs.namenode.edits.qjournals.resolution-enabled', lenientFlag),
    "A name that does not resolve at the controller's start prevents the lease until a restart. A" +
      ' JournalNode whose address has changed behind that name does not count as healthy for a roll',
  ),
  /** How often JournalNodes sync with each other. The value matters only if syncing is enabled. */
  syncIntervalMs: hadoop('dfs.journalnode.sync.interval', whole(1, Number.MAX_SAFE_INTEGER, 'ms')),
  needsClientCertificate: hadoop('dfs.client.https.need-auth', lenientFlag),
  /** If true, a client with Kerberos lets the kernel choose the source address of its connections. */
  bindsWildcard: hadoop('ipc.client.bind.wildcard.addr', lenientFlag),
  takesClearPasswords: hadoop('hadoop.security.credential.clear-text-fallback', lenientFlag),
}

/** The type of a setting in whole seconds, of which the code receives milliseconds. */
function wholeSeconds(min: number): ValueType<number> {
  const { read } = whole(min, Number.MAX_SAFE_INTEGER)
  return { unit: 's', read: value => read(value) * 1000 }
}

/** The keys for looking up the groups of a user. */
export const GROUP_KEYS = {
  cacheMs: noted(
    hadoop('hadoop.security.groups.cache.secs', wholeSeconds(1)),
    'While the user directory fails or is slow, an answer is used for ten times as long',
  ),
  negativeCacheMs: hadoop(
    'hadoop.security.groups.negative-cache.secs',
    wholeSeconds(Number.MIN_SAFE_INTEGER),
  ),
  reloadsInBackground: noted(
    hadoop('hadoop.security.groups.cache.background.reload', lenientFlag),
    'With `false`, a caller with a previous answer waits for at most 1 s',
  ),
  warnAfterMs: hadoop(
    'hadoop.security.groups.cache.warn.after.ms',
    whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER, 'ms'),
  ),
  timeoutMs: noted(
    hadoop('hadoop.security.groups.shell.command.timeout', { unit: 'ms', read: parseDurationMs }),
    'Only for the shell mapping. 0: 60 s',
  ),
  overrides: hadoop('hadoop.user.group.static.mapping.overrides', text),
}

/** The keys that `haadmin` reads. As in Hadoop, its timeouts can be 0, which means no limit. */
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
  connectTimeoutMs: noted(
    hadoop('dfs.ha.fencing.ssh.connect-timeout', ms(1)),
    'It is rounded up to seconds',
  ),
  keyFiles: row('dfs.ha.fencing.ssh.private-key-files', text),
}

/**
 * How long the edit log writer waits for a majority of JournalNodes to answer each kind of call.
 */
export const QJOURNAL_MAJORITY_KEYS = {
  startSegmentMs: hadoop('dfs.qjournal.start-segment.timeout.ms', duration),
  prepareRecoveryMs: hadoop('dfs.qjournal.prepare-recovery.timeout.ms', duration),
  acceptRecoveryMs: hadoop('dfs.qjournal.accept-recovery.timeout.ms', duration),
  finalizeSegmentMs: hadoop('dfs.qjournal.finalize-segment.timeout.ms', duration),
  selectInputStreamsMs: hadoop('dfs.qjournal.select-input-streams.timeout.ms', duration),
  getJournalStateMs: noted(
    hadoop('dfs.qjournal.get-journal-state.timeout.ms', duration),
    'It also limits a takeover by the lease',
  ),
  newEpochMs: noted(
    hadoop('dfs.qjournal.new-epoch.timeout.ms', duration),
    'It also limits a takeover by the lease',
  ),
  writeTxnsMs: noted(
    hadoop('dfs.qjournal.write-txns.timeout.ms', duration),
    'It also limits a freeze during a write',
  ),
}

export const QJOURNAL_TIMEOUT_KEYS = {
  ...QJOURNAL_MAJORITY_KEYS,
  /** The download of a segment fails if the JournalNode sends no data for this long. */
  httpReadMs: hadoop('dfs.qjournal.http.read.timeout.ms', duration),
  /** The timeout for `format` and for other calls that have no key of their own. */
  operationsMs: hadoop('dfs.qjm.operations.timeout', duration),
}

export const QJOURNAL_KEYS = {
  queuedEditsBytesMax: hadoop('dfs.qjournal.queued-edits.limit.mb', mib),
  opBytesMax: hadoop('dfs.namenode.max.op.size', bytes(1)),
  isTailed: hadoop('dfs.ha.tail-edits.in-progress', lenientFlag),
}

export const JOURNALNODE_KEYS = {
  superuserGroup: noted(
    hadoop('dfs.permissions.superusergroup', text),
    'With Kerberos, its members may call a JournalNode',
  ),
  limitsFrames: hadoop('dfs.xframe.enabled', lenientFlag),
  frameOption: hadoop('dfs.xframe.value', frameOption),
  rpc: hadoop('dfs.journalnode.rpc-address', address(8485)),
  rpcBindHost: row('dfs.journalnode.rpc-bind-host', text),
  http: hadoop('dfs.journalnode.http-address', address(8480)),
  httpBindHost: row('dfs.journalnode.http-bind-host', text),
  https: hadoop('dfs.journalnode.https-address', address(8481)),
  httpsBindHost: row('dfs.journalnode.https-bind-host', text),
  editsDirectory: noted(
    hadoop('dfs.journalnode.edits.dir', path),
    'Set it. While it is unset, the JournalNode opens an existing journal, but creates no new one',
  ),
  /** The permissions with which new journal directories are created (HDFS-2470). */
  directoryMode: noted(
    hadoop('dfs.journalnode.edits.dir.perm', permissions),
    'It applies only to new directories and, less the umask, to new files',
  ),
  /**
   * The size of the JournalNode's cache of recent edits. Java's default is half of its heap,
   * several hundred MB. Baton's default is smaller. A standby NameNode that tails in-progress edits
   * polls several times a second, so it asks only for recent edits, and a cache that holds about a
   * minute of edits is enough.
   */
  cacheBytes: noted(
    row('dfs.journalnode.edit-cache-size.bytes', largeBytes, 32 * MIB),
    "Hadoop's default is half of the heap",
  ),
  isSynced: hadoop('dfs.journalnode.enable.sync', lenientFlag),
  /**
   * If true, an unformatted JournalNode formats itself with the storage information of the other
   * JournalNodes. Baton's default is true, and Java's is false (HDFS-16690).
   */
  isRestored: noted(
    row('dfs.journalnode.enable.sync.format', lenientFlag, true),
    "Hadoop's default is `false`. Restoring a lost disk also needs `dfs.journalnode.enable.sync`",
  ),
  /**
   * The rate limit for each `/getJournal` response. Java's default is 50 MiB/s; Baton's is no
   * limit.
   */
  sentBytesPerSecMax: noted(
    row('dfs.image.transfer.bandwidthPerSec', byteRate),
    "Unset: no limit. Hadoop's default is 50 MiB/s",
  ),
  /** The rate limit for each segment that a JournalNode downloads from a peer to fill a gap. */
  syncedBytesPerSecMax: noted(
    hadoop('dfs.edit.log.transfer.bandwidthPerSec', byteRate),
    'With 0, a JournalNode copies missed edits at the full speed of the network',
  ),
  idleTimeoutMs: hadoop('hadoop.http.idle_timeout.ms', ms(1)),
}

/**
 * Hadoop keys that have no typed setting, because the code reads them by name, as in
 * `conf.get(key)`. The code may append a nameservice and NameNode suffix to the name. Each of these
 * keys has the same default as in Hadoop.
 */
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

/**
 * Hadoop keys that the code reads by name, as in `conf.get(key)`, and that have no default value in
 * Baton.
 */
const WITHOUT_DEFAULT = [
  'dfs.cluster.administrators',
  'ha.zookeeper.auth',
  'hadoop.zk.ssl.enabled',
].map(key => row(key, text))

const SECURITY = [
  'dfs.http.policy',
  'dfs.https.server.keystore.resource',
  'hadoop.security.authorization',
].map(key => hadoop(key, text))

const SECURITY_WITHOUT_DEFAULT = [
  'hadoop.security.credential.provider.path',
  'hadoop.security.credstore.java-keystore-provider.password-file',
  'hadoop.ssl.client.conf',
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
].map(key => row(key, text))

/**
 * All keys that other modules read by their string name, such as `conf.get('hadoop.tmp.dir')`,
 * instead of through a table of typed settings such as `COMMON_KEYS`.
 */
export const NAMED_SETTINGS: readonly Setting[] = [
  ...NAMED,
  ...WITHOUT_DEFAULT,
  ...SECURITY,
  ...SECURITY_WITHOUT_DEFAULT,
  noted(
    row('hadoop.security.sensitive-config-keys', text),
    'It names more keys that are neither shown nor passed to a fencing script',
  ),
  noted(row('hadoop.ssl.enabled.protocols', text), "Hadoop's default, `TLSv1.2`, also allows 1.3"),
  hadoop('hadoop.ssl.require.client.cert', text),
  row('dfs.namenode.rpc-address.auxiliary-ports', text),
]

const GROUPS: readonly Settings[] = [
  COMMON_KEYS,
  FRAME_KEYS,
  GROUP_KEYS,
  CONTROLLER_KEYS,
  DATANODE_KEYS,
  OBSERVER_KEYS,
  STAND_IN_KEYS,
  HAADMIN_KEYS,
  SSH_KEYS,
  QJOURNAL_TIMEOUT_KEYS,
  QJOURNAL_KEYS,
  JOURNALNODE_KEYS,
]

export const HADOOP_SETTINGS = [...GROUPS.flatMap(rows => Object.values(rows)), ...NAMED_SETTINGS]

/**
 * Selects from one of Hadoop's tables of defaults the entries that Baton uses. The core table and
 * the HDFS table are not merged, because they are loaded at different points: core-default,
 * core-site, hdfs-default, hdfs-site. As in Hadoop, a `dfs.*` default therefore overrides a value
 * in `core-site.xml`.
 */
const selectUsedDefaults = (
  table: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    HADOOP_SETTINGS.filter(
      one => Object.hasOwn(table, one.key) && one.default === table[one.key],
    ).map(({ key }) => [key, table[key] ?? '']),
  )

export const CORE_DEFAULTS = selectUsedDefaults(CORE)
export const HDFS_DEFAULTS = selectUsedDefaults(HDFS)
