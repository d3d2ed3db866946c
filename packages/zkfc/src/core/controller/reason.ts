/**
 * The operator's reason for a failover is sent in the RPC caller context, which Hadoop's
 * controllers and NameNodes write to their logs. haadmin uses the context `CLI`.
 */
const CLI = 'CLI'
const BEGIN = `${CLI}: `
/** Stands for a line break in the caller context, because an entry of those logs is one line. */
const LINE_BREAK = '¶'
export const REASON_CHARS_MAX = 500

export function formatCallerContext(reason = ''): string {
  const text = shorten(toOneLine(reason))
  return text === '' ? CLI : BEGIN + text
}

/** Extracts the reason from a caller context. Returns an empty object if there is none. */
export function reasonIn(callerContext = ''): { readonly reason?: string } {
  if (!callerContext.startsWith(BEGIN)) return {}
  return { reason: shorten(callerContext.slice(BEGIN.length)).replaceAll(LINE_BREAK, '\n') }
}

/** Returns a warning if the history will keep only the beginning of this reason. */
export function warnOfLongReason(reason = ''): readonly string[] {
  return warnOfShortening(toOneLine(reason))
}

/** Returns the reason of a pause as the controllers accept it. Its line breaks stay. */
export function fitPauseReason(given: string): {
  readonly reason: string
  readonly warnings: readonly string[]
} {
  const text = given.trim()
  return { reason: shorten(text), warnings: warnOfShortening(text) }
}

function warnOfShortening(text: string): readonly string[] {
  return shorten(text) === text
    ? []
    : [
        `the reason is longer than ${REASON_CHARS_MAX} characters, so the history keeps only its beginning`,
      ]
}

function toOneLine(text: string): string {
  const lines = text.split('\n').map(line => line.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim())
  return lines.filter(line => line !== '').join(LINE_BREAK)
}

/**
 * A character as a reader sees it, with its accents and joined emoji. `Intl.Segmenter` knows more
 * rules, but it crashes a Node with small ICU.
 */
const CHARACTER = /\p{Regional_Indicator}{2}|.(?:\p{M}|\p{Emoji_Modifier}|\u200d.)*/gsu

/** Cuts between two characters as a reader sees them, and marks the cut. */
function shorten(text: string): string {
  if (text.length <= REASON_CHARS_MAX) return text
  const cut = [...text.matchAll(CHARACTER)].findLast(({ index }) => index < REASON_CHARS_MAX)
  return `${text.slice(0, cut?.index)}…`
}
