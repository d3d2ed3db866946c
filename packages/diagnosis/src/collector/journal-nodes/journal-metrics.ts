/** Reads from a JournalNode's `/jmx` which journals it keeps, and what it has written to them. */
import { httpPolicy, JOURNALNODE_KEYS, journalNodeBean, journalNodeSoftware } from '@baton/hadoop'
import { parseJournalBean, readBean } from '@baton/hadoop'
import type { Configuration, WebAccess, WebEndpoint } from '@baton/hadoop'
import type { JournalNodeMetrics } from '../../core/facts/observation.ts'
import { hostOf, portOf } from '../../core/facts/answers.ts'
import { ANSWER_WITHIN_MS, type Answer } from '../../core/facts/facts.ts'
import { silent } from '../answer-of.ts'
import { toBeanError } from '../ask-bean.ts'
import type { Viewpoint } from '../hosts/shared-hosts.ts'

/** What all questions before a stop share. */
export interface StopTools extends Viewpoint {
  readonly conf: Configuration
  readonly web: WebAccess
}

const JOURNAL_PREFIX = journalNodeBean('Journal-').name
const INFO = journalNodeBean('JournalNodeInfo').name

/** Without `knownUrl`, the JournalNode is assumed to have the web port of the site files. */
export async function askMetrics(
  tools: StopTools,
  { address, knownUrl }: { readonly address: string; readonly knownUrl: string | undefined },
): Promise<Answer<JournalNodeMetrics>> {
  const web = { access: tools.web, url: knownUrl ?? guessWebUrl(tools, address) }
  const { beans, failure } = await readBean(web, journalNodeBean('Journal*'), ANSWER_WITHIN_MS)
  if (failure !== undefined) {
    const { message: why } = toBeanError(failure)
    const isSilent = failure.kind === 'closed' || failure.kind === 'silent'
    return isSilent ? silent(why) : { kind: 'withheld', why }
  }
  const info = beans.find(({ name }) => name === INFO)
  const isOther = !knownUrl && portOf(String(info?.['HostAndPort'] ?? address)) !== portOf(address)
  if (info === undefined || isOther)
    return { kind: 'withheld', why: `it was not found at ${web.url}` }
  const journals = beans
    .filter(({ name }) => String(name).startsWith(JOURNAL_PREFIX))
    .map(bean => ({
      id: String(bean['name']).slice(JOURNAL_PREFIX.length),
      ...parseJournalBean(bean),
    }))
  const software = journalNodeSoftware(info)
  if (journals.length === 0 && software.implementation === 'java' && (await hidesMetrics(web)))
    return {
      kind: 'withheld',
      why: 'its metrics are off: see source.start_mbeans in hadoop-metrics2.properties',
    }
  const value = {
    software,
    startedAtMs: Number(info['JNStartedTimeInMillis']) || undefined,
    // Hadoop lists every directory, also `lost+found`.
    journalIds: (String(info['JournalsStatus']).match(/[^"]+(?=":\{)/g) ?? []).filter(isJournalId),
    journals,
  }
  return { kind: 'answered', value }
}

/** A missing bean shows that a journal is unused only if the JournalNode publishes other metrics. */
async function hidesMetrics(web: WebEndpoint): Promise<boolean> {
  const { failure } = await readBean(web, journalNodeBean('JvmMetrics'), ANSWER_WITHIN_MS)
  return failure?.kind === 'noBean'
}

export function isJournalId(name: string): boolean {
  return name !== 'lost+found' && !name.startsWith('.')
}

function guessWebUrl({ conf }: StopTools, address: string): string {
  const scheme = httpPolicy(conf).http ? 'http' : 'https'
  return `${scheme}://${hostOf(address)}:${conf.read(JOURNALNODE_KEYS[scheme]).port}`
}
