/** Delivers notifications by running the operator's program or by posting to a URL. */
import { HttpError, requestHttp, type Exec, type Runtime } from '@baton/runtime'
import type { Notification } from '../core/notification-core.ts'

const WITHIN_MS = 30_000
const HTTP_WITHIN_MS = 10_000
/**
 * Empty TLS options, which select Node's default certificate authorities. These are the right ones
 * because a webhook URL is usually on the internet.
 */
const ANY_AUTHORITY = {}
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
): Deliver {
  return async notification => {
    const { exitCode, stderr, timedOut } = await exec.run(['bash', '-c', command], {
      timeoutMs: WITHIN_MS,
      env: { ...environment, BATON_NEWS: notification.text, BATON_NEWS_KIND: notification.kind },
      stdin: `${JSON.stringify(notification)}\n`,
    })
    if (timedOut) return `baton.zkfc.notify did not finish within ${WITHIN_MS / 1_000} s`
    if (exitCode === 0) return undefined
    return `baton.zkfc.notify exited with code ${exitCode}: ${stderr.trim().slice(-STDERR_LENGTH_MAX)}`
  }
}

/**
 * Posts the notification as JSON. An error message names only the host, because the rest of a
 * webhook URL is often a secret.
 */
export function byHttp({ clock, network }: Pick<Runtime, 'clock' | 'network'>, url: URL): Deliver {
  const access = { clock, network, httpsNetwork: network.secured(() => ANY_AUTHORITY) }
  const whom = `${url.host} (baton.zkfc.notify)`
  return async notification => {
    const question = { method: 'POST', json: notification, withinMs: HTTP_WITHIN_MS } as const
    try {
      const status = await requestHttp(access, url.href, question, async reply => reply.status)
      return status >= 200 && status < 300
        ? undefined
        : `${whom} answers with HTTP status ${status}`
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      const why = error.fault ?? error.code
      return `${whom} does not answer${why === undefined ? '' : ` (${why})`}`
    }
  }
}
