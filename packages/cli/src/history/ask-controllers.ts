import { adviceOnRights } from '@baton/diagnosis/status'
import {
  commandCompleter,
  ConfigurationError,
  getNameNodeIds,
  GssError,
  isAutomaticFailoverEnabled,
  isDenial,
  ownNameServiceIds,
  requireOffered,
  zkfcAddress,
  type Configuration,
} from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { Address } from '@baton/runtime'
import { ControlClient, type ControllerEvent } from '@baton/zkfc'
import type { CliIo } from '../shared/io/cli-io.ts'
import { openReadingLogin, type Login } from '../shared/cluster/command-login.ts'
import { ipcClients } from '../shared/cluster/ipc-clients.ts'
import { wantsScriptOutput } from '../shared/cluster/script-output.ts'

const ANSWER_WITHIN_MS = 2_000
const LIMITS = { rpcTimeoutMs: ANSWER_WITHIN_MS, connectTimeoutMs: ANSWER_WITHIN_MS }

export interface Asked {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly events: readonly ControllerEvent[]
  /** Present if the controller did not return all its events. Only a denial has a `remedy`. */
  readonly gap?: { readonly isHadoops: boolean; readonly why: string; readonly remedy?: string }
}

/**
 * Fetches the stored events of every failover controller over RPC. Most of the events in `own`,
 * which were read from this host's files, are not fetched again.
 */
export async function askControllers(
  io: CliIo,
  conf: Configuration,
  nameservice: string | undefined,
  own: readonly ControllerEvent[],
): Promise<readonly Asked[]> {
  const nameservices = nameservice === undefined ? ownNameServiceIds(conf) : [nameservice]
  try {
    const controllers = nameservices
      .filter(id => isAutomaticFailoverEnabled(conf, id))
      .flatMap(nameserviceId =>
        getNameNodeIds(conf, nameserviceId).map(namenodeId => ({
          nameserviceId,
          namenodeId,
          address: zkfcAddress(conf, nameserviceId, namenodeId),
        })),
      )
    if (controllers.length === 0) return []
    requireOffered(conf, ['rpc'])
    const ask = async (login: Login): Promise<readonly Asked[]> => {
      const client = (await ipcClients(io, conf, login))()
      const control = new ControlClient(client, LIMITS)
      const remedy = commandCompleter(
        conf,
        nameservice,
      )(adviceOnRights(conf, login.caller, batonCmd('history')))
      const asked = controllers.map(async ({ address, ...ids }) => ({
        ...ids,
        ...(await fetchEvents(control, address, remedy, wantsScriptOutput(io), own)),
      }))
      return Promise.all(asked).finally(() => client.close())
    }
    const countDenials = async (login: Login): Promise<number> =>
      (await ask(login)).filter(({ gap }) => gap?.remedy).length
    return await ask(await openReadingLogin(io, conf, countDenials))
  } catch (error) {
    if (error instanceof ConfigurationError || error instanceof GssError) return []
    throw error
  }
}

/** Says for each controller that did not return its events why they may be missing. */
export function describeGaps(asked: readonly Asked[]): readonly string[] {
  const hasSeveral = new Set(asked.map(({ nameserviceId }) => nameserviceId)).size > 1
  const denial = asked.find(({ gap }) => gap?.remedy)?.gap
  return asked.flatMap(({ nameserviceId, namenodeId, gap }) => {
    if (gap === undefined) return []
    if (gap === denial)
      return `this user may not ask the controllers, so events may be missing (${gap.why}); ${gap.remedy}`
    if (gap.remedy) return []
    const who = `the controller of ${namenodeId}${hasSeveral ? ` in ${nameserviceId}` : ''}`
    return gap.isHadoops
      ? `${who} is Hadoop's own, which keeps no history. Its log has its failovers`
      : `${who} could not be asked, so a freeze, a kill or a reason may be missing (${gap.why})`
  })
}

async function fetchEvents(
  control: ControlClient,
  address: Address,
  remedy: string,
  wantsOutput: boolean,
  own: readonly ControllerEvent[],
): Promise<Pick<Asked, 'events' | 'gap'>> {
  const pages: (readonly ControllerEvent[])[] = []
  let answer = await control.getEvents(address, { sinceMs: 0, wantsOutput })
  while (answer.kind === 'answered') {
    const { events, next, hasMore } = answer.value
    pages.push(events)
    if (!hasMore) return { events: pages.flat() }
    const sinceMs = pages.length === 1 ? findKnownUntil(events, own) : undefined
    const position = sinceMs === undefined ? { after: next } : { sinceMs }
    answer = await control.getEvents(address, { ...position, wantsOutput })
  }
  const gap = { isHadoops: answer.kind === 'foreign', why: answer.why }
  return { events: pages.flat(), gap: isDenial(answer.error) ? { ...gap, remedy } : gap }
}

/**
 * If `own` has the oldest event of a controller, it was read from that controller's files. This
 * function then returns the time of the controller's last event in `own`.
 */
function findKnownUntil(
  [oldest]: readonly ControllerEvent[],
  own: readonly ControllerEvent[],
): number | undefined {
  const isSameController = ({ nameserviceId, namenodeId }: ControllerEvent): boolean =>
    nameserviceId === oldest?.nameserviceId && namenodeId === oldest.namenodeId
  const hasOldest = own.some(event => event.at === oldest?.at && isSameController(event))
  return hasOldest ? own.findLast(isSameController)?.at : undefined
}
