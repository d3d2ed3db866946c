/**
 * Serves the JournalNode's web port: `/getJournal` for NameNodes and other JournalNodes (Java
 * `GetJournalEditServlet`), `/jmx` and `/prom` for monitoring, health checks, and a status page.
 */
import { PROMETHEUS_TYPE, textAnswer, within } from '@baton/runtime'
import type { HttpAnswer, HttpCaller } from '@baton/runtime'
import { HEADER_BYTES } from '../../core/edit-log/edit-log-ops.ts'
import { parseEditsName } from '../storage/jn-files.ts'
import type { OpenedSegment } from '../storage/segment-files.ts'
import {
  describeOverlap,
  hasRivals,
  segmentAt,
  soleFinalizedAt,
} from '../../core/journal-node/journal-state.ts'
import { jmxText } from './jmx-text.ts'
import { journalBeans } from './journal-beans.ts'
import type { JournalDriver } from '../journal-driver.ts'
import type { JournalNodeView } from './journal-node-view.ts'
import { escaped, journalPage } from './journal-page.ts'
import { journalSamples } from './journal-samples.ts'
import { throttledFile, TransferThrottle } from '../sync/transfer-throttle.ts'

type Query = URLSearchParams

const NO_CACHE = { 'Cache-Control': 'no-cache', Pragma: 'no-cache' }
/** A request for a missing segment waits this long for a listing of the directory. */
const LISTING_WAIT_MS = 2_000

export class JournalHttp {
  readonly #node: JournalNodeView

  constructor(node: JournalNodeView) {
    this.#node = node
  }

  /** Answers a GET for `target`, the path and query. Invalid requests get an error response. */
  async answer(target: string, caller?: HttpCaller): Promise<HttpAnswer> {
    const answer = await this.#route(target, caller)
    const { frameOption } = this.#node.options.config
    const forBrowsers = {
      'X-Content-Type-Options': 'nosniff',
      ...(frameOption !== undefined && { 'X-Frame-Options': frameOption }),
    }
    return { ...answer, headers: { ...answer.headers, ...forBrowsers } }
  }

  async #route(target: string, caller: HttpCaller | undefined): Promise<HttpAnswer> {
    const base = 'http://journalnode'
    if (!URL.canParse(target, base)) return failure(400, 'not a valid target')
    const { pathname, searchParams } = new URL(target, base)
    if (pathname === '/health/live') return textAnswer(200, 'live\n')
    if (!this.#node.isServing) return failure(503, 'this JournalNode is starting')
    switch (pathname) {
      case '/health/ready':
        return this.#readiness()
      case '/getJournal':
        return (await this.#refusal(caller, searchParams)) ?? this.#getJournal(searchParams)
      case '/jmx':
        return this.#jmx(searchParams)
      case '/prom':
      case '/metrics':
        return textAnswer(200, journalSamples(this.#node), PROMETHEUS_TYPE)
      case '/':
      case '/journalnode.html':
        return text('text/html; charset=utf-8', journalPage(this.#node))
      default:
        return failure(404, `no page ${pathname}`)
    }
  }

  async #readiness(): Promise<HttpAnswer> {
    const problems = await this.#node.readiness.findProblems()
    if (problems.length === 0) return textAnswer(200, 'ready\n')
    return textAnswer(503, `${problems.join('\n')}\n`)
  }

  /** Serves `/jmx` (Java `JMXJsonServlet`). `get=BEAN::ATTRIBUTE` selects a single attribute. */
  #jmx(query: Query): HttpAnswer {
    const get = query.get('get')
    const [bean, attribute, ...more] = get?.split('::') ?? []
    const wanted = get === null ? (query.get('qry') ?? '*:*') : bean
    if (get !== null && (attribute === undefined || more.length > 0)) {
      return json({ result: 'ERROR', message: 'query format is not as expected.' }, 400)
    }
    if (wanted?.includes(':') !== true) return json({}, 400)
    const beans = journalBeans(this.#node, wanted)
    if (attribute === undefined) return json({ beans })
    const found = beans.map(({ name, modelerType, [attribute]: value }) => {
      const isThere = value !== undefined
      const message = `No attribute with name ${attribute} was found.`
      const rest = isThere ? { [attribute]: value } : { result: 'ERROR', message }
      return { name, modelerType, ...rest }
    })
    return json({ beans: found }, found.some(one => 'result' in one) ? 404 : 200)
  }

  /**
   * Returns an error if the caller may not fetch edits (`GetJournalEditServlet.isValidRequestor`).
   */
  async #refusal(caller: HttpCaller | undefined, query: Query): Promise<HttpAnswer | undefined> {
    const { mayFetch, whyUntrusted } = this.#node.options
    if (mayFetch === undefined) return undefined
    if (caller === undefined) {
      return failure(500, 'getedit failed. Security enabled but user not authenticated by filter')
    }
    if (!mayFetch(caller)) {
      return failure(403, 'Only Namenode and another JournalNode may access this servlet')
    }
    if (caller.claimedFrom === undefined) return undefined
    const why = await whyUntrusted?.(caller.claimedFrom, () => this.#isOpenForRecovery(query))
    return why === undefined ? undefined : failure(403, why)
  }

  async #isOpenForRecovery(query: Query): Promise<boolean> {
    const id = query.get('jid') ?? ''
    const source = this.#node.journals.get(id)?.recoverySource
    if (source?.offers(Number(query.get('segmentTxId'))) !== true) return false
    return this.#node.recoveryPeers.mayComeWithoutLogin(id)
  }

  async #getJournal(query: Query): Promise<HttpAnswer> {
    const id = query.get('jid')
    if (id === null) return failure(500, 'getedit failed. bad journal id: null')
    const segment = query.get('segmentTxId') ?? ''
    try {
      const journal = await this.#node.journal(id, undefined)
      const foreign = foreignStorage(journal, query.get('storageInfo'))
      if (foreign !== undefined) return failure(403, foreign)
      if (!/^\d{1,16}$/.test(segment)) {
        return failure(500, `getedit failed. segmentTxId "${segment}" is not a txid`)
      }
      const isFinalized = query.get('inProgressOk')?.toLowerCase() === 'false'
      return this.#throttled(await segmentAnswer(journal, Number(segment), isFinalized))
    } catch (error) {
      if (!(error instanceof Error) || error.name === 'AssertionFailure') throw error
      return failure(500, `getedit failed. ${error.message}`)
    }
  }

  #throttled(answer: HttpAnswer): HttpAnswer {
    const { body } = answer
    const { runtime, config } = this.#node.options
    const { sentBytesPerSecMax } = config
    if (!('file' in body) || sentBytesPerSecMax === undefined) return answer
    const throttle = new TransferThrottle(runtime.clock, sentBytesPerSecMax)
    return { ...answer, body: { ...body, file: throttledFile(body.file, throttle) } }
  }
}

/** Opens a segment, also one that an operator has just copied in. */
async function openSegment(
  journal: JournalDriver,
  txid: number,
): Promise<OpenedSegment | undefined> {
  const { clock, directoryWatch } = journal
  if (segmentAt(journal.state, txid)?.isInProgress === false) directoryWatch.onServed(txid)
  const found = await journal.storage.openSegment(txid)
  if (found !== undefined) return found
  await within(clock, LISTING_WAIT_MS, directoryWatch.onMissed())
  return journal.storage.openSegment(txid)
}

/**
 * Serves a segment file. If `isFinalized` is true, the caller wants only a finalized segment, and
 * an in-progress segment is ignored.
 */
async function segmentAnswer(
  journal: JournalDriver,
  txid: number,
  isFinalized: boolean,
): Promise<HttpAnswer> {
  let found = await openSegment(journal, txid)
  if (hasRivals(journal.state, txid)) {
    await found?.file.close()
    const finalized = isFinalized ? soleFinalizedAt(journal.state, txid) : undefined
    if (finalized === undefined) return failure(500, describeOverlap(txid))
    found = await journal.storage.openRival(finalized)
  }
  const isWanted = !isFinalized || parseEditsName(found?.name ?? '')?.kind === 'finalized'
  if (!isWanted) await found?.file.close()
  if (found === undefined || !isWanted) {
    return failure(404, `No edit log found starting at txid ${txid}`)
  }
  const { name, sizeBytes, file } = found
  if (sizeBytes < HEADER_BYTES) {
    await file.close()
    return failure(404, `No edit log found starting at txid ${txid}: the file has no header yet`)
  }
  const headers = {
    ...NO_CACHE,
    'Content-Type': 'text/plain;charset=utf-8',
    'Content-Disposition': `attachment; filename=${name}`,
    'X-Image-Edits-Name': name,
    'Content-Length': String(sizeBytes),
  }
  return { status: 200, headers, body: { file, sizeBytes } }
}

/**
 * Returns an error message if the caller's storage info (`lv:nsid:ctime:clusterid`) belongs to
 * another namespace or cluster. As in Hadoop, the layout version and creation time are not
 * compared, and a request without storage info is accepted.
 */
function foreignStorage({ state }: JournalDriver, theirs: string | null): string | undefined {
  if (theirs === null) return undefined
  const [, namespaceId = '', , ...cluster] = theirs.split(':')
  const clusterId = cluster.join(':')
  const mine = state.info
  const isMine = mine?.namespceID === Number(namespaceId) && mine.clusterID === clusterId
  if (isMine) return undefined
  const own = `namespaceId '${mine?.namespceID ?? 0} and clusterId '${mine?.clusterID ?? ''}'`
  const wanted = `'${namespaceId}' and '${clusterId}'`
  return `This node has ${own} but the requesting node expected ${wanted}`
}

function text(type: string, content: string, status = 200): HttpAnswer {
  const answer = textAnswer(status, content, type)
  return { ...answer, headers: { ...NO_CACHE, ...answer.headers } }
}

function json(value: object, status = 200): HttpAnswer {
  return text('application/json; charset=utf8', jmxText(value), status)
}

/**
 * Builds an HTML error page like those of Hadoop's web server (Jetty), because clients read the
 * reason for the error from the page's title.
 */
function failure(status: number, message: string): HttpAnswer {
  const safe = escaped(message)
  const page =
    `<html>\n<head>\n<title>Error ${status} ${safe}</title>\n</head>\n` +
    `<body><h2>HTTP ERROR ${status} ${safe}</h2>\n</body>\n</html>\n`
  return text('text/html;charset=utf-8', page, status)
}
