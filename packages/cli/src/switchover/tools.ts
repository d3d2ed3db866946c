/** What it takes to look at a nameservice, to ask its controllers, and to have them move the role. */
import type { NameserviceStatus, NameserviceWatch } from '@baton/console/status'
import { requireOffered, zkfcAddress, type Configuration, type IpcClient } from '@baton/hadoop'
import { assert, type Runtime } from '@baton/runtime'
import { contextOf, ControlClient, type ControllerEvent } from '@baton/zkfc'
import type { CliIo } from '../cli-io.ts'
import type { GenericOptions } from '../generic-options.ts'
import { collectEvents } from '../history/collect-events.ts'
import { ipcClients } from '../ipc-clients.ts'
import { loadNearest } from '../load-nearest.ts'
import { oneNameservice } from '../named-nameservice.ts'
import { withWatches } from '../status/watches.ts'

export const CONTROL_LIMITS = { rpcTimeoutMs: 2_000, connectTimeoutMs: 2_000 }

export interface Tools {
  readonly io: CliIo
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly nameservice: string
  readonly watch: NameserviceWatch
  readonly client: IpcClient
  /** One more, which whoever asks for it closes. */
  readonly openClient: () => IpcClient
}

/** Closes them when `task` has ended. Rejects with `ConfigurationError` or `GssError`. */
export async function withTools<T>(
  io: CliIo,
  generic: GenericOptions,
  { ns, reason }: { readonly ns?: string; readonly reason?: string },
  task: (tools: Tools) => Promise<T>,
): Promise<T> {
  const conf = await loadNearest(io, generic)
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const nameservice = oneNameservice(conf, ns)
  return withWatches(io, conf, nameservice, async ([watch]) => {
    assert(watch !== undefined, 'a nameservice that is named has its watch')
    const openClient = await ipcClients(io, conf, contextOf(reason))
    const client = openClient()
    try {
      return await task({ io, runtime, conf, nameservice, watch, client, openClient })
    } finally {
      client.close()
    }
  })
}

/** Of all who can be asked, and of this host's files; oldest first. */
export async function eventsOf({
  conf,
  runtime,
  nameservice,
  watch,
}: Tools): Promise<readonly ControllerEvent[]> {
  const pages = await Promise.all(watch.nameNodeIds.map(id => watch.askEvents(id, {})))
  const asked = pages.map(page => page?.events ?? [])
  return (await collectEvents(conf, runtime, nameservice, asked)).events
}

const ILLEGAL_ARGUMENT = 'java.lang.IllegalArgumentException'

/**
 * Why that controller obeys nobody who asks as we do; undefined: it would, or does not tell. It is
 * asked to end the pause of a NameNode that there is not: who may not act is denied before that
 * is looked at, and for who may nothing changes.
 */
export async function refusalOf(
  { conf, nameservice, client }: Tools,
  namenodeId: string,
): Promise<string | undefined> {
  const address = zkfcAddress(conf, nameservice, namenodeId)
  const answer = await new ControlClient(client, CONTROL_LIMITS).resume(address, { namenodeId: '' })
  const isDenied = answer.kind === 'refused' && answer.error.className !== ILLEGAL_ARGUMENT
  return isDenied ? answer.why : undefined
}

export function isActive({ nameNodes }: NameserviceStatus, id: string): boolean {
  return nameNodes.some(node => node.id === id && node.state === 'active')
}
