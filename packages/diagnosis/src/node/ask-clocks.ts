/**
 * Reads the clocks of the NameNode and JournalNode hosts from the Date header of their web ports.
 */
import {
  ConfigurationError,
  httpPolicy,
  JOURNALNODE_KEYS,
  openWebAccess,
  webUrl,
  type Configuration,
  type InitiatorCredential,
} from '@baton/hadoop'
import { formatAddress, type HttpAccess, type Runtime } from '@baton/runtime'
import { askHttp, HttpError } from '@baton/runtime/http-client'
import { listQuorums } from '../core/check/site-rules.ts'
import { nameNodesOf } from '../core/check/name-nodes.ts'
import type { Running } from '../core/check/facts.ts'

const ANSWER_WITHIN_MS = 2_000

type Clocks = Pick<Running, 'clocks' | 'unreadableClocks'>

export async function askClocks(
  runtime: Runtime,
  conf: Configuration,
  credential: InitiatorCredential,
): Promise<Clocks> {
  const webs = listWebUrls(conf)
  try {
    const access = await openWebAccess({ conf, runtime, credential })
    const answers = await Promise.all(webs.map(web => askClock(access, web)))
    return {
      clocks: answers.flatMap(({ clocks }) => clocks),
      unreadableClocks: answers.flatMap(({ unreadableClocks }) => unreadableClocks),
    }
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    // The TLS key stores cannot be opened. Report every clock as unreadable instead of throwing, so
    // that the rest of `baton check` still runs.
    const unreadableClocks = webs.map(web => ({ host: hostOf(web), why: error.message }))
    return { clocks: [], unreadableClocks }
  }
}

/** Returns one web URL for each host of a NameNode or JournalNode. */
function listWebUrls(conf: Configuration): readonly string[] {
  const scheme = httpPolicy(conf).http ? 'http' : 'https'
  const nameNodes = nameNodesOf(conf).map(node => webUrl(conf, node.nameserviceId, node.namenodeId))
  const { port } = conf.read(JOURNALNODE_KEYS[scheme])
  const journalNodes = listQuorums(conf)
    .filter(({ what }) => what === 'JournalNodes')
    .flatMap(({ all }) => all.map(({ host }) => `${scheme}://${formatAddress({ host, port })}`))
  const all = [...nameNodes, ...journalNodes]
  return [...new Map(all.map(web => [hostOf(web), web])).values()]
}

function hostOf(web: string): string {
  return web.replaceAll(/^.*\/\/|:\d+$/g, '')
}

/** Reads a host's clock from the Date header, which has a resolution of one second. */
async function askClock(access: HttpAccess, web: string): Promise<Clocks> {
  const host = hostOf(web)
  const before = Date.now()
  const question = { method: 'HEAD', withinMs: ANSWER_WITHIN_MS, bytesMax: 0 } as const
  try {
    const { header } = await askHttp(access, web, question)
    const reportedMs = Date.parse(header('date') ?? '')
    if (Number.isNaN(reportedMs)) return { clocks: [], unreadableClocks: [] }
    // The remote host read its clock at some moment during the request, and rounded the time down
    // to seconds for the Date header. So only a range is known for the offset between its clock and
    // ours. Use the value in that range that is closest to zero, to avoid false warnings.
    const aheadMs = Math.max(0, reportedMs - Date.now()) + Math.min(0, reportedMs + 1_000 - before)
    return { clocks: [{ host, aheadMs }], unreadableClocks: [] }
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    // Report the clock as unreadable only if the request failed because of TLS. If the web port is
    // simply down, the host is left out of the clock comparison without a message.
    const { fault: why } = error
    return { clocks: [], unreadableClocks: why === undefined ? [] : [{ host, why }] }
  }
}
