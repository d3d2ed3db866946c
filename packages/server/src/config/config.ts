/**
 * Parses and validates zoo.cfg (ZooKeeper 3.9 `QuorumPeerConfig`).
 *
 * Every key that Baton reads is a row in `server-settings.ts`, and may have the prefix
 * `zookeeper.`. ZooKeeper's other keys are in `zookeeper-keys.ts`, and cause a warning or an error.
 * Any other key causes a warning, or an error if it looks like a protection. All errors are reported
 * at once, each with its line.
 *
 * The same settings may be given as JVM flags. zoo.cfg overrides the flags, as in ZooKeeper, and
 * `baton -D` overrides both.
 */
import {
  INT32_MS_MAX,
  isLoopback,
  nearest,
  parseProperties,
  type Address,
  type Property,
} from '@baton/runtime'
import {
  readSettings,
  row,
  type Setting,
  type Settings,
  type ValuesOf,
} from '@baton/runtime/settings'
import { ZOOKEEPER_TLS_KEYS } from '@baton/security'
import { InputError } from '@baton/runtime/command-errors'
import { FOUR_LETTER_WORDS } from '../core/clients/first-bytes.ts'
import { buildAuthConfig, isAuthListKey, type AuthConfig } from './auth-config.ts'
import { ConfigError } from './config-error.ts'
import { standaloneHosts, type Hosts } from './default-hosts.ts'
import { isTolerant } from './java-values.ts'
import { buildQuorumConfig, type QuorumConfig } from './quorum-config.ts'
import { chooseSecurePort, hasSecureLine } from './secure-port.ts'
import {
  isServerKey,
  readServerLines,
  type Report,
  type ServerLines,
} from '../core/membership/server-lines.ts'
import {
  AUTH_KEYS,
  QUORUM_KEYS,
  CONNECTION_THROTTLE_KEYS,
  REQUEST_THROTTLE_KEYS,
  SERVER_KEYS,
  SERVER_SETTINGS,
  TLS_KEYS,
} from './server-settings.ts'
import type { ConnectionThrottleValues, RequestThrottleValues } from './server-settings.ts'
import { isTlsSetting, buildTlsConfig, type TlsConfig } from './tls-config.ts'
import {
  isFileOnlyKey,
  UNSUPPORTED_KEYS,
  findUnsupported,
  mayAskForProtection,
  type UnsupportedGroup,
} from './zookeeper-keys.ts'

export { ConfigError } from './config-error.ts'

/**
 * The settings that `ServerConfig` does not contain as written. It has values derived from them
 * instead, such as `clientAddress`.
 */
type Reworked = 'clientPort' | 'clientPortAddress' | 'metricsProvider' | 'fourLetterWords'

/** The values of `SERVER_KEYS`, and the values that are derived from several settings. */
export interface ServerConfig extends Readonly<Omit<ValuesOf<typeof SERVER_KEYS>, Reworked>> {
  /** The path of zoo.cfg. */
  readonly file: string
  /** The path of the file from which the `server.N` lines were read, if that is not zoo.cfg. */
  readonly serverListFile?: string | undefined
  readonly dataDir: string
  readonly dataLogDir: string
  readonly clientAddress: Address
  /**
   * True if the client port also listens on loopback. That is the case if zoo.cfg sets no address
   * for the client port.
   */
  readonly clientsOnLoopback: boolean
  /**
   * The hosts on which the TLS port and the metrics port listen if zoo.cfg sets no address for
   * them.
   */
  readonly defaultHosts: Hosts
  /**
   * The maximum size of a client request that arrives through another server of the ensemble. That
   * server may have a larger `jute.maxbuffer` than this one.
   */
  readonly peerFrameBytesMax: number
  readonly connectionThrottle: ConnectionThrottleValues
  readonly requestThrottle: RequestThrottleValues
  readonly auth: AuthConfig
  readonly tls: TlsConfig
  /** The allowed four-letter words. `*` allows all of them. */
  readonly fourLetterWords: ReadonlySet<string>
  /** The first address of the Prometheus endpoint, or undefined if it is disabled. */
  readonly metricsAddress: Address | undefined
  /**
   * True if the server records distributions, such as latencies. False with `NullMetricsProvider`,
   * where it keeps only counters.
   */
  readonly measures: boolean
  /** The settings of the ensemble, or undefined for a standalone server. */
  readonly quorum: QuorumConfig | undefined
  /** The flag that limited the heap of ZooKeeper's JVM, such as `-Xmx32g`. */
  readonly heapFlag?: string | undefined
  /** True if a script beside zoo.cfg needs a shell and was not run, so its flags are a guess. */
  readonly mayLackFlags?: boolean
  /** Messages about settings that are ignored, or that are valid but probably a mistake. */
  readonly warnings: readonly string[]
  /** The parts of each of the `warnings` that concerns a single key, by the text of the warning. */
  readonly warningDetails: ReadonlyMap<string, KeyWarning>
}

interface KeyWarning {
  readonly key: string
  /** The message without the key and its value. */
  readonly why: string
}

/** The settings that come from outside zoo.cfg. */
export interface OtherSettings {
  /** The name and value of each `-D` flag of ZooKeeper's JVM. */
  readonly jvmFlags?: Iterable<readonly [string, string]>
  /**
   * True if `jvmFlags` may be incomplete. Problems with the TLS and authentication settings are
   * then only warnings, because a missing flag may solve them.
   */
  readonly mayLackFlags?: boolean
  /** The keys and values given with `baton -D`. */
  readonly overrides?: Iterable<readonly [string, string]>
  /** The number in `myid`, which selects the `server.N` line whose TLS port applies. */
  readonly myId?: number | undefined
  /** The path and the text of the file that `dynamicConfigFile` names. */
  readonly serverList?: { readonly file: string; readonly text: string } | undefined
}

const FRAMES = SERVER_KEYS.frameBytesMax

const rows = new Map(SERVER_SETTINGS.map(one => [one.key, one]))

/** The keys that can be suggested for a misspelled key. Key prefixes are not included. */
const KNOWN_KEYS: ReadonlySet<string> = new Set([
  ...rows.keys(),
  ...UNSUPPORTED_KEYS,
  ...ZOOKEEPER_TLS_KEYS,
  'server.N',
  'group.N',
  'weight.N',
  'authProvider.N',
  'superUser',
])

/** Whether ZooKeeper or Baton knows this key, even if Baton does not support it. */
export function isKnownKey(key: string): boolean {
  const isNamed = rows.has(key) || isServerKey(key) || isAuthListKey(key) || isTlsSetting(key)
  return isNamed || findUnsupported(key) !== undefined
}

/** One configured key, with its value and the place where it was set. */
interface Given extends Property {
  /** The origin to show in messages, if the setting does not come from zoo.cfg. */
  readonly from?: string
}
type AllGiven = Map<string, Given>

class Problem extends InputError {
  readonly line: number
  readonly key: string | undefined
  constructor(line: number, text: string, key: string | undefined, remedy?: string) {
    super(text, remedy)
    this.line = line
    this.key = key
  }
}

interface Draft {
  readonly file: string
  /** The settings whose keys have a row in `server-settings.ts`. */
  readonly given: AllGiven
  /** The setting `jute.maxbuffer`, if it is in zoo.cfg and not a JVM flag. */
  readonly peerFrames: AllGiven
  readonly servers: Property[]
  /** The numbered authentication settings, such as `authProvider.1`. */
  readonly authLists: Property[]
  /** The TLS options, such as key stores and protocols. */
  readonly tlsSettings: Property[]
  /** The key in each line of zoo.cfg, by line number. */
  readonly keys: Map<number, string>
  readonly warnings: string[]
  readonly warningDetails: Map<string, KeyWarning>
  /** The unsupported ZooKeeper keys that are set, grouped by their warning. */
  readonly unsupported: Map<UnsupportedGroup, string[]>
  readonly unknown: Given[]
  readonly problems: Problem[]
}

/** Parses the text of the zoo.cfg at `file`. Throws a `ConfigError` that lists every problem. */
export function parseZooCfg(text: string, file: string, others: OtherSettings = {}): ServerConfig {
  const draft: Draft = {
    file,
    given: new Map(),
    peerFrames: new Map(),
    servers: [],
    authLists: [],
    tlsSettings: [],
    keys: new Map(),
    warnings: [],
    warningDetails: new Map(),
    unsupported: new Map(),
    unknown: [],
    problems: [],
  }
  for (const [name, value] of others.jvmFlags ?? []) takeFlag(draft, name, value)
  for (const property of parseProperties(text)) take(draft, property)
  for (const [key, value] of others.overrides ?? []) {
    take(draft, { key, value, line: 0, from: 'baton -D ' })
  }
  const config = finish(draft, others)
  if (draft.problems.length === 0) return config
  for (const one of draft.unknown)
    draft.problems.push(new Problem(one.line, `${nameOf(one)}: ${whyUnknown(one)}`, one.key))
  draft.problems.sort((a, b) => a.line - b.line)
  throw new ConfigError(
    file,
    draft.problems.map(({ line, message, key, remedy }) => ({
      key,
      remedy,
      text: line === 0 ? message : `line ${line}: ${message}`,
    })),
  )
}

function plainKey(key: string): string {
  return key.replace(/^zookeeper\./, '')
}

/** Records a JVM flag if it is a ZooKeeper setting, and ignores all other flags. */
function takeFlag(draft: Draft, name: string, value: string): void {
  const key = plainKey(name)
  const from = `JVM flag -D${key === name ? '' : 'zookeeper.'}`
  if (key === name && (isServerKey(key) || !isKnownKey(key))) return
  if (isFileOnlyKey(key)) {
    const text = `this flag is ignored, as in ZooKeeper; set ${key} in zoo.cfg`
    return void draft.warnings.push(`JVM flag -D${name}: ${text}`)
  }
  if (key === name && rows.has(key) && !FLAGS_WITHOUT_PREFIX.test(key)) {
    // ZooKeeper ignores a flag without the prefix `zookeeper.`. Baton applies such a flag, except
    // for `skipACL`, which would turn off ACLs that ZooKeeper enforces.
    const isIgnored = key === SERVER_KEYS.skipAcl.key
    const effect = isIgnored ? 'and so does Baton' : 'but Baton applies it'
    draft.warnings.push(
      `JVM flag -D${name}: ZooKeeper ignores this flag, ${effect}; write -Dzookeeper.${key}`,
    )
    if (isIgnored) return
  }
  take(draft, { key, value, line: 0, from })
}

/** The system properties whose names do not start with `zookeeper.`. */
const FLAGS_WITHOUT_PREFIX = /^(baton|fsync|java|jute|readonlymode|znode)\./

/** Records a setting. If a key is set several times, the last value wins, as in Java. */
function take(draft: Draft, { key: written, value, line, from }: Given): void {
  const key = plainKey(written)
  const given = { key, value, line, ...(from && { from }) }
  if (line > 0) draft.keys.set(line, key)
  if (isServerKey(key)) draft.servers.push(given)
  else if (isAuthListKey(key)) draft.authLists.push(given)
  else if (isTlsSetting(key)) draft.tlsSettings.push(given)
  else if (key === FRAMES.key && from === undefined) draft.peerFrames.set(key, given)
  else if (rows.has(key)) draft.given.set(key, given)
  else takeOther(draft, given)
}

/**
 * Reads the values of one table of settings, and adds a message to `problems` for each invalid
 * value.
 */
function read<Rows extends Settings>(
  draft: Draft,
  settings: Rows,
  given: AllGiven,
): ValuesOf<Rows> {
  const texts = new Map<string, string | undefined>()
  for (const setting of Object.values(settings)) {
    const found = given.get(setting.key)
    if (found !== undefined) texts.set(setting.key, usableText(draft, setting, found))
  }
  const source = {
    getTrimmed: (key: string) => texts.get(key),
    problem: (key: string, text: string) =>
      invalidValue(given.get(key) ?? { key, value: '', line: 0 }, text),
  }
  return readSettings(settings, source, error => {
    if (!(error instanceof Problem)) throw error
    draft.problems.push(error)
  })
}

/**
 * Returns the text to use for a setting. This is normally the configured text. If that text is
 * invalid but ZooKeeper tolerates it, returns a fallback text, or undefined for the default.
 */
function usableText(
  draft: Draft,
  { key, type, default: usual }: Setting,
  given: Given,
): string | undefined {
  try {
    type.read(given.value)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    const fallback = isTolerant(type) ? type.fallback(given.value) : 'refuse'
    if (fallback === 'refuse') return given.value
    const text = fallback === 'default' ? usual : fallback.text
    const effect = text === undefined ? 'the line is ignored' : `the server uses ${text}`
    warn(
      draft,
      key,
      withHint(given, `${error.message}, so ${effect}`),
      `${nameOf(given)}=${given.value}`,
    )
    return text
  }
  const hint = quotingHint(given.value)
  const isForData = key === 'dataDir' || key === 'dataLogDir'
  const rename = isForData ? '. If that directory has data, stop the server and rename it too' : ''
  if (hint !== undefined) warn(draft, key, hint + rename)
  return given.value
}

/** Records a warning about one key. Its text begins with `subject`. */
function warn(draft: Draft, key: string, why: string, subject = key): void {
  const text = `${subject}: ${why}`
  draft.warnings.push(text)
  draft.warningDetails.set(text, { key, why })
}

function nameOf({ key, from = '' }: Given): string {
  return from + key
}

function invalidValue(given: Given, text: string): Problem {
  const { key, value, line } = given
  return new Problem(line, `${nameOf(given)}=${value}: ${withHint(given, text)}`, key)
}

function withHint({ value }: Given, text: string): string {
  const hint = quotingHint(value)
  return hint === undefined ? text : `${text}; ${hint}`
}

/**
 * Returns a hint for the operator if a value contains quotes or a trailing `#` comment. In a
 * properties file, both become part of the value, which is usually not intended.
 */
function quotingHint(value = ''): string | undefined {
  if (/\s#/.test(value))
    return 'the text after # is part of the value, so put the comment on its own line'
  if (/^(["']).*\1$/.test(value)) return 'the quotes are part of the value, so remove them'
  return undefined
}

function takeOther(draft: Draft, given: Given): void {
  const { key, value } = given
  const found = findUnsupported(key)
  if (found === undefined && mayAskForProtection(key, value)) {
    const text = 'unknown key, which may be a protection, so correct or remove it'
    draft.problems.push(new Problem(given.line, `${nameOf(given)}: ${text}${suggest(key)}`, key))
  } else if (found === undefined) draft.unknown.push(given)
  else if (value === '' || found.silentValues.includes(value.toLowerCase())) return
  else if (found.group.effect === 'refuse')
    draft.problems.push(invalidValue(given, found.group.text))
  else draft.unsupported.set(found.group, [...(draft.unsupported.get(found.group) ?? []), key])
}

function whyUnknown({ key }: Given): string {
  return `unknown key, which is ignored${suggest(key)}`
}

function suggest(key: string): string {
  const near = nearest(key, KNOWN_KEYS)
  return near === undefined ? '' : `; did you mean ${near}?`
}

function hasEffect({ unsupported }: Draft, wanted: UnsupportedGroup['effect']): boolean {
  return [...unsupported.keys()].some(({ effect }) => effect === wanted)
}

/** Reads all tables of settings. An invalid value is reported and replaced by its default. */
function readAllTables(draft: Draft) {
  const { given, peerFrames } = draft
  return {
    server: read(draft, SERVER_KEYS, given),
    connectionThrottle: read(draft, CONNECTION_THROTTLE_KEYS, given),
    requestThrottle: read(draft, REQUEST_THROTTLE_KEYS, given),
    quorum: read(draft, QUORUM_KEYS, given),
    auth: read(draft, AUTH_KEYS, given),
    tls: read(draft, TLS_KEYS, given),
    peers: read(draft, { frameBytesMax: row(FRAMES.key, FRAMES.type) }, peerFrames),
  }
}

interface Checked extends Draft {
  readonly values: ReturnType<typeof readAllTables>
}

function finish(unchecked: Draft, { serverList, mayLackFlags, myId }: OtherSettings): ServerConfig {
  const values = readAllTables(unchecked)
  const draft = { ...unchecked, values }
  const { warnings } = draft
  const { dataDir = '', dataLogDir = dataDir, frameBytesMax } = values.server
  if (dataDir === '')
    problem(draft, 'dataDir', 'dataDir is missing: set it to the directory for the data')
  const { lines, version } = serverLines(draft, serverList)
  const isSecureOnly = takeSecurePort(draft, lines, myId)
  const report = mayLackFlags
    ? (_: number, text: string) => void warnings.push(text)
    : reporter(draft)
  const tls = buildTlsConfig({ values: values.tls, listed: draft.tlsSettings, report })
  const quorum = readQuorum(draft, lines, version)
  const clients = clientAddress(draft, lines, quorum)
  if (quorum === undefined && !metricsNeedTls(draft)) warnAboutOpenMetrics(draft)
  warnAboutMaxBuffer(draft)
  warnAboutIneffectiveKeys(draft)
  for (const one of draft.unknown) warn(draft, one.key, whyUnknown(one), nameOf(one))
  for (const [{ text }, keys] of draft.unsupported) {
    if (keys.length === 1) warn(draft, keys.join(), text)
    else warnings.push(`${keys.join(', ')}: ${text}`)
  }
  return {
    ...values.server,
    connectionThrottle: values.connectionThrottle,
    requestThrottle: values.requestThrottle,
    file: draft.file,
    serverListFile: serverList?.file,
    dataDir,
    dataLogDir,
    ...clients,
    ...sessionTimeouts(draft),
    measures: !values.server.metricsProvider?.endsWith('.NullMetricsProvider'),
    metricsAddress: metricsAddress(draft, clients.defaultHosts[0]),
    peerFrameBytesMax: Math.max(frameBytesMax, values.peers.frameBytesMax ?? 0),
    fourLetterWords: fourLetterWords(draft),
    adminEnabled: values.server.adminEnabled && !hasEffect(draft, 'disableAdminServer'),
    adminUrl: values.server.adminUrl.replace(/^(?=[^/])/, '/'),
    auth: buildAuthConfig({
      values: values.auth,
      listed: draft.authLists,
      hasCertificates: tls.clients !== undefined || (myId === undefined && hasSecureLine(lines)),
      report,
    }),
    tls: { ...tls, isSecureOnly },
    quorum,
    warnings,
    warningDetails: draft.warningDetails,
  }
}

/**
 * Returns the allowed four-letter words. `srvr` is always allowed, because `zkServer.sh status`
 * uses it. In read-only mode `isro` is too, because clients use it to find a writable server.
 */
function fourLetterWords(draft: Checked): ReadonlySet<string> {
  const { server, quorum } = draft.values
  const listed = server.fourLetterWords.split(',').map(word => word.trim())
  for (const word of listed.filter(one => !['', '*', ...FOUR_LETTER_WORDS].includes(one))) {
    warn(
      draft,
      '4lw.commands.whitelist',
      `"${word}" is not a four-letter word; separate the words with commas`,
    )
  }
  return new Set([...listed, 'srvr', ...(quorum.readOnlyModeEnabled ? ['isro'] : [])])
}

function metricsNeedTls(draft: Draft): boolean {
  return hasEffect(draft, 'disableMetricsPort') && !draft.given.has(SERVER_KEYS.metricsPort.key)
}

function metricsAddress(draft: Checked, defaultHost: string): Address | undefined {
  const { metricsProvider = '', metricsHost = defaultHost, metricsPort } = draft.values.server
  const name = metricsProvider.split('.').at(-1)
  if (metricsNeedTls(draft)) return undefined
  if (name === 'PrometheusMetricsProvider') return { host: metricsHost, port: metricsPort }
  if (!['', 'DefaultMetricsProvider', 'NullMetricsProvider'].includes(name ?? '')) {
    warn(draft, 'metricsProvider.className', 'only PrometheusMetricsProvider is supported')
  }
  return undefined
}

/**
 * Warns if the client port is restricted to loopback while the metrics port is open on every
 * interface. An operator who restricts the client port may not expect that.
 */
function warnAboutOpenMetrics({ values: { server }, warnings }: Checked): void {
  const isServed = server.metricsProvider?.endsWith('PrometheusMetricsProvider') === true
  if (!isServed || server.metricsHost !== undefined) return
  if (!isLoopback(server.clientPortAddress ?? '')) return
  warnings.push(
    'the metrics port is open on every interface, as in ZooKeeper, although clients are served' +
      ' on loopback only; set metricsProvider.httpHost to choose its address',
  )
}

/** Warns about settings that cannot have the intended effect. */
function warnAboutIneffectiveKeys(draft: Checked): void {
  const { server } = draft.values
  if (server.auditLogFile !== '' && !server.auditEnabled) {
    warn(
      draft,
      'baton.server.auditLogFile',
      'this file is not written unless you set audit.enable=true',
    )
  }
  if (server.superDigest && !server.superDigest.includes(':')) {
    warn(
      draft,
      'DigestAuthenticationProvider.superDigest',
      'nobody can log in with this value; expected user:hash,' +
        ' with the hash of user:password in Base64',
    )
  }
}

function warnAboutMaxBuffer(draft: Checked): void {
  const { server, peers } = draft.values
  const inZooCfg = peers.frameBytesMax ?? server.frameBytesMax
  if (inZooCfg === server.frameBytesMax) return
  warn(
    draft,
    FRAMES.key,
    `this key has no effect in zoo.cfg, as in ZooKeeper, so requests` +
      ` of more than ${server.frameBytesMax} bytes are refused. Give every server the flag` +
      ` -D${FRAMES.key}=${inZooCfg}, in SERVER_JVMFLAGS or java.env`,
    `${FRAMES.key}=${inZooCfg}`,
  )
}

function reporter({ problems, keys }: Draft): Report {
  return (line, text, key = keys.get(line), remedy) =>
    void problems.push(new Problem(line, text, key, remedy))
}

function problem(draft: Draft, key: string, text: string): void {
  reporter(draft)(draft.given.get(key)?.line ?? 0, text)
}

/** Reads the quorum configuration and its version from zoo.cfg or from the dynamic file. */
function serverLines(
  draft: Checked,
  list: OtherSettings['serverList'],
): { readonly lines: ServerLines; readonly version: number } {
  const { dynamicConfigFile } = draft.values.server
  const own = readServerLines(draft.servers, reporter(draft))
  if (dynamicConfigFile === undefined) return { lines: own, version: 0 }
  const reportProblem = (text: string): void => problem(draft, 'dynamicConfigFile', text)
  const name = `dynamicConfigFile=${dynamicConfigFile}`
  if (list === undefined) reportProblem(`${name}: the file was not read`)
  if (draft.servers.length > 0) {
    reportProblem(
      `${name}: server.N, group.N and weight.N must be in that file or in zoo.cfg, not in both`,
    )
  }
  const properties = parseProperties(list?.text ?? '')
  for (const { key, line } of properties) {
    if (!isServerKey(key) && key !== 'version') {
      reportProblem(
        `${list?.file} line ${line}: ${key}: this file may contain only server.N, group.N and weight.N`,
      )
    }
  }
  const servers = properties.filter(({ key }) => isServerKey(key))
  // If the dynamic file is empty and zoo.cfg has a client port, ZooKeeper runs standalone.
  const isEmpty = list !== undefined && servers.length === 0
  if (isEmpty && (draft.given.has('clientPort') || draft.given.has('secureClientPort'))) {
    warn(
      draft,
      'dynamicConfigFile',
      'this file contains no server.N line, so the server is standalone',
      name,
    )
  } else if (isEmpty) {
    const remedy = 'restore it from another server of the ensemble, or write the lines again'
    reportProblem(`${name}: this file contains no server.N line; ${remedy}`)
  }
  const lines = readServerLines(servers, (line, text) =>
    reportProblem(`${list?.file} line ${line}: ${text}`),
  )
  return { lines, version: versionFromFileName(dynamicConfigFile) }
}

/** Returns the version in the name of a dynamic file, `zoo.cfg.dynamic.<version in hex>`, or 0. */
function versionFromFileName(path: string): number {
  const hex = /\.([0-9a-f]{1,13})$/i.exec(path)?.[1]
  return hex === undefined ? 0 : Number.parseInt(hex, 16)
}

/**
 * The host of the client port if zoo.cfg sets no address. Baton then binds only loopback, whereas
 * ZooKeeper binds every interface.
 */
const DEFAULT_HOST = 'localhost'

function readQuorum(draft: Checked, lines: ServerLines, version: number): QuorumConfig | undefined {
  const { values, warnings, given } = draft
  const quorum = buildQuorumConfig({
    lines,
    version,
    values: values.quorum,
    given,
    clientHost: values.server.clientPortAddress,
    clientPort: values.server.clientPort,
    warnings,
    warn: (key, why) => warn(draft, key, why),
    report: reporter(draft),
  })
  if (quorum === undefined) return undefined
  const { key } = SERVER_KEYS.serverId
  if (given.has(key)) {
    problem(
      draft,
      key,
      `${key}: a member of an ensemble reads its id from the file myid; remove the line`,
    )
  }
  return quorum
}

/**
 * Sets the TLS port, and makes it the main client port if no plaintext client port is configured.
 * Returns true in that case.
 */
function takeSecurePort(draft: Checked, lines: ServerLines, myId: number | undefined): boolean {
  const { server, tls } = draft.values
  const { hasPlainLine, ...port } = chooseSecurePort(tls, lines, myId, reporter(draft))
  Object.assign(tls, port)
  if (server.clientPort !== undefined || hasPlainLine || tls.secureClientPort < 0) return false
  server.clientPort = tls.secureClientPort
  server.clientPortAddress = tls.secureClientHost ?? server.clientPortAddress
  return true
}

/**
 * Returns the client address of a standalone server. For a member of an ensemble, `withMyId`
 * replaces this address later, when the server's id is known.
 */
function clientAddress(
  draft: Checked,
  lines: ServerLines,
  quorum: QuorumConfig | undefined,
): Pick<ServerConfig, 'clientAddress' | 'clientsOnLoopback' | 'defaultHosts'> {
  const { clientPort, clientPortAddress } = draft.values.server
  const [only] = lines.servers.values()
  const inLine = only?.clientAddress
  const isMissing = (clientPort ?? inLine) === undefined && !draft.given.has('clientPort')
  if (
    isMissing &&
    !hasSecureLine(lines) &&
    (quorum === undefined || quorum.clientAddresses.size === 0)
  ) {
    problem(
      draft,
      'clientPort',
      'clientPort is missing: set it to the port for clients, usually 2181',
    )
  }
  const port = clientPort ?? inLine?.port ?? 0
  const isAnyHost = inLine === undefined || lines.anyClientHost.has(only?.sid ?? 0)
  const host =
    clientPortAddress ?? (isAnyHost || clientPort !== undefined ? undefined : inLine.host)
  if (host === undefined && quorum === undefined) {
    const remedy =
      'set clientPortAddress=0.0.0.0 to serve every interface, as ZooKeeper does by default'
    draft.warnings.push(`clients are served on ${DEFAULT_HOST} only; ${remedy}`)
  }
  return {
    clientAddress: { host: host ?? DEFAULT_HOST, port },
    clientsOnLoopback: false,
    defaultHosts: standaloneHosts(host),
  }
}

/**
 * Returns the minimum and maximum session timeout. A setting of -1 selects the default, which is 2
 * ticks for the minimum and 20 ticks for the maximum.
 */
function sessionTimeouts(
  draft: Checked,
): Pick<ServerConfig, 'minSessionTimeoutMs' | 'maxSessionTimeoutMs'> {
  const { tickTimeMs, minSessionTimeoutMs: min, maxSessionTimeoutMs: max } = draft.values.server
  const ticks = (count: number): number => Math.min(count * tickTimeMs, INT32_MS_MAX)
  const minSessionTimeoutMs = min === -1 ? ticks(2) : min
  const maxSessionTimeoutMs = max === -1 ? ticks(20) : max
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    const largest = `maxSessionTimeout ${maxSessionTimeoutMs}`
    const text = `minSessionTimeout ${minSessionTimeoutMs} is above ${largest}`
    problem(draft, min === -1 ? 'maxSessionTimeout' : 'minSessionTimeout', text)
  }
  return { minSessionTimeoutMs, maxSessionTimeoutMs }
}
