/** The connections that a switchover or a drill uses to query and command the controllers. */
import { adviceOnRights, type StatusJson, type NameserviceWatch } from '@baton/diagnosis/status'
import {
  commandCompleter,
  type CompleteCommands,
  requireOffered,
  zkfcAddress,
  type Configuration,
  type IpcClient,
} from '@baton/hadoop'
import type { BuiltCommand } from '@baton/hadoop/cluster-commands'
import { assert, type Runtime } from '@baton/runtime'
import { formatCallerContext, ControlClient, type ControllerEvent } from '@baton/zkfc'
import { collectEvents } from '@baton/diagnosis/history/collect-events'
import type { CliIo } from '../io/cli-io.ts'
import type { GenericOptions } from '../command-line/generic-options.ts'
import { openLogin, type Login } from '../cluster/command-login.ts'
import { ipcClients } from '../cluster/ipc-clients.ts'
import { loadNearest } from '../cluster/load-nearest.ts'
import { skipRouters } from '../cluster/routers.ts'
import { oneNameservice } from '../cluster/named-nameservice.ts'
import { withWatches } from '../cluster/watches.ts'

export const CONTROL_LIMITS = { rpcTimeoutMs: 2_000, connectTimeoutMs: 2_000 }

/** The login is that for changes. Only `watch` may have another one. */
export interface Tools extends Login {
  readonly io: CliIo
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly nameservice: string
  readonly completeCommands: CompleteCommands
  /** What to do if a controller denies a change to the caller. */
  readonly adviceOnDenial: string
  readonly watch: NameserviceWatch
  readonly client: IpcClient
  /** Opens an additional Hadoop RPC client, which the caller must close. */
  readonly openClient: () => IpcClient
}

/**
 * Runs `task` with the clients that query and command the controllers, and closes the clients
 * afterwards. Rejects with `ConfigurationError` or `GssError`.
 */
export async function withTools<T>(
  io: CliIo,
  generic: GenericOptions,
  {
    ns,
    reason,
    command,
  }: { readonly ns?: string; readonly reason?: string; readonly command: BuiltCommand },
  task: (tools: Tools) => Promise<T>,
): Promise<T> {
  const conf = await skipRouters(io, await loadNearest(io, generic), { ns })
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const nameservice = oneNameservice(conf, ns)
  return withWatches(io, conf, nameservice, async ([watch]) => {
    assert(watch !== undefined, 'a nameservice that was selected by name must have a watch')
    const login = await openLogin(io, conf)
    const openClient = await ipcClients(io, conf, login, formatCallerContext(reason))
    const client = openClient()
    const completeCommands = commandCompleter(conf, nameservice)
    try {
      return await task({
        ...login,
        adviceOnDenial: `${adviceOnRights(conf, login.caller, command)}. Other users must be in dfs.cluster.administrators`,
        io,
        runtime,
        conf,
        nameservice,
        completeCommands,
        watch,
        client,
        openClient,
      })
    } finally {
      client.close()
    }
  })
}

/** Returns the events from all reachable controllers and from this host's files, oldest first. */
export async function fetchAllEvents({
  conf,
  runtime,
  nameservice,
  watch,
}: Tools): Promise<readonly ControllerEvent[]> {
  const ask = () =>
    Promise.all(watch.nameNodeIds.map(async id => (await watch.askEvents(id, {}))?.events ?? []))
  return (await collectEvents(conf, runtime, nameservice, { ask })).events
}

const ILLEGAL_ARGUMENT = 'java.lang.IllegalArgumentException'

/**
 * Tests whether a controller accepts commands from this user. If the controller denies access, this
 * returns its reason. If it allows access, is down or is Hadoop's, this returns undefined. As a test, the
 * function sends a `resume` request for a NameNode that does not exist. That request can never
 * change anything. It still reveals a denial, because the controller checks the user's access
 * before it checks the NameNode's name.
 */
export async function probeAccess(
  { conf, nameservice, client }: Tools,
  namenodeId: string,
): Promise<string | undefined> {
  const address = zkfcAddress(conf, nameservice, namenodeId)
  const answer = await new ControlClient(client, CONTROL_LIMITS).resume(address, { namenodeId: '' })
  if (answer.kind === 'answered' || answer.kind === 'foreign') return undefined
  const isDenied =
    answer.kind === 'refused'
      ? answer.error.className !== ILLEGAL_ARGUMENT
      : answer.error.code === 'login'
  return isDenied ? answer.why : undefined
}

export function isActive({ nameNodes }: StatusJson, id: string): boolean {
  return nameNodes.some(node => node.id === id && node.state === 'active')
}
