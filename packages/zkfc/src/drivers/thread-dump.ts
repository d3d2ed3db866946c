/** What is read at the web port of our NameNode, where its process does not answer otherwise. */
import { HttpError, requestHttp } from '@baton/runtime'
import type { GetWebTicket, HttpAccess, Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config.ts'
import type { ProgressSample } from '../core/inputs-and-effects.ts'
import type { HaServiceTarget } from '../ha-service-target.ts'

export interface NameNodeWeb {
  readonly access: HttpAccess
  /** `scheme://host:port` */
  readonly url: string
}

/** `ticketFor`: undefined where Kerberos is off. */
export function nameNodeWeb(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  { web: url }: HaServiceTarget,
  tls: ZkfcConfig['webTls'],
  ticketFor: GetWebTicket | undefined,
): NameNodeWeb {
  const httpsNetwork = tls && network.secured(tls)
  return { access: { clock, network, httpsNetwork, ticketFor }, url }
}

interface Limits {
  readonly timeoutMs: number
  readonly bytesMax: number
}

/**
 * The NameNode's stacks, `GET /stacks` on its web port: a last look at a process that does not
 * answer. Asked for after the election was left, awaited by nobody, and small: at most `bytesMax`
 * bytes are kept, within `timeoutMs` in all. Undefined where nothing came.
 */
export function fetchThreadDump(web: NameNodeWeb, limits: Limits): Promise<string | undefined> {
  return fetchText(web, '/stacks', limits)
}

const TXID_LIMITS: Limits = { timeoutMs: 500, bytesMax: 4096 }
const TXID_BEAN = '/jmx?get=Hadoop:service=NameNode,name=NameNodeInfo::JournalTransactionInfo'

/** Of the newest edit that it wrote or read. It needs no lock for that, nor a thread that serves RPC. */
export async function fetchTxid(
  web: NameNodeWeb,
  limits = TXID_LIMITS,
): Promise<number | undefined> {
  const text = await fetchText(web, TXID_BEAN, limits)
  const txid = /LastAppliedOrWrittenTxId\W+(\d+)/.exec(text ?? '')?.[1]
  return txid === undefined ? undefined : Number(txid)
}

const PROGRESS_LIMITS: Limits = { timeoutMs: 5000, bytesMax: 4096 }

/** Reads single attributes, because other attributes of these beans wait for the namespace lock. */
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

/** What has come of it will do, where the time or the bytes run out. */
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
