/** Downloads a segment over HTTP. As in Hadoop, the response must have a Content-Length header. */
import type { HttpAccess, HttpReply } from '@baton/runtime'
import { HttpError, requestHttp } from '@baton/runtime/http-client'

export interface FetchLimits {
  /** The download fails if no data arrives for this long. */
  readonly timeoutMs: number
  readonly bytesMax: number
  readonly signal: AbortSignal
  /**
   * If true, a response without a Content-Length header is accepted. Its body ends when the server
   * closes the connection.
   */
  readonly mayEndWithConnection?: boolean
  /** Called with the length of the body, before its first bytes. */
  readonly onLength?: (bytes: number) => void
}

/**
 * Downloads a URL and passes the body to `onBytes`, which may keep the buffers. Resolves at the end
 * of the body, or rejects with a `FetchError`.
 */
export type SegmentFetch = (
  url: string,
  limits: FetchLimits,
  onBytes: (bytes: Uint8Array) => Promise<void>,
) => Promise<void>

export class FetchError extends Error {
  override readonly name = 'FetchError'
  /** The HTTP status, or undefined if there was no response. */
  readonly status: number | undefined
  constructor(message: string, status?: number) {
    super(message)
    this.status = status
  }
}

/**
 * True if a JournalNode refuses only this segment: it has purged it (404), or cannot read it (500).
 * Hadoop also answers 500 if two of its files start at the same txid.
 */
export function isRefusalOfSegment({ status }: FetchError): boolean {
  return status === 404 || status === 500
}

export function httpFetch(access: HttpAccess): SegmentFetch {
  return async (url, limits, onBytes) => {
    const { timeoutMs: silenceMs, signal } = limits
    const fail = (why: string, status?: number): never => {
      throw new FetchError(`cannot fetch ${url}: ${why}`, status)
    }
    try {
      await requestHttp(access, url, { silenceMs, signal }, async reply => {
        if (reply.status !== 200) return fail(await describeErrorResponse(reply), reply.status)
        const length = Number(reply.header('content-length') ?? Number.NaN)
        if (Number.isNaN(length) && limits.mayEndWithConnection !== true) {
          return fail('the response has no Content-Length', 200)
        }
        let leftBytes = limits.bytesMax
        if (length > leftBytes) fail(`its ${length} bytes exceed the limit of ${leftBytes}`, 200)
        limits.onLength?.(length)
        for await (const bytes of reply.body) {
          leftBytes -= bytes.length
          if (leftBytes < 0) fail(`it is longer than ${limits.bytesMax} bytes`, 200)
          await onBytes(bytes)
        }
      })
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      fail(error.message)
    }
  }
}

/**
 * Builds the error message for a failed HTTP request. Hadoop puts the reason for the failure into
 * the title of its HTML error page.
 */
async function describeErrorResponse({
  statusText,
  ticketProblem,
  body,
}: HttpReply): Promise<string> {
  let page = ''
  for await (const bytes of body) {
    page = Buffer.from(bytes.subarray(0, 2_048)).toString('latin1')
    break
  }
  const title = /<title>([^<\n]{1,500})/.exec(page)?.[1]
  const reason = title === undefined ? '' : ` (${title})`
  const ticket = ticketProblem === undefined ? '' : `; there is no ticket: ${ticketProblem}`
  return `it answered ${statusText}${reason}${ticket}`
}
