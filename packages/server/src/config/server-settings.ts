/**
 * The table of all keys that the server reads from zoo.cfg. ZooKeeper's other keys are in
 * `zookeeper-keys.ts`. A key without `fileOnly` may also be given as a JVM flag.
 */
import { bytes, each, flag, ms, noted, row, text, whole, word } from '@baton/runtime/settings'
import type { Setting, ValuesOf, ValueType } from '@baton/runtime/settings'
import {
  booleanProperty,
  bytesProperty,
  doubleProperty,
  exactFlag,
  hoursOrInterval,
  inBytes,
  intProperty,
  msProperty,
  orDefault,
  parsedInt,
  yesOrNo,
} from './java-values.ts'

const MIB = 1024 * 1024
const PORT = whole(0, 65_535)
const TICKS = { ...whole(1), unit: 'ticks' }

/**
 * The type of the setting `forceSync`. Baton always syncs its writes to disk, so `forceSync=no` has
 * no effect except a warning.
 */
const forceSync: ValueType<boolean> = {
  unit: 'yes, no',
  read: text => !/^(no|false)$/i.test(text),
}

/** Converts Java's name of a hash algorithm to OpenSSL's name. */
const digestAlgorithm: ValueType<string> = {
  unit: '',
  read(text) {
    const name = text.toLowerCase()
    if (name === 'sha') return 'sha1'
    if (/^(md5|sha-?(1|224|256|384|512)|sha3-(224|256|384|512))$/.test(name)) {
      return name.replace(/^sha-/, 'sha')
    }
    throw new RangeError('expected SHA1, SHA-256, SHA-512 or another SHA variant')
  },
}

/** The compression of snapshots. As in ZooKeeper, an unknown method such as `gzip` means none. */
const compression = orDefault<'none' | 'gz' | 'snappy'>({
  unit: 'none, gz, snappy',
  read: text => (text === '' ? 'none' : word('none', 'gz', 'snappy').read(text)),
})

/** A host timeout. A shorter one than a second would leave no time between two pings. */
const hostTimeout: ValueType<number> = {
  unit: 'ms, at least 1000, or 0',
  read(text) {
    const value = ms().read(text)
    if (value > 0 && value < 1000) throw new RangeError('expected at least 1000 ms, or 0 for none')
    return value
  },
}

export const SERVER_KEYS = {
  ...each(
    { fileOnly: true },
    {
      dataDir: row('dataDir', text),
      dataLogDir: row('dataLogDir', text),
      clientPort: noted(row('clientPort', PORT), '`;2181` at the end of `server.N` means the same'),
      clientPortAddress: noted(
        row('clientPortAddress', text),
        'If unset, [fewer addresses](install.md#addresses-of-a-coordination-server) are open than in ZooKeeper',
      ),
      tickTimeMs: row('tickTime', ms(1), 3000),
      minSessionTimeoutMs: row('minSessionTimeout', parsedInt(-1, 'ms'), -1),
      maxSessionTimeoutMs: row('maxSessionTimeout', parsedInt(-1, 'ms'), -1),
      /** The limit of connections per client IP address. 0 means no limit. */
      maxClientCnxns: row('maxClientCnxns', parsedInt(), 60),
      clientPortListenBacklog: noted(
        row('clientPortListenBacklog', parsedInt(-1), -1),
        'If unset, the backlog is `net.core.somaxconn` instead of 50',
      ),
      snapRetainCount: row('autopurge.snapRetainCount', parsedInt(), 3),
      /**
       * The interval between purges of old snapshots and txn logs. With 0, they are never purged.
       */
      purgeIntervalMs: row('autopurge.purgeInterval', hoursOrInterval, 0),
      reconfigEnabled: row('reconfigEnabled', flag, false),
    },
  ),
  ...each(
    { fileOnly: true },
    {
      /** The file with the `server.N` lines, if they are not in zoo.cfg. */
      dynamicConfigFile: row('dynamicConfigFile', text),
      metricsProvider: row('metricsProvider.className', text),
      /**
       * The host of the metrics port as written in zoo.cfg. The address that the server actually
       * uses is `ServerConfig.metricsAddress`.
       */
      metricsHost: noted(
        row('metricsProvider.httpHost', text),
        'If unset, [fewer addresses](install.md#addresses-of-a-coordination-server) are open than in ZooKeeper',
      ),
      metricsPort: row('metricsProvider.httpPort', PORT, 7000),
      /** Whether Prometheus also gets metrics of the process, such as memory and threads. */
      metricsOfProcess: row('metricsProvider.exportJvmInfo', booleanProperty, true),
    },
  ),
  /** Whether the server creates missing data directories. */
  dataDirAutocreate: row('datadir.autocreate', booleanProperty, true),
  /** Whether a server without data may begin an empty tree, even without the file `initialize`. */
  dbAutocreate: row('db.autocreate', booleanProperty, true),
  /** Whether the kernel probes idle connections of clients (SO_KEEPALIVE). */
  clientTcpKeepAlive: row('clientTcpKeepAlive', booleanProperty, false),
  /** The limit of connections from all clients together. 0 means no limit. */
  maxCnxns: row('maxCnxns', intProperty(), 0),
  /**
   * When this many requests are in progress, the server stops reading from each connection that is
   * still waiting for a reply.
   */
  globalOutstandingMax: row('globalOutstandingLimit', intProperty(1), 1000),
  /** The largest size of a request. The upper bound keeps a single buffer reasonably small. */
  frameBytesMax: noted(
    row('jute.maxbuffer', bytesProperty(1024, 256 * MIB), 0xfffff),
    'It works only as a JVM flag. Servers with different values can lose their leader',
  ),
  /** The limits of one multiRead, whose small request can ask for gigabytes. 0 means no limit. */
  multiReadOpsMax: row('multiRead.maxOps', intProperty(-1), 1000),
  multiReadBytesMax: row('multiRead.maxResponseBytes', bytesProperty(-1), 64 * MIB),
  snapCount: row('snapCount', intProperty(2), 100_000),
  snapSizeBytesMax: row('snapSizeLimitInKb', inBytes(intProperty(-1)), 4_194_304),
  preAllocBytes: row('preAllocSize', inBytes(orDefault(whole())), 65_536),
  /** The size at which the server starts a new txn log file. A negative value means no limit. */
  txnLogBytesMax: row('txnLogSizeLimitInKb', inBytes(intProperty(-1)), -1),
  fsyncWarningMs: row('fsync.warningthresholdms', msProperty(), 1000),
  sessionlessTimeoutMs: row('nio.sessionlessCnxnTimeout', msProperty(1), 10_000),
  containerCheckIntervalMs: row('znode.container.checkIntervalMs', msProperty(1), 60_000),
  containerDeletesPerMinuteMax: row('znode.container.maxPerMinute', intProperty(1), 10_000),
  /** The time after which a container znode that never had a child is deleted. 0 means never. */
  containerNeverUsedMs: row('znode.container.maxNeverUsedIntervalMs', msProperty(), 0),
  outputQueueBytesMax: row('baton.server.outputQueueBytesMax', bytes(MIB), 64 * MIB, {
    reason:
      'A client with more unread output is disconnected. All clients together get eight times' +
      ' this, then the largest are disconnected',
  }),
  fsync: noted(row('forceSync', forceSync, 'yes'), '`no` is ignored: every server syncs its log'),
  extendedTypesEnabled: row('extendedTypesEnabled', booleanProperty, false),
  skipAcl: row('skipACL', yesOrNo('no'), 'no'),
  snapshotCompression: row('snapshot.compression.method', compression, 'none'),
  trustEmptySnapshot: row('snapshot.trust.empty', booleanProperty, false),
  /** Whether snapshots contain a digest. ZooKeeper needs the same setting to read them. */
  treeDigestEnabled: noted(
    row('digest.enabled', booleanProperty, true),
    "Followers [compare their tree with the leader's](zookeeper.md#when-the-servers-data-differs)",
  ),
  auditEnabled: row('audit.enable', booleanProperty, false),
  auditLogFile: row('baton.server.auditLogFile', text, '', {
    unit: 'file',
    reason: "The audit log, in ZooKeeper's format. Unset: the server's own log",
  }),
  /** Whether writes that exceed a hard quota are refused. */
  enforceQuota: row('enforceQuota', booleanProperty, false),
  /** The credentials of the super user, as `user:base64(hash)`. */
  superDigest: row('DigestAuthenticationProvider.superDigest', text),
  fourLetterWords: row('4lw.commands.whitelist', text, 'srvr'),
  adminEnabled: row('admin.enableServer', exactFlag('false'), true),
  adminHost: noted(
    row('admin.serverAddress', text, '127.0.0.1'),
    "ZooKeeper's default is every interface",
  ),
  adminPort: row('admin.serverPort', orDefault(intProperty(0, 65_535)), 8080),
  /** The URL prefix of the AdminServer's commands. */
  adminUrl: row('admin.commandURL', text, '/commands'),
  adminIdleTimeoutMs: row('admin.idleTimeout', msProperty(), 30_000),
  /** The interval that limits how often `snapshot` and `restore` may run. */
  adminRateLimitMs: row('admin.rateLimiterIntervalInMS', orDefault(ms()), 300_000),
  adminSnapshotEnabled: row('admin.snapshot.enabled', booleanProperty, true),
  adminRestoreEnabled: row('admin.restore.enabled', booleanProperty, true),
  serverId: row('baton.server.serverId', whole(0, 254), 1, {
    reason: "The first byte of a single server's session ids",
  }),
}

/** The settings of the token bucket that limits the rate of new connections. */
export const CONNECTION_THROTTLE_KEYS = {
  throttleTokens: row('connection_throttle_tokens', intProperty(), 0),
  throttleFillMs: row('connection_throttle_fill_time', msProperty(1), 1),
  throttleFillCount: row('connection_throttle_fill_count', intProperty(), 1),
  throttleFreezeMs: row('connection_throttle_freeze_time', msProperty(-1), -1),
  throttleDropIncrease: row('connection_throttle_drop_increase', doubleProperty(), 0.02),
  throttleDropDecrease: row('connection_throttle_drop_decrease', doubleProperty(), 0.002),
  throttleDecreaseRatio: row('connection_throttle_decrease_ratio', doubleProperty(), 0),
  throttleWeighs: row('connection_throttle_weight_enabled', booleanProperty, false),
  throttleGlobalWeight: row(
    'connection_throttle_global_session_weight',
    orDefault(intProperty(1)),
    3,
  ),
  throttleLocalWeight: row(
    'connection_throttle_local_session_weight',
    orDefault(intProperty(1)),
    1,
  ),
  throttleRenewWeight: row(
    'connection_throttle_renew_session_weight',
    orDefault(intProperty(1)),
    2,
  ),
}

/** The settings that limit the requests in progress. */
export const REQUEST_THROTTLE_KEYS = {
  /** The limit of requests in progress. 0 means no limit. */
  requestsMax: noted(
    row('request_throttle_max_requests', intProperty(), 0),
    'It limits the writes in progress, and further writes wait',
  ),
  /** How long a throttled request may wait. 0 means no limit. */
  waitMsMax: noted(
    row('throttled_op_wait_time', msProperty(), 0),
    'After this many ms, a waiting write fails with `ThrottledOp` and is not carried out. 0: never',
  ),
  /**
   * A request above this size counts toward `largeRequestMaxBytes`. If the value is below 1, no
   * request counts.
   */
  largeBytesMin: row('largeRequestThreshold', bytesProperty(-1), -1),
  /** The limit for the total size of all large requests in progress. */
  largeBytesMax: noted(
    row('largeRequestMaxBytes', orDefault(bytesProperty(1)), 100 * MIB),
    'Further large writes wait. ZooKeeper closes their connection',
  ),
}

export const QUORUM_KEYS = {
  ...each(
    { fileOnly: true },
    {
      initLimit: row('initLimit', TICKS),
      syncLimit: row('syncLimit', TICKS),
      peerType: noted(
        row('peerType', word('participant', 'observer')),
        'The line `server.N` overrides it',
      ),
      standaloneEnabled: row('standaloneEnabled', flag, true),
      quorumListenOnAllIPs: row('quorumListenOnAllIPs', flag, false),
      localSessionsEnabled: row('localSessionsEnabled', flag, false),
      localSessionsUpgradingEnabled: row('localSessionsUpgradingEnabled', flag, false),
      syncEnabled: noted(
        row('syncEnabled', flag, true),
        '`false` is ignored: every server syncs its log',
      ),
    },
  ),
  multiAddressEnabled: noted(
    row('multiAddress.enabled', booleanProperty, false),
    'Servers use the first address that they reach. ZooKeeper needs 3.6 for it',
  ),
  /** Whether the kernel probes idle connections between servers (SO_KEEPALIVE). */
  tcpKeepAlive: row('tcpKeepAlive', booleanProperty, false),
  readOnlyModeEnabled: row('readonlymode.enabled', booleanProperty, false),
  leaderServes: row('leaderServes', yesOrNo('yes'), 'yes'),
  commitLogCount: row('commitLogCount', orDefault(whole(1)), 500),
  snapshotSizeFactor: row('snapshotSizeFactor', doubleProperty(1), 0.33),
  forceSnapshotSync: row('forceSnapshotSync', booleanProperty, false),
  snapSyncsMax: row('leader.maxConcurrentSnapSyncs', intProperty(1), 10),
  diffSyncsMax: row('leader.maxConcurrentDiffSyncs', intProperty(1), 100),
  cnxTimeoutMs: row('cnxTimeout', orDefault(ms(1)), 5000),
  minNotificationIntervalMs: row('fastleader.minNotificationInterval', msProperty(1), 200),
  maxNotificationIntervalMs: row('fastleader.maxNotificationInterval', msProperty(1), 60_000),
  leaderConnectRetryMs: noted(
    row('leaderConnectDelayDuringRetryMs', msProperty(1), 10),
    "ZooKeeper's default is 100",
  ),
  finalizeWaitMs: row('baton.server.finalizeWaitMs', ms(), 200, {
    reason: "How long an election waits for a silent server's better vote",
  }),
  syncLimitMs: row('baton.server.syncLimitMs', ms(), 0, {
    reason: 'How long a leader or follower may be silent. 0: `syncLimit` ticks',
  }),
  hostTimeoutMs: row('baton.server.hostTimeoutMs', hostTimeout, 2000, {
    reason:
      "How long the leader's host may be unreachable. The voters' longest value applies. 0 on" +
      ' any voter: `syncLimit` applies',
  }),
  holdThroughElection: row('baton.server.holdThroughElection', flag, true, {
    reason: 'Clients stay connected during an election. ZooKeeper disconnects them',
  }),
  holdMs: row('baton.server.holdMs', ms(), 1000, {
    reason:
      'How long requests wait for a leader before their connection closes; at most a third of' +
      ' the session timeout',
  }),
  holdRequestsMax: row('baton.server.holdRequestsMax', whole(), 10_000, {
    unit: 'requests',
    reason: 'How many requests may wait for a leader',
  }),
  holdBytesMax: row('baton.server.holdBytesMax', bytes(), 32 * MIB, {
    reason: 'How many bytes may wait for a leader',
  }),
}

export const AUTH_KEYS = {
  jaasFile: row('java.security.auth.login.config', text),
  /** The path of krb5.conf. This is Java's equivalent of the variable KRB5_CONFIG. */
  krb5File: row('java.security.krb5.conf', text),
  saslSection: row('sasl.serverconfig', text),
  saslSuperPassword: row('SASLAuthenticationProvider.superPassword', text),
  removeHostFromPrincipal: row('kerberos.removeHostFromPrincipal', exactFlag('true'), false),
  removeRealmFromPrincipal: row('kerberos.removeRealmFromPrincipal', exactFlag('true'), false),
  authToLocal: row('security.auth_to_local', text, 'DEFAULT'),
  digestEnabled: row('DigestAuthenticationProvider.enabled', booleanProperty, true),
  digestAlgorithm: row('DigestAuthenticationProvider.digestAlg', digestAlgorithm, 'SHA1'),
  allowSaslFailedClients: row('allowSaslFailedClients', booleanProperty, false),
  // The next two keys accept only `true` and `false`. ZooKeeper reads `yes` as false, and would
  // silently admit clients without authentication, so Baton reports `yes` as an error.
  requireClientSasl: row('sessionRequireClientSASLAuth', flag, false),
  enforceAuth: row('enforce.auth.enabled', flag, false),
  enforceAuthSchemes: row('enforce.auth.schemes', text, ''),
  ...each(
    { fileOnly: true },
    {
      quorumSasl: row('quorum.auth.enableSasl', flag, false),
      learnerRequireSasl: row('quorum.auth.learnerRequireSasl', flag, false),
      serverRequireSasl: row('quorum.auth.serverRequireSasl', flag, false),
      learnerSection: row('quorum.auth.learner.saslLoginContext', text, 'QuorumLearner'),
      serverSection: row('quorum.auth.server.saslLoginContext', text, 'QuorumServer'),
      quorumServicePrincipal: row(
        'quorum.auth.kerberos.servicePrincipal',
        text,
        'zkquorum/localhost',
      ),
    },
  ),
}

export const TLS_KEYS = {
  ...each(
    { fileOnly: true },
    {
      secureClientPort: row('secureClientPort', whole(-1, 65_535), -1),
      secureClientHost: noted(
        row('secureClientPortAddress', text),
        'If unset, [fewer addresses](install.md#addresses-of-a-coordination-server) are open than in ZooKeeper',
      ),
      sslQuorum: row('sslQuorum', flag, false),
      unifiesPeerPorts: row('portUnification', flag, false),
    },
  ),
  unifiesClientPort: row('client.portUnification', booleanProperty, false),
  x509SuperUser: row('X509AuthenticationProvider.superUser', text),
}

export type ConnectionThrottleValues = Readonly<ValuesOf<typeof CONNECTION_THROTTLE_KEYS>>
export type RequestThrottleValues = Readonly<ValuesOf<typeof REQUEST_THROTTLE_KEYS>>
export type QuorumValues = ValuesOf<typeof QUORUM_KEYS>
export type AuthValues = ValuesOf<typeof AUTH_KEYS>
export type TlsValues = ValuesOf<typeof TLS_KEYS>

/** All settings of the server, for `baton check` and deploy/manual/settings.md. */
export const SERVER_SETTINGS: readonly Setting[] = [
  SERVER_KEYS,
  CONNECTION_THROTTLE_KEYS,
  REQUEST_THROTTLE_KEYS,
  QUORUM_KEYS,
  AUTH_KEYS,
  TLS_KEYS,
].flatMap(rows => Object.values(rows))
