/**
 * The operator's reason for a failover is sent in the RPC caller context, which Hadoop's
 * controllers and NameNodes write to their logs. haadmin uses the context `CLI`.
 */
const CLI = 'CLI'
const BEGIN = `${CLI}: `
const REASON_CHARS_MAX = 200

export function formatCallerContext(reason = ''): string {
  const text = reason.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim()
  return text === '' ? CLI : BEGIN + text.slice(0, REASON_CHARS_MAX)
}

/** Extracts the reason from a caller context. Returns an empty object if there is none. */
export function reasonIn(callerContext = ''): { readonly reason?: string } {
  if (!callerContext.startsWith(BEGIN)) return {}
  return { reason: callerContext.slice(BEGIN.length, BEGIN.length + REASON_CHARS_MAX) }
}
