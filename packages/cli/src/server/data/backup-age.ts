/** Finds out whether a backup lacks writes that its server or its ensemble has confirmed. */
import { realpath } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { askWord, readSrvr, type WordAnswer } from '@baton/client'
import { notReadable } from '@baton/host/access/readable-files'
import { findDaemons } from '@baton/host/daemons/daemons'
import {
  ignoring,
  DiskError,
  NetworkError,
  parseAddress,
  type Address,
  type Runtime,
} from '@baton/runtime'
import { ConfigError, dataDirectories, directoryUser, isWildcard, readZooCfg } from '@baton/server'
import type { QuorumConfig, ServerConfig } from '@baton/server'
import type { Invocation } from '../../shared/command-line/invocation.ts'

const CONNECT_MS_MAX = 1_000
/** Each attempt waits for a second, which a long garbage collection may exceed. */
const ATTEMPTS_MAX = 5
const COUNTER_RANGE = 2 ** 32

export interface ServerStanding {
  /** Why the server's files may lack confirmed writes, or undefined if nothing shows that. */
  readonly whyOld: string | undefined
  /** The zxid of the last write that the server has applied, or 0 if that is unknown. */
  readonly appliedZxid: number
}

const FAULTS: readonly (readonly [(srvr: ReturnType<typeof readSrvr>) => boolean, string])[] = [
  [({ isDiskHung }) => isDiskHung, 'the disk of this server hangs'],
  [
    srvr => (srvr.isNotServing && !srvr.leadsWithoutClients) || srvr.mode === 'read-only',
    'this server has no leader',
  ],
  [({ hasOtherTree }) => hasOtherTree, "the data of this server differs from its leader's"],
]

type Server = Pick<ServerConfig, 'clientAddress'> & Partial<Pick<ServerConfig, 'quorum'>>

/** Finds the server that runs on the files in `directory`. Baton's holds a lock there, and Apache's does not. */
export async function findServerOf(
  { io, runtime: { disk } }: Invocation,
  directory: string,
): Promise<Server | undefined> {
  // A backup must also work from a read-only mount, and beside another user's server.
  const ifClosed = ignoring(DiskError, ConfigError)
  const real = await realpath(directory)
  const dataDir = dirname(real)
  const paths = { dataDir, dataLogDir: dataDir }
  // No server runs on a copy beside its files, such as `version-2.old`.
  if ((await realpath(dataDirectories(paths).snapshots).catch(notReadable)) !== real)
    return undefined
  const user = await directoryUser(disk, paths).catch(ifClosed)
  if (user?.holder !== undefined) return { clientAddress: parseAddress(user.holder.clientAddress) }
  for (const { conf, process } of await findDaemons(await io.host(), 'server')) {
    const options = { environment: {}, isForData: true }
    const config = await readZooCfg(disk, conf, options).catch(ifClosed)
    const own = config && (await realpath(resolve(process.cwd, config.dataDir)).catch(notReadable))
    if (own === dataDir) return config
  }
  return undefined
}

/** A server that turns the question away is assumed to be up to date. */
export async function askStanding(runtime: Runtime, server: Server): Promise<ServerStanding> {
  const { clientAddress, quorum } = server
  const host = isWildcard(clientAddress.host) ? 'localhost' : clientAddress.host
  let word = await askWord(runtime, { ...clientAddress, host }, 'srvr')
  // A port for TLS waits for a fifth byte, and then closes the connection unless it hangs.
  for (let count = 1; isUnanswered(word) && count < ATTEMPTS_MAX; count++)
    word = await askWord(runtime, { ...clientAddress, host }, 'srvr\n')
  if (isUnanswered(word))
    return { whyOld: 'this server does not answer, and may hang', appliedZxid: 0 }
  if (word.kind !== 'text') {
    const isLeftBehind = quorum !== undefined && (await runsWithoutThisServer(runtime, quorum))
    const whyOld = isLeftBehind ? 'this server is stopped, while a majority runs' : undefined
    return { whyOld, appliedZxid: 0 }
  }
  const srvr = readSrvr(word.text)
  const zxid = Number(srvr.zxid ?? 0)
  return {
    whyOld: FAULTS.find(([applies]) => applies(srvr))?.[1],
    // A new leader reports the first zxid of its epoch, which is no write.
    appliedZxid: zxid % COUNTER_RANGE === 0 ? 0 : zxid,
  }
}

/** The kernel accepts the connections of a hung server until its backlog is full, and then drops them. */
function isUnanswered(word: WordAnswer): boolean {
  return word.kind === 'silent' || (word.kind === 'unreached' && word.code === 'ETIMEDOUT')
}

/** Tries the election ports, because the list of servers need not name any client port. */
async function runsWithoutThisServer(
  runtime: Runtime,
  { myId, verifier }: QuorumConfig,
): Promise<boolean> {
  const own = verifier.servers.get(myId)
  if (own === undefined || (await isListening(runtime, own.electionAddress)) !== false) return false
  const others = [...verifier.servers.values()].filter(({ sid }) => sid !== myId)
  const listen = await Promise.all(others.map(one => isListening(runtime, one.electionAddress)))
  return verifier.containsQuorum(new Set(others.filter((_, at) => listen[at]).map(one => one.sid)))
}

/** Returns undefined if the host neither accepts nor refuses the connection. */
async function isListening({ network }: Runtime, address: Address): Promise<boolean | undefined> {
  try {
    const connection = await network.connect(address, { timeoutMs: CONNECT_MS_MAX })
    connection.close('the port is open')
    return true
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return error.code === 'ECONNREFUSED' ? false : undefined
  }
}
