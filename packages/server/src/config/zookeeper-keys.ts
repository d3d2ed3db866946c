/**
 * The keys of ZooKeeper 3.4 to 3.10 that Baton does not support. Together with `server-settings.ts`,
 * this is the complete list, so any other key is a typing error or belongs to another release.
 *
 * If ignoring a key would be unsafe, the server refuses to start or turns off the affected feature.
 * For the other keys, it prints one warning per group. A value that disables the feature causes no
 * message.
 */
import { SERVER_SETTINGS } from './server-settings.ts'

export interface UnsupportedGroup {
  /** The message, which says what is not supported and what to do. */
  readonly text: string
  /** What the server does when one of these keys is set, in addition to showing the message. */
  readonly effect: 'refuse' | 'warn' | 'disableAdminServer' | 'disableMetricsPort'
  /**
   * The keys of this group. Each maps to the values, in lower case, that are harmless and cause no
   * message. A key that ends in a dot or an underscore stands for all keys with that prefix, except
   * those that look like a protection, which need an entry of their own.
   */
  readonly keys: Readonly<Record<string, readonly string[]>>
}

const OFF = ['false', '-1']
const ANY: readonly string[] = []

function refused(text: string, keys: UnsupportedGroup['keys']): UnsupportedGroup {
  return { text, effect: 'refuse', keys }
}

function warned(text: string, keys: UnsupportedGroup['keys']): UnsupportedGroup {
  return { text, effect: 'warn', keys }
}

function all(words: string, prefix = ''): UnsupportedGroup['keys'] {
  return Object.fromEntries(words.split(/\s+/).map(key => [prefix + key, ANY]))
}

const UNSUPPORTED: readonly UnsupportedGroup[] = [
  refused(
    'this setting is not supported. Grant the permissions to users in ACLs, or configure a' +
      ' superUser, and remove the line',
    { letAnySaslUserDoX: ANY },
  ),
  refused('observers can only connect to the leader; remove the line', {
    observerMasterPort: [...OFF, '0'],
  }),
  refused('an oracle for two servers is not supported; use three servers', { oraclePath: ANY }),
  refused('only election algorithm 3 is supported; remove the line', { electionAlg: ['3'] }),

  warned('ignored; audit events go to the server log, or to baton.server.auditLogFile', {
    'audit.impl.class': ANY,
  }),
  {
    text:
      "the AdminServer is turned off, because Baton's does not support TLS. To use it, remove this" +
      ' setting, leave admin.serverAddress at 127.0.0.1, and put a web server with TLS in front of it',
    effect: 'disableAdminServer',
    keys: { 'admin.forceHttps': OFF, 'admin.needClientAuth': OFF },
  },
  warned('ignored; the AdminServer supports only HTTP/1.1 without TLS', {
    'admin.portUnification': OFF,
    'admin.httpVersion': ['11'],
  }),
  {
    text:
      "Baton's metrics port does not support TLS, so it opens only if metricsProvider.httpPort is" +
      ' set. For TLS, set metricsProvider.httpHost=127.0.0.1 too, and put a web server in front of it',
    effect: 'disableMetricsPort',
    keys: { 'metricsProvider.httpsPort': OFF },
  },
  warned(
    "ignored; Baton's metrics port does not support TLS",
    all(
      `keyStore.location keyStore.password keyStore.type trustStore.location trustStore.password
      trustStore.type need.client.auth want.client.auth enabledProtocols ciphersuites`,
      'metricsProvider.ssl.',
    ),
  ),
  warned('ignored, as by ZooKeeper; to require a login, set sessionRequireClientSASLAuth=true', {
    requireClientAuthScheme: ANY,
    maintain_connection_despite_sasl_failure: ANY,
  }),
  warned(
    "ignored, as by ZooKeeper; these settings belong to Kafka's brokers",
    all('set.acl ssl.client.enable'),
  ),
  warned('ignored, as by ZooKeeper; the name of this key ends in saslLoginContext', {
    'quorum.auth.learner.loginContext': ANY,
    'quorum.auth.server.loginContext': ANY,
  }),
  warned('ignored; Baton collects metrics without a queue or worker threads', {
    'metricsProvider.': ANY,
  }),
  warned('ignored; key stores are always reloaded when they change', {
    'client.certReload': [...OFF, 'true'],
    sslQuorumReloadCertFiles: [...OFF, 'true'],
  }),
  warned('ignored; Baton has no separate limit for TLS handshakes, so use maxCnxns', {
    'netty.server.earlyDropSecureConnectionHandshakes': OFF,
    'netty.server.outstandingHandshake.limit': OFF,
  }),
  warned("ignored; the system's Kerberos library manages the tickets", {
    requireKerberosConfig: OFF,
    ...all(`jaasLoginRenew kerberos.canonicalizeHostNames kerberos.minReLoginTimeMs
      kerberos.shutdownTimeoutMs kinit server.principal server.realm`),
  }),
  warned('ignored, because Baton does not support this feature', {
    ensembleAuthName: ANY,
    'IPAuthenticationProvider.usexforwardedfor': OFF,
  }),
  warned('ignored; TTL znodes in the format of ZooKeeper 3.5.3 never expire', {
    emulate353TTLNodes: OFF,
  }),
  warned('ignored; throttled requests of closed connections are always dropped', {
    request_throttle_drop_stale: ['true'],
    request_stale_connection_check: ['true'],
    request_stale_latency_check: OFF,
  }),
  warned(
    'ignored; these settings apply only to clients',
    all(`client.secure clientCnxnSocket disableAutoWatchReset hostProvider. request.timeout
      sasl.client sasl.clientconfig sasl.client.allowReverseDnsLookup
      sasl.client.canonicalize.hostname sasl.client.username shuffleDnsResponse`),
  ),
  warned(
    "ignored; these settings tune the threads, caches and timeouts of ZooKeeper's Java code",
    all(`advancedFlowControlEnabled bitHashCacheSize closeSessionTxn.enabled
      commitProcessor. connectionMaxTokens connectionTokenFillCount connectionTokenFillTime connectToLearnerMasterLimit electionPortBindRetry
      enableEagerACLCheck flushDelay follower.nodelay follower.skipLearnerRequestToNextProcessor
      forward_learner_requests_to_commit_processor_disabled intBufferStartingSizeBytes quorum.cnxn.threads.size
      ipReachableTimeout jmx. jute.maxbuffer.extrasize jvm.pause. leader.ackLoggingFrequency
      leader.closeSocketAsync leader.maxConcurrentSnapshotTimeout leader.maxConcurrentSnapshots
      leader.maxTimeToWaitForEpoch leader.nodelay learner. maxBatchSize
      maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize
      maxWriteQueuePollTime messageTracker. multiAddress. netty. nio. observer. observerMaster.
      pathStats. quorumCnxnTimeoutMs serializeLastProcessedZxid.enabled serverCnxnFactory
      request_throttle_stall_time request_throttler.shutdownTimeout watchManagerName watcherCleanIntervalInSeconds watcherCleanThreadsNum
      watcherCleanThreshold`),
  ),
]

/** What the table of unsupported ZooKeeper keys says about one key. */
export interface Found {
  readonly group: UnsupportedGroup
  /** The values of this unsupported key, in lower case, that are harmless and cause no message. */
  readonly silentValues: readonly string[]
}

const found = new Map<string, Found>(
  UNSUPPORTED.flatMap(group =>
    Object.entries(group.keys).map(
      ([key, silentValues]) => [key, { group, silentValues }] as const,
    ),
  ),
)

/** The ZooKeeper keys that Baton does not support. Entries that are key prefixes are left out. */
export const UNSUPPORTED_KEYS: readonly string[] = [...found.keys()].filter(
  key => !/[._]$/.test(key),
)

/** The words in the names of ZooKeeper's keys for logins, ACLs and encryption. */
const PROTECTION =
  /ssl|tls|https|sasl|jaas|kerberos|krb5|x509|fips|auth(?!ors?\b)|secur|acl(?!e)|cert|cipher|crypt|key ?store|trust|login|passw|enforce|(?:white|allow) ?list/i
/** The server has no JMX port and is no client, so these keys have nothing to protect. */
const WITHOUT_OBJECT = /^(?:jmx|sasl\.client)\./

/** Whether ignoring the key could admit clients or servers that the operator wants to keep out. */
function looksLikeProtection(key: string): boolean {
  // Without the spaces, `accessLog` would contain `ssl`.
  const words = key.replace(/(?<=[a-z])(?=[A-Z][a-z])/g, ' ')
  return PROTECTION.test(words) && !WITHOUT_OBJECT.test(key)
}

/**
 * Whether an unknown setting may ask for a protection. Only a key such as `sasl.enabled` surely
 * asks for none with `false`. For `allowPlainLogin`, that value would be the protection.
 */
export function mayAskForProtection(key: string, value: string): boolean {
  const isOff = /enabled?$/i.test(key) && value.toLowerCase() === 'false'
  return value !== '' && !isOff && looksLikeProtection(key)
}

/** Returns the entry of an unsupported key, or undefined if the key is not in the table. */
export function findUnsupported(key: string): Found | undefined {
  return found.get(looksLikeProtection(key) ? key : (matchKeyOrPrefix(found, key) ?? ''))
}

/** Returns the key if `names` has it, or else the longest prefix of the key that `names` has. */
function matchKeyOrPrefix(names: { has(name: string): boolean }, key: string): string | undefined {
  const prefixes = [...key.matchAll(/[._]/g)].map(({ index }) => key.slice(0, index + 1))
  return [key, ...prefixes.reverse()].find(name => names.has(name))
}

const FILE_ONLY = new Set([
  ...SERVER_SETTINGS.flatMap(({ key, fileOnly }) => (fileOnly ? [key] : [])),
  'connectToLearnerMasterLimit',
  'electionAlg',
  'group.',
  'jvm.',
  'metricsProvider.',
  'observerMasterPort',
  'oraclePath',
  'quorum.',
  'server.',
  'sslQuorumReloadCertFiles',
  'weight.',
])

/** Whether ZooKeeper reads the key only from zoo.cfg, and ignores `-Dzookeeper.<key>`. */
export function isFileOnlyKey(key: string): boolean {
  return matchKeyOrPrefix(FILE_ONLY, key) !== undefined
}
