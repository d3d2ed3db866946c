/**
 * Creates the files of a local test ensemble: `DIR/server1/zoo.cfg`, `DIR/server1/data/myid` and so
 * on. Existing files are kept, even if edited, provided that they match the requested ensemble.
 */
import { formatAddress, readFile, replaceFile, type Address, type Disk } from '@baton/runtime'
import { parseMyId, readZooCfg, type ServerConfig } from '@baton/server'
import { InputError } from '@baton/runtime/command-errors'

export interface LocalServer {
  readonly id: number
  readonly observer: boolean
  readonly directory: string
  /** The path of the server's zoo.cfg. */
  readonly file: string
  readonly clientAddress: Address
}

/** A server of the ensemble whose zoo.cfg and myid have not been written yet. */
interface PlannedServer extends LocalServer {
  readonly quorumPort: number
  readonly electionPort: number
}

/** A server of the ensemble whose zoo.cfg exists and has been parsed. */
export interface PreparedServer extends LocalServer {
  readonly config: ServerConfig
}

export interface EnsembleAsked {
  readonly directory: string
  readonly votersCount: number
  readonly observersCount: number
  readonly clientPort: number | undefined
}

const HOST = '127.0.0.1'
const CLIENT_PORT = 2181
const MYID_BYTES_MAX = 1024
/**
 * The distance of a server's quorum and election ports from its client port. With the default
 * client port 2181, these offsets give the usual ports 2888 and 3888.
 */
const QUORUM_PORT_OFFSET = 707
const ELECTION_PORT_OFFSET = 1707

/**
 * Writes the zoo.cfg and myid files that the ensemble's servers do not have yet. Throws
 * `InputError`, or `ConfigError` for an invalid zoo.cfg.
 */
export async function prepareEnsemble(
  disk: Disk,
  asked: EnsembleAsked,
): Promise<readonly PreparedServer[]> {
  await disk.makeDirectory(asked.directory)
  const plan = planMembers(asked, await knownClientPort(disk, asked))
  await refuseOthers(disk, asked, plan.length)
  const members: PreparedServer[] = []
  for (const planned of plan) {
    await writeMissing(disk, planned, plan)
    await checkMyId(disk, planned)
    const config = await readZooCfg(disk, planned.file)
    checkMember(config, planned, asked)
    members.push({ ...planned, clientAddress: config.clientAddress, config })
  }
  return members
}

function planMembers(asked: EnsembleAsked, clientPort: number): readonly PlannedServer[] {
  const { votersCount, observersCount, directory } = asked
  if (clientPort + ELECTION_PORT_OFFSET + votersCount + observersCount > 65_536) {
    throw new InputError(
      `client port ${clientPort} leaves no room for the peer ports above it; choose one below 60000`,
    )
  }
  return Array.from({ length: votersCount + observersCount }, (_, index) => ({
    id: index + 1,
    observer: index >= votersCount,
    directory: `${directory}/server${index + 1}`,
    file: `${directory}/server${index + 1}/zoo.cfg`,
    clientAddress: { host: HOST, port: clientPort + index },
    quorumPort: clientPort + QUORUM_PORT_OFFSET + index,
    electionPort: clientPort + ELECTION_PORT_OFFSET + index,
  }))
}

/** Builds the text of the zoo.cfg for one server of the local test ensemble. */
function memberConfig(
  { directory, clientAddress, observer }: LocalServer,
  peers: readonly PlannedServer[],
): string {
  const voters = peers.filter(peer => !peer.observer)
  return [
    'tickTime=1000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${directory.replaceAll('\\', '\\\\')}/data`,
    `clientPort=${clientAddress.port}`,
    `clientPortAddress=${clientAddress.host}`,
    '4lw.commands.whitelist=*',
    // Disable the AdminServer, because all servers would try to bind the same port for it.
    'admin.enableServer=false',
    // With only one voter, a server would start in standalone mode by default. Turn that off.
    ...(voters.length > 1 ? [] : ['standaloneEnabled=false']),
    ...(observer ? ['peerType=observer'] : []),
    ...peers.map(
      peer =>
        `server.${peer.id}=${HOST}:${peer.quorumPort}:${peer.electionPort}` +
        `:${peer.observer ? 'observer' : 'participant'};${formatAddress(peer.clientAddress)}`,
    ),
    '',
  ].join('\n')
}

/**
 * Writes the myid and zoo.cfg files of one server, unless they already exist. `peers` lists all
 * servers of the ensemble, including this one.
 */
export async function writeMissing(
  disk: Disk,
  member: LocalServer,
  peers: readonly PlannedServer[],
): Promise<void> {
  const { id, directory, file } = member
  const myid = `${directory}/data/myid`
  await disk.makeDirectory(`${directory}/data`)
  const text: readonly (readonly [string, string])[] = [
    [myid, `${id}\n`],
    [file, memberConfig(member, peers)],
  ]
  for (const [path, content] of text) {
    if ((await disk.stat(path)) !== undefined) continue
    await replaceFile(disk, path, new TextEncoder().encode(content))
  }
}

/**
 * Returns the client port for server 1 of the local ensemble. A port given on the command line
 * takes precedence. Otherwise the port in that server's existing zoo.cfg is used, or the default
 * port if there is no such file.
 */
async function knownClientPort(disk: Disk, asked: EnsembleAsked): Promise<number> {
  const file = `${asked.directory}/server1/zoo.cfg`
  if (asked.clientPort !== undefined || (await disk.stat(file)) === undefined) {
    return asked.clientPort ?? CLIENT_PORT
  }
  return (await readZooCfg(disk, file, { isCopy: true })).clientAddress.port
}

/**
 * Throws if the ensemble's directory already has subdirectories (`serverN`) for more servers than
 * the command line asks for.
 */
async function refuseOthers(disk: Disk, asked: EnsembleAsked, count: number): Promise<void> {
  const names = await disk.list(asked.directory)
  const beyond = names.filter(name => Number(/^server(\d+)$/.exec(name)?.[1] ?? 0) > count)
  if (beyond.length === 0) return
  throw new InputError(
    `${asked.directory} holds ${beyond.join(', ')} of a bigger ensemble than the ${count} servers` +
      ' requested; request the existing number of servers, or choose another directory',
  )
}

/** Without this check, a wrong id would be reported as a conflict between two client ports. */
async function checkMyId(disk: Disk, { id, file }: LocalServer): Promise<void> {
  const config = await readZooCfg(disk, file, { isCopy: true })
  const path = `${config.dataDir}/myid`
  const bytes = await readFile(disk, path, MYID_BYTES_MAX)
  // Reading zoo.cfg for a start reports a missing file.
  const found = bytes === undefined ? id : parseMyId(bytes, path, config)
  if (found !== id) throw new InputError(`${path} says ${found}, expected ${id}`)
}

function checkMember(config: ServerConfig, planned: LocalServer, asked: EnsembleAsked): void {
  const { quorum } = config
  const voters = quorum?.verifier.voters.size ?? 0
  const observers = (quorum?.verifier.servers.size ?? 0) - voters
  if (voters !== asked.votersCount || observers !== asked.observersCount) {
    throw new InputError(
      `${planned.file} belongs to an ensemble of ${voters} servers and ${observers} observers,` +
        ` but ${asked.votersCount} and ${asked.observersCount} were requested; request the existing` +
        ' numbers, or choose another directory',
    )
  }
  const { clientPort } = asked
  if (planned.id !== 1 || clientPort === undefined) return
  if (config.clientAddress.port === clientPort) return
  throw new InputError(
    `${planned.file} serves clients on ${formatAddress(config.clientAddress)}, but port` +
      ` ${clientPort} was requested; omit --client-port, or choose another directory`,
  )
}
