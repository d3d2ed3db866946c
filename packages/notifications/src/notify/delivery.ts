/** Delivers notifications by running the operator's program or by posting to a URL. */
import { HttpError, readHttpText, requestHttp } from '@baton/runtime/http-client'
import type { Exec, HttpReply, Runtime, TlsOptions } from '@baton/runtime'
import type { Notification } from '../core/notification-core.ts'
import { readHostAuthorities } from '../host-authorities.ts'
import { findRefusal } from './refusal.ts'

const WITHIN_MS = 30_000
const HTTP_WITHIN_MS = 10_000
/** Empty options select Node's certificate authorities, and those of `NODE_EXTRA_CA_CERTS`. */
const NODE_AUTHORITIES: TlsOptions = {}
const ANSWER_BYTES_MAX = 64 * 1024
/** Web application firewalls refuse a request that does not name its sender. */
const USER_AGENT = 'Baton'
const STDERR_LENGTH_MAX = 300

/** Resolves with undefined on success, or with the reason why the delivery failed. */
export type Deliver = (notification: Notification) => Promise<string | undefined>

/**
 * Runs `command` with bash. It gets the notification as one line of JSON on standard input, and
 * the notification's text in `BATON_NEWS`.
 */
export function byProgram(
  exec: Exec,
  command: string,
  environment: Readonly<Record<string, string>>,
  { withholdsOutput = false } = {},
): Deliver {
  // The command may come from a file with CRLF line ends, and bash takes CR as part of a word.
  const script = command.replaceAll('\r\n', '\n')
  return async notification => {
    const result = await exec.run(['bash', '-c', script], {
      timeoutMs: WITHIN_MS,
      env: { ...environment, BATON_NEWS: notification.text, BATON_NEWS_KIND: notification.kind },
      stdin: `${JSON.stringify(notification)}\n`,
    })
    const { exitCode, stderr, timedOut, whyNotStarted } = result
    if (whyNotStarted) return `baton.zkfc.notify could not be started: ${whyNotStarted}`
    if (timedOut) return `baton.zkfc.notify did not finish within ${WITHIN_MS / 1_000} s`
    if (exitCode === 0) return undefined
    const failure = `baton.zkfc.notify exited with code ${exitCode}`
    return withholdsOutput
      ? `${failure}. Hadoop may serve this log, so run the command by hand to see its output`
      : `${failure}: ${stderr.trim().slice(-STDERR_LENGTH_MAX)}`
  }
}

/**
 * Posts the notification as JSON. An error message names only the host, because the rest of a
 * webhook URL is often a secret.
 *
 * The host's certificate store takes megabytes, so it is loaded only if the TLS handshake fails
 * without it. It is read again each time, so an authority that is added later needs no restart.
 */
export function byHttp(
  runtime: Pick<Runtime, 'clock' | 'network' | 'disk' | 'logger'>,
  url: URL,
  environment: Readonly<Record<string, string>> = {},
): Deliver {
  const { clock, network } = runtime
  const whom = `${url.host} (baton.zkfc.notify)`
  // The same object is kept, because its TLS context is cached.
  let ofHost: TlsOptions = {}
  const post = async (
    json: Notification,
    tls: TlsOptions,
  ): Promise<string | undefined | HttpError> => {
    const access = { clock, network, httpsNetwork: network.secured(() => tls) }
    const question = {
      method: 'POST',
      json,
      userAgent: USER_AGENT,
      withinMs: HTTP_WITHIN_MS,
    } as const
    try {
      return await requestHttp(access, url.href, question, readRefusal)
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return error
    }
  }
  return async notification => {
    let result = await post(notification, NODE_AUTHORITIES)
    if (result instanceof HttpError && result.fault !== undefined) {
      const bundle = await readHostAuthorities(runtime, environment['SSL_CERT_FILE'])
      if (bundle && bundle !== ofHost.trusted?.[0]) ofHost = { trusted: [bundle] }
      if (bundle) result = await post(notification, ofHost)
    }
    if (result instanceof HttpError) {
      const why = result.fault ?? result.code
      return `${whom} does not answer${why === undefined ? '' : ` (${why})`}`
    }
    return result && `${whom} answers with ${result}`
  }
}

/** Says how an answer refuses the notification, or returns undefined if it accepts it. */
async function readRefusal({ status, body }: HttpReply): Promise<string | undefined> {
  if (status < 200 || status >= 300) return `HTTP status ${status}`
  try {
    return findRefusal(await readHttpText(body, ANSWER_BYTES_MAX))
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    // A body that is long or incomplete reports no error, so the status decides.
    return undefined
  }
}
