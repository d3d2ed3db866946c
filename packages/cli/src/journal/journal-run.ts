/**
 * Shared code of the `baton journal` commands: selects the journal and queries its JournalNodes.
 */
import { setMaxListeners } from 'node:events'
import { adviceOnRights } from '@baton/diagnosis/status'
import {
  commandCompleter,
  internalNameServiceId,
  isKerberosOn,
  openKerberosLogIn,
  openWebAccess,
  requireOffered,
} from '@baton/hadoop'
import type { Configuration, LogIn } from '@baton/hadoop'
import type { BuiltCommand } from '@baton/hadoop/cluster-commands'
import { httpFetch, resolveJournalNodes, peersOf, withNameService } from '@baton/journal'
import type { JournalPeers, PeerJournal, PeerTools, SegmentFetch, SilentPeer } from '@baton/journal'
import { NetworkError } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { IdleConnections } from '@baton/runtime/http-client'
import { askAll } from '@baton/journal/inspection/ask-all'
import { InputError } from '@baton/runtime/command-errors'
import { printWarnings, type CliIo } from '../shared/io/cli-io.ts'
import { openLogin, openReadingLogin, type Login } from '../shared/cluster/command-login.ts'
import { ipcClients } from '../shared/cluster/ipc-clients.ts'

export interface JournalOptions {
  readonly ns?: string
  readonly journal?: string
  readonly dir?: string
  readonly from?: number
  readonly json?: true
  readonly segments?: true
  readonly verbose?: true
  readonly follow?: true
  readonly dryRun?: true
}

export interface LocalRun {
  readonly io: CliIo
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly options: JournalOptions
}

export interface JournalRun extends LocalRun {
  readonly login: Login
}

/** Selects the journal that `-ns` or `--journal` names, or the only journal of this cluster. */
export async function selectJournal(run: LocalRun): Promise<JournalPeers> {
  const { conf, io, options } = run
  requireOffered(conf, ['rpc'])
  const all = peersOf(conf, text => printWarnings(io, [text]))
  const ids = all.map(({ journalId }) => journalId).join(', ')
  const { ns, journal } = options
  const found = all.filter(
    ({ journalId, nameServiceId }) =>
      (journal === undefined || journalId === journal) &&
      // If the shared edits directory is configured without a nameservice id, it belongs to the
      // cluster's only nameservice. So accept that journal for any value of -ns.
      (ns === undefined || nameServiceId === undefined || nameServiceId === ns),
  )
  const [only] = found
  if (only === undefined) {
    const wanted =
      journal === undefined
        ? `no journal${ns === undefined ? '' : ` of ${ns}`}`
        : `no journal ${journal}`
    const known = ids === '' ? 'contains no qjournal:// URI' : `names ${ids}`
    throw new InputError(`${wanted}: dfs.namenode.shared.edits.dir ${known}`)
  }
  if (found.length === 1) return resolved(run, only)
  const internal = internalNameServiceId(conf)
  const [own, ...more] = found.filter(({ nameServiceId }) => nameServiceId === internal)
  if (internal !== undefined && own !== undefined && more.length === 0) return resolved(run, own)
  throw new InputError(`several journals (${ids}):`, 'name one with -ns, or with --journal ID')
}

async function resolved(
  { conf, runtime, options }: LocalRun,
  peers: JournalPeers,
): Promise<JournalPeers> {
  const named = withNameService(conf, peers, options.ns)
  if (!named.ok) throw new InputError(`${named.reason}, or use -ns`)
  try {
    return await resolveJournalNodes(runtime.network, named.value)
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    const key = 'dfs.namenode.edits.qjournals.resolution-enabled'
    throw new InputError(`${error.message}; with ${key}, every host name must resolve`)
  }
}

/**
 * Chooses the login for the JournalNodes, which usually admit only the principal of a NameNode.
 * If they deny that login, the user is told what helps.
 */
export async function logInToJournal(run: LocalRun, command: BuiltCommand): Promise<JournalRun> {
  const { io, conf, options } = run
  const mayDeny = isKerberosOn(conf) || conf.getBoolean('hadoop.security.authorization', false)
  if (!mayDeny) return { ...run, login: await openLogin(io, conf) }
  const peers = await selectJournal(run)
  const listDenials = async (login: Login): Promise<readonly SilentPeer[]> => {
    const answers = await withTools({ ...run, login }, tools => askAll(tools, peers, 1))
    return answers.every(one => 'why' in one) ? answers.filter(one => one.isDenied) : []
  }
  const login = await openReadingLogin(io, conf, async one => (await listDenials(one)).length)
  const [denial] = login.caller.isNameNode ? [] : await listDenials(login)
  if (denial !== undefined) {
    const remedy = commandCompleter(conf, options.ns)(adviceOnRights(conf, login.caller, command))
    io.stderr(`${login.caller.name} may not ask the JournalNodes; ${remedy}\n`, { remedy })
  }
  return { ...run, login }
}

export async function openAccess(
  { conf, runtime, login }: JournalRun,
  idleConnections?: IdleConnections,
): Promise<{
  readonly logIn: LogIn | undefined
  readonly fetch: SegmentFetch
}> {
  const options = { conf, runtime, credential: login.credential }
  const logIn = await openKerberosLogIn(options)
  return { logIn, fetch: httpFetch({ ...(await openWebAccess(options)), idleConnections }) }
}

/** Runs `task` with an RPC client for the JournalNodes, and closes the client afterwards. */
export async function withTools<T>(
  run: JournalRun,
  task: (tools: PeerTools) => Promise<T>,
): Promise<T> {
  const idleConnections = new IdleConnections()
  const { fetch } = await openAccess(run, idleConnections)
  const client = (await ipcClients(run.io, run.conf, run.login))()
  try {
    const { signal } = new AbortController()
    // Each running download listens to the signal, and Node 20 warns of a leak above ten listeners.
    setMaxListeners(0, signal)
    return await task({ client, fetch, signal })
  } finally {
    client.close()
    idleConnections.close()
  }
}

/** Queries the state of every JournalNode of the journal. `newestCount` is that of `askPeer`. */
export async function askJournal(
  run: JournalRun,
  newestCount?: number,
): Promise<{
  readonly peers: JournalPeers
  readonly answers: readonly (PeerJournal | SilentPeer)[]
  readonly answered: readonly PeerJournal[]
}> {
  const peers = await selectJournal(run)
  const answers = await withTools(run, tools => askAll(tools, peers, newestCount))
  return { peers, answers, answered: answers.filter(answer => 'info' in answer) }
}
