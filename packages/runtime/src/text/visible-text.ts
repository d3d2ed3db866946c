/**
 * Makes untrusted text safe to show on a terminal, on a web page or in a log. Control characters,
 * bidirectional overrides and Unicode noncharacters are escaped, such as `\x1b` or `\u202e`. Line
 * breaks and tabs are kept. JSON text still parses to the same value.
 */
const STEERING =
  /\r(?!\n)|[^\P{Cc}\r\n\t]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufdd0-\ufdef]/gu

/**
 * Escapes the characters in `text` that are unsafe to display, such as control characters. The
 * optional map `own` lists exceptions: a character in that map is replaced with the mapped text
 * instead of being escaped. Baton uses this for the ESC of its own color codes.
 */
export function visibleText(text: string, own?: ReadonlyMap<string, string>): string {
  return text.replaceAll(STEERING, character => own?.get(character) ?? escaped(character))
}

/**
 * Escapes control characters like `visibleText`, and also escapes line breaks and tabs. Use it for
 * output that other programs read line by line.
 */
export function escapedLine(text: string): string {
  return visibleText(text).replaceAll(/[\r\n\t]/g, escaped)
}

function escaped(character: string): string {
  const code = character.charCodeAt(0)
  const hex = code.toString(16)
  return code < 0x20 ? `\\x${hex.padStart(2, '0')}` : `\\u${hex.padStart(4, '0')}`
}

/** Like `visibleText`, but joins the lines, for use in a table cell or a sentence. */
export function visibleLine(text: string): string {
  const line = text.replaceAll(/\s+/g, found => (/^ +$/.test(found) ? found : ' '))
  return visibleText(line)
}
