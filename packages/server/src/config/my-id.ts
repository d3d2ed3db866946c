/**
 * Determines which member of the ensemble this server is. zoo.cfg is the same on every host, so the
 * server id comes from the file `myid` in the data directory.
 */
import { textOfFile } from '@baton/security'
import { isLoopback, formatAddress, readFile, shellWord, type Disk } from '@baton/runtime'
import { ConfigError } from './config-error.ts'
import type { ServerConfig } from './config.ts'
import { isWildcard } from '../core/membership/server-line.ts'
import { memberHosts } from './default-hosts.ts'
import { bindHost, type QuorumConfig } from './quorum-config.ts'
import type { QuorumServer, QuorumVerifier } from '../core/membership/quorum-verifier.ts'

const MYID_BYTES_MAX = 1024
/**
 * The server id that conflicts with TTL znodes. The top byte of a znode's `ephemeralOwner` is
 * normally a server id, but the value 255 in that byte marks a TTL znode.
 */
const TTL_BYTE = 255
const RELATIVE =
  'If this server has data already, change to its working directory instead, because dataDir is a relative path.'
const RULE = "it must contain the number N of this server's server.N line"

/** Returns the number in `myid`, or undefined for a standalone server. */
export async function readMyId(disk: Disk, config: ServerConfig): Promise<number | undefined> {
  const { quorum } = config
  if (quorum === undefined) return undefined
  const path = `${config.dataDir}/myid`
  const bytes = await readFile(disk, path, MYID_BYTES_MAX)
  if (bytes === undefined) {
    const isMade = (await disk.stat(config.dataDir)) !== undefined
    const commands = myIdCommands(quorum.verifier, config.dataDir, isMade)
    throw new ConfigError(path, [
      {
        key: 'myid',
        text: `the file is missing: ${RULE} in ${config.file}. Create it with one of these commands:`,
      },
      ...commands,
      ...(isMade || config.dataDir.startsWith('/') ? [] : [RELATIVE]),
    ])
  }
  return parseMyId(bytes, path, config)
}

/** Parses the content of the file `myid` at `path`. Throws `ConfigError`. */
export function parseMyId(bytes: Uint8Array, path: string, { file }: ServerConfig): number {
  const line = (decoded(path, bytes).split(/\r\n|\n|\r/)[0] ?? '').trim()
  if (/^\d{1,16}$/.test(line)) return Number(line)
  throw new ConfigError(path, [
    { key: 'myid', text: `"${line}" is not a number: ${RULE} in ${file}` },
  ])
}

function decoded(path: string, bytes: Uint8Array): string {
  try {
    return textOfFile(bytes)
  } catch (error) {
    if (error instanceof RangeError)
      throw new ConfigError(path, [{ key: 'myid', text: error.message }])
    throw error
  }
}

/**
 * Returns one shell command per server that creates its `myid`, for the operator to choose from.
 */
function myIdCommands(
  verifier: QuorumVerifier,
  dataDir: string,
  isMade: boolean,
): readonly string[] {
  const directory = shellWord(dataDir)
  const servers = [...verifier.servers.values()].sort((one, other) => one.sid - other.sid)
  return servers.map(({ sid, quorumAddress }) => {
    const first = isMade ? '' : `mkdir -p ${directory} && `
    const where = `on server.${sid}, at ${formatAddress(quorumAddress)}`
    return `  ${first}echo ${sid} > ${directory}/myid    # ${where}`
  })
}

/** Completes the configuration for the given server id. Throws `ConfigError` with every problem. */
export function withMyId(config: ServerConfig, myId: number): ServerConfig {
  const { quorum } = config
  if (quorum === undefined) return config
  const own = quorum.verifier.servers.get(myId)
  if (own === undefined)
    throw new ConfigError(`${config.dataDir}/myid`, [
      { key: `server.${myId}`, text: unknownServerText(config, myId) },
    ])
  const problems: string[] = []
  const warnings = [...config.warnings]
  if (config.extendedTypesEnabled && myId >= TTL_BYTE) {
    problems.push(`server.${myId}: extendedTypesEnabled needs an id below ${TTL_BYTE}`)
  }
  const kind = own.observer ? 'observer' : 'participant'
  if (quorum.peerType !== undefined && quorum.peerType !== kind) {
    warnings.push(
      `peerType=${quorum.peerType}, but server.${myId} is listed as ${kind}; the server line takes precedence`,
    )
  }
  const clients = ownClientAddress(quorum, own, problems)
  const { host } = clients.clientAddress
  if (!isLoopback(own.quorumAddress.host) && isLoopback(host)) {
    const remedy = 'to serve clients on other hosts too, remove that address from the configuration'
    warnings.push(`clients are served on ${host} only; ${remedy}`)
  }
  if (problems.length > 0) throw new ConfigError(config.file, problems)
  const resolved = { ...quorum, myId, observer: own.observer }
  const defaultHosts = memberHosts(host, bindHost(quorum, own.quorumAddress.host))
  const metricsAddress = config.metricsAddress && {
    host: config.metricsHost ?? defaultHosts[0],
    port: config.metricsPort,
  }
  return {
    ...config,
    ...clients,
    defaultHosts,
    metricsAddress,
    serverId: myId,
    warnings,
    quorum: resolved,
  }
}

function unknownServerText({ file, quorum }: ServerConfig, myId: number): string {
  const known = [...(quorum?.verifier.servers.keys() ?? [])].sort((a, b) => a - b).join(', ')
  const remedy = 'do not start a server that was removed from the ensemble'
  return `${file} has no line server.${myId}; it names the servers ${known} (${remedy})`
}

/**
 * Returns the address of the client port. It comes from the server's own line or from
 * `clientPortAddress`. If neither names a host, the server uses its peer address and loopback.
 */
function ownClientAddress(
  quorum: QuorumConfig,
  { sid, quorumAddress }: QuorumServer,
  problems: string[],
): Pick<ServerConfig, 'clientAddress' | 'clientsOnLoopback'> {
  const { clientPort, clientHost } = quorum
  const inLine = quorum.clientAddresses.get(sid)
  const port = inLine?.port ?? clientPort
  if (port === undefined) {
    const remedy = `write clientPort=2181, or ";2181" at the end of the line server.${sid}`
    problems.push(`server.${sid} has no port for clients: ${remedy}`)
  }
  const isOtherHost =
    isSpecificHost(clientHost) && isSpecificHost(inLine?.host) && clientHost !== inLine.host
  if (inLine !== undefined && ((clientPort ?? port) !== port || isOtherHost)) {
    const own = formatAddress({ host: clientHost ?? '*', port: clientPort ?? inLine.port })
    const line = formatAddress({ host: inLine.host ?? '*', port: inLine.port })
    problems.push(`clientPort says ${own} and server.${sid} says ${line}: keep one of them`)
  }
  const named = inLine?.host ?? clientHost
  const host = named ?? bindHost(quorum, quorumAddress.host)
  return { clientAddress: { host, port: port ?? 0 }, clientsOnLoopback: named === undefined }
}

/** Whether the host is a specific address, and not the wildcard for every interface. */
function isSpecificHost(host: string | undefined): host is string {
  return host !== undefined && !isWildcard(host)
}
