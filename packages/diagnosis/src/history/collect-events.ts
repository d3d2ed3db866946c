import { hdfsAccountCmd, inBackticks } from '@baton/hadoop/cluster-commands'
import { REDIS_URL } from '@baton/notifications/settings'
import { getNameNodeIds, getNameServiceIds, type Configuration } from '@baton/hadoop'
import { DiskError, NetworkError, parseAddress, type Runtime } from '@baton/runtime'
import { eventWithoutOutput, mergeEvents, readEventFiles, stateDirectories } from '@baton/zkfc'
import type { ControllerEvent, NameNodeIds } from '@baton/zkfc'

const CONNECT_MS_MAX = 1000

export interface Collected {
  /** All events without duplicates, oldest first. */
  readonly events: readonly ControllerEvent[]
  /** The events that were stored by controllers on this host. */
  readonly own: readonly ControllerEvent[]
  readonly nodes: NameNodeIds
  /** The directories in which controllers on this host may store their events. */
  readonly directories: readonly string[]
  /** Error messages about event files or a Redis server that could not be read. */
  readonly problems: readonly string[]
}

interface CollectOptions {
  /** Fetches events from the controllers over RPC. It may leave out `own`, the events of this host. */
  readonly ask?: (
    own: readonly ControllerEvent[],
  ) => Promise<readonly (readonly ControllerEvent[])[]>
  /** Keeps the output of scripts in the events of this host, whose files only its owner can read. */
  readonly wantsOutput?: boolean
}

/**
 * Merges the events that are stored on this host, the events in Redis if that is configured, and
 * the events that `ask` returns.
 */
export async function collectEvents(
  conf: Configuration,
  runtime: Pick<Runtime, 'disk' | 'network' | 'logger'>,
  nameservice: string | undefined,
  { ask, wantsOutput = false }: CollectOptions = {},
): Promise<Collected> {
  const problems: string[] = []
  const kept: (readonly ControllerEvent[])[] = []
  const directories = stateDirectories(conf)
  for (const directory of directories) {
    try {
      kept.push(await readEventFiles(runtime.disk, directory))
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const advice =
        error.code === 'EACCES'
          ? `: run this as the user of the controller: ${inBackticks(hdfsAccountCmd('baton …'))}`
          : ''
      problems.push(
        `the events of the controller in ${directory} cannot be read (${error.code})${advice}`,
      )
    }
  }
  const stored = kept.reduce((all, events) => all.concat(events), [])
  const own = wantsOutput ? stored : stored.map(eventWithoutOutput)
  const known = getNameServiceIds(conf)
  const wanted = nameservice === undefined ? known : [nameservice]
  const isWanted = (event: ControllerEvent): boolean =>
    nameservice === undefined || event.nameserviceId === nameservice
  const asked = (await ask?.(own)) ?? []
  const shared = await readShared({ conf, runtime }, wanted, problems)
  return {
    events: mergeEvents([own, shared, ...asked]).filter(isWanted),
    own: own.filter(isWanted),
    nodes: Object.fromEntries(known.map(id => [id, getNameNodeIds(conf, id)])),
    directories,
    problems,
  }
}

async function readShared(
  {
    conf,
    runtime,
  }: {
    readonly conf: Configuration
    readonly runtime: Pick<Runtime, 'disk' | 'network' | 'logger'>
  },
  nameservices: readonly string[],
  problems: string[],
): Promise<readonly ControllerEvent[]> {
  if (conf.read(REDIS_URL) === undefined) return []
  const { readSharedEvents } = await import('@baton/notifications')
  try {
    const found = await Promise.all(nameservices.map(id => readSharedEvents(conf, runtime, id)))
    return found.flatMap(events => events ?? [])
  } catch (error) {
    if (!(error instanceof Error)) throw error
    problems.push(`the events of all controllers cannot be read from Redis: ${error.message}`)
    return []
  }
}

/**
 * Finds the controllers on this host that are not running. Each one is returned as a string of the
 * form `nameservice namenode`. The stored events cannot show whether a controller is running,
 * because a killed controller records no final event. So this connects to each controller's port,
 * and counts the controller as stopped if the connection is refused.
 */
export async function stoppedControllers(
  own: readonly ControllerEvent[],
  { network }: Pick<Runtime, 'network'>,
): Promise<ReadonlySet<string>> {
  const addresses = new Map(
    own.flatMap(event => {
      const { kind, nameserviceId, namenodeId } = event
      return kind === 'controllerStarted'
        ? [[`${nameserviceId} ${namenodeId}`, event.rpcAddress] as const]
        : []
    }),
  )
  const probes = [...addresses].map(async ([name, address]) => {
    try {
      const options = { timeoutMs: CONNECT_MS_MAX }
      const connection = await network.connect(parseAddress(address), options)
      connection.close()
      return []
    } catch (error) {
      if (error instanceof NetworkError) return error.code === 'ECONNREFUSED' ? [name] : []
      throw error
    }
  })
  return new Set((await Promise.all(probes)).flat())
}
