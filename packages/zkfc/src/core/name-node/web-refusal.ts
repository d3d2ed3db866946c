/** Describes why the web port of a NameNode refuses to serve `/jmx`, and how to change that. */
export type WebRefusal = 'webNeedsLogin' | 'webForbidden'

const REFUSALS: Readonly<Record<number, WebRefusal>> = { 401: 'webNeedsLogin', 403: 'webForbidden' }

/** Returns the refusal that an HTTP status code stands for, if any. */
export function webRefusalOf(status: number): WebRefusal | undefined {
  return REFUSALS[status]
}

export function isWebRefusal(cause: string | undefined): cause is WebRefusal {
  return Object.values(REFUSALS).some(one => one === cause)
}

const RESTART = 'Then restart the NameNodes one at a time, the active one after baton switchover'

/** Without Kerberos, every reader is the user `dr.who` (Hadoop 3.5 `StaticUserWebFilter`). */
export const WEB_REFUSAL_ADVICE: Readonly<Record<WebRefusal, string>> = {
  webForbidden:
    'set hadoop.security.instrumentation.requires.admin to false. If the web ports require Kerberos,' +
    ` you can instead add the NameNodes' user to dfs.cluster.administrators. ${RESTART}`,
  webNeedsLogin:
    'if the web ports require Kerberos, check that a KDC answers and has the principal HTTP/HOST.' +
    ` Otherwise set hadoop.http.authentication.simple.anonymous.allowed to true. ${RESTART}`,
}
