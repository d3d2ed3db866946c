/**
 * The keys of ZooKeeper 3.4 to 3.9 that Baton does not support. Together with `server-settings.ts`,
 * this is the complete list, so any other key is a typing error.
 *
 * If ignoring a key would be unsafe, the server refuses to start or turns off the affected feature.
 * For the other keys, it prints one warning per group. A value that disables the feature causes no
 * message.
 */
import { SERVER_SETTINGS } from './server-settings.ts'

export interface NotOffered {
  /** The message, which says what is not supported and what to do. */
  readonly text: string
  /** What the server does besides showing the text. */
  readonly effect: 'refuse' | 'warn' | 'disableAdminServer'
  /**
   * For each key, the values in lower case that cause no message. A key that ends in a dot or an
   * underscore is a prefix.
   */
  readonly keys: Readonly<Record<string, readonly string[]>>
}

const OFF = ['false', '-1']
const ANY: readonly string[] = []

function refused(text: string, keys: NotOffered['keys']): NotOffered {
  return { text, effect: 'refuse', keys }
}

function warned(text: string, keys: NotOffered['keys']): NotOffered {
  return { text, effect: 'warn', keys }
}

function all(words: string): NotOffered['keys'] {
  return Object.fromEntries(words.split(/\s+/).map(key => [key, ANY]))
}

const NOT_OFFERED: readonly NotOffered[] = [
  refused(
    'whoever logs in by SASL has the rights of its own name alone; give them to names in ACLs, or' +
      ' to a superUser, and remove the line',
    { letAnySaslUserDoX: ANY },
  ),
  refused('observers learn from the leader alone; remove the line', {
    observerMasterPort: [...OFF, '0'],
  }),
  refused('an oracle of two servers is not offered; name three servers', { oraclePath: ANY }),
  refused('there is one election, number 3; remove the line', { electionAlg: ['3'] }),

  warned('the audit log goes to the log, or to baton.server.auditLogFile', {
    'audit.impl.class': ANY,
  }),
  {
    text:
      "the AdminServer is turned off, because Baton's does not support TLS. To use it, remove this" +
      ' setting, leave admin.serverAddress at 127.0.0.1, and put a web server with TLS in front of it',
    effect: 'disableAdminServer',
    keys: { 'admin.forceHttps': OFF, 'admin.needClientAuth': OFF },
  },
  warned('the AdminServer speaks HTTP/1.1 without TLS', {
    'admin.portUnification': OFF,
    'admin.httpVersion': ['11'],
  }),
  warned('a summary needs no queue and no threads, nothing is done with it', {
    'metricsProvider.': ANY,
  }),
  warned('key stores are always read again when they change', {
    'client.certReload': [...OFF, 'true'],
    sslQuorumReloadCertFiles: [...OFF, 'true'],
  }),
  warned('handshakes are not counted: maxCnxns is the limit', {
    'netty.server.earlyDropSecureConnectionHandshakes': OFF,
    'netty.server.outstandingHandshake.limit': OFF,
  }),
  warned("tickets are the matter of the system's Kerberos library, nothing is done with it", {
    requireKerberosConfig: OFF,
    ...all('jaasLoginRenew kerberos. kinit server.principal server.realm'),
  }),
  warned('not offered, nothing is done with it', {
    ensembleAuthName: ANY,
    'IPAuthenticationProvider.usexforwardedfor': OFF,
  }),
  warned('znodes with a TTL of release 3.5.3 stay until they are deleted', {
    emulate353TTLNodes: OFF,
  }),
  warned('requests of connections that are closed are never begun; nothing is done with it', {
    request_throttle_drop_stale: ['true'],
    request_stale_connection_check: ['true'],
    request_stale_latency_check: OFF,
  }),
  warned(
    'settings of clients, nothing is done with them here',
    all('client.secure clientCnxnSocket disableAutoWatchReset request.timeout sasl.'),
  ),
  warned(
    "settings of ZooKeeper's own threads, caches and waits, nothing is done with them here",
    all(`advancedFlowControlEnabled bitHashCacheSize clientTcpKeepAlive closeSessionTxn.enabled
      commitProcessor. connectionMaxTokens connectionTokenFillCount connectionTokenFillTime connectToLearnerMasterLimit electionPortBindRetry
      enableEagerACLCheck flushDelay follower.nodelay follower.skipLearnerRequestToNextProcessor
      forward_learner_requests_to_commit_processor_disabled intBufferStartingSizeBytes quorum.cnxn.threads.size
      ipReachableTimeout jmx. jute.maxbuffer.extrasize jvm.pause. leader.ackLoggingFrequency
      leader.closeSocketAsync leader.maxConcurrentSnapshotTimeout leader.maxConcurrentSnapshots
      leader.maxTimeToWaitForEpoch leader.nodelay learner. maxBatchSize
      maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize
      maxWriteQueuePollTime messageTracker. multiAddress. netty. nio. observer. observerMaster.
      pathStats. quorumCnxnTimeoutMs serializeLastProcessedZxid.enabled serverCnxnFactory
      request_throttle_stall_time request_throttler.shutdownTimeout tcpKeepAlive watchManagerName watcherCleanIntervalInSeconds watcherCleanThreadsNum
      watcherCleanThreshold`),
  ),
]

/** The entry of one key in the table. */
export interface Found {
  readonly group: NotOffered
  /** The values, in lower case, that cause no message. */
  readonly idle: readonly string[]
}

const found = new Map<string, Found>(
  NOT_OFFERED.flatMap(group =>
    Object.entries(group.keys).map(([key, idle]) => [key, { group, idle }] as const),
  ),
)

/** The keys of the table, without the prefixes. */
export const NOT_OFFERED_KEYS: readonly string[] = [...found.keys()].filter(
  key => !/[._]$/.test(key),
)

/** Returns the entry of an unsupported key, or undefined if the key is not in the table. */
export function notOffered(key: string): Found | undefined {
  return found.get(nameIn(found, key) ?? '')
}

/** Returns the key if `names` has it, or else the longest prefix of the key that `names` has. */
function nameIn(names: { has(name: string): boolean }, key: string): string | undefined {
  const beginnings = [...key.matchAll(/[._]/g)].map(({ index }) => key.slice(0, index + 1))
  return [key, ...beginnings.reverse()].find(name => names.has(name))
}

const FILE_ONLY = new Set([
  ...SERVER_SETTINGS.flatMap(({ key, fileOnly }) => (fileOnly ? [key] : [])),
  ...['connectToLearnerMasterLimit', 'electionAlg', 'group.', 'jvm.', 'metricsProvider.'],
  ...['observerMasterPort', 'oraclePath', 'quorum.', 'server.', 'sslQuorumReloadCertFiles'],
  'weight.',
])

/** Whether ZooKeeper reads the key only from zoo.cfg, and ignores `-Dzookeeper.<key>`. */
export function isOfFileOnly(key: string): boolean {
  return nameIn(FILE_ONLY, key) !== undefined
}
