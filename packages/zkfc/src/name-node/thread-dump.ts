/**
 * Reads from the web port of our NameNode, which works even when its RPC server does not answer.
 */
import { HttpError, requestHttp } from '@baton/runtime'
import type { HttpAccess, Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config/config.ts'
import type { ProgressSample } from '../core/inputs-and-effects.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'

export interface NameNodeWeb {
  readonly access: HttpAccess
  /** The URL of the web port, as `scheme://host:port`. */
  readonly url: string
}

/** Sets up HTTP access to the NameNode's web port. `ticketFor` is undefined if Kerberos is off. */
export function nameNodeWeb(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  { web: url }: HaServiceTarget,
  tls: ZkfcConfig['webTls'],
  more: Pick<HttpAccess, 'ticketFor' | 'onStatus'>,
): NameNodeWeb {
  const httpsNetwork = tls && network.secured(tls)
  return { access: { clock, network, httpsNetwork, ...more }, url }
}

interface Limits {
  readonly timeoutMs: number
  readonly bytesMax: number
}

/**
 * Fetches the NameNode's thread dump from `/stacks`, to help diagnose why it does not answer. This
 * runs in the background after the controller has left the election. It keeps at most `bytesMax`
 * bytes, and resolves to undefined if nothing arrives within `timeoutMs`.
 */
export function fetchThreadDump(web: NameNodeWeb, limits: Limits): Promise<string | undefined> {
  return fetchText(web, '/stacks', limits)
}

const TXID_LIMITS: Limits = { timeoutMs: 500, bytesMax: 4096 }
const TXID_BEAN = '/jmx?get=Hadoop:service=NameNode,name=NameNodeInfo::JournalTransactionInfo'

/**
 * Fetches the txid of the last edit that the NameNode has written or applied. The request goes to
 * the web port, and works even if the namespace lock or all RPC handlers are blocked.
 */
export async function fetchTxid(
  web: NameNodeWeb,
  limits = TXID_LIMITS,
): Promise<number | undefined> {
  const text = await fetchText(web, TXID_BEAN, limits)
  const txid = /LastAppliedOrWrittenTxId\W+(\d+)/.exec(text ?? '')?.[1]
  return txid === undefined ? undefined : Number(txid)
}

const JOURNAL_LIMITS: Limits = { timeoutMs: 2000, bytesMax: 65_536 }
const JOURNAL_BEAN = '/jmx?get=Hadoop:service=NameNode,name=NameNodeInfo::NameJournalStatus'

/**
 * Finds out whether the active NameNode has edits that no majority of the JournalNodes has
 * confirmed. Resolves to undefined if it does not say. Neither request waits for the edit log.
 */
export async function fetchHasUnsyncedEdits(web: NameNodeWeb): Promise<boolean | undefined> {
  // In this order, an edit that is confirmed between the two requests counts as synced.
  const txid = await fetchTxid(web, JOURNAL_LIMITS)
  if (txid === undefined) return undefined
  const status = (await fetchText(web, JOURNAL_BEAN, JOURNAL_LIMITS)) ?? ''
  // Hadoop's `IPCLoggerChannel.appendReport` writes these words for each JournalNode.
  const confirmed = [...status.matchAll(/Written txid (\d+)/g)].map(([, digits]) => Number(digits))
  if (confirmed.length === 0) return undefined
  return confirmed.filter(each => each >= txid).length <= confirmed.length / 2
}

const PROGRESS_LIMITS: Limits = { timeoutMs: 5000, bytesMax: 4096 }

/**
 * Fetches the txid, file count and CPU time from `/jmx`. It reads single attributes, because other
 * attributes of the same beans wait for the namespace lock.
 */
export async function fetchProgress(web: NameNodeWeb): Promise<ProgressSample | undefined> {
  const [txid, fileCount, cpuNanos] = await Promise.all([
    fetchTxid(web, PROGRESS_LIMITS),
    fetchNumber(web, 'Hadoop:service=NameNode,name=FSNamesystemState', 'FilesTotal'),
    fetchNumber(web, 'java.lang:type=OperatingSystem', 'ProcessCpuTime'),
  ])
  if (txid === undefined || fileCount === undefined || cpuNanos === undefined) return undefined
  return { txid, fileCount, cpuMs: cpuNanos / 1e6 }
}

async function fetchNumber(
  web: NameNodeWeb,
  bean: string,
  attribute: string,
): Promise<number | undefined> {
  const text = await fetchText(web, `/jmx?get=${bean}::${attribute}`, PROGRESS_LIMITS)
  const digits = new RegExp(`"${attribute}"\\s*:\\s*(\\d+)`).exec(text ?? '')?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/**
 * Fetches a page from the NameNode's web port. At the time or size limit, it returns the part of
 * the body that has arrived.
 */
async function fetchText(
  { access, url }: NameNodeWeb,
  path: string,
  { timeoutMs: withinMs, bytesMax }: Limits,
): Promise<string | undefined> {
  const decoder = new TextDecoder()
  let text = ''
  let leftBytes = bytesMax
  try {
    await requestHttp(access, url + path, { withinMs }, async ({ status, body }) => {
      if (status !== 200) return
      for await (const bytes of body) {
        text += decoder.decode(bytes.subarray(0, leftBytes), { stream: true })
        leftBytes -= bytes.length
        if (leftBytes <= 0) break
      }
    })
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
  }
  return text === '' ? undefined : text
}
