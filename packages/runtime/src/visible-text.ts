/**
 * What others wrote, as it can be shown: on a terminal, on a page, in a log. Characters that steer a
 * terminal, that reverse the words beside them or that Unicode keeps for programs appear as
 * `\x1b` or `\u202e`. Line ends and tabs stay. Text in JSON stays the same value.
 */
const STEERING =
  /\r(?!\n)|[^\P{Cc}\r\n\t]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufdd0-\ufdef]/gu

/** `own`: what the program itself put there stands for something else. */
export function visibleText(text: string, own?: ReadonlyMap<string, string>): string {
  return text.replaceAll(STEERING, character => own?.get(character) ?? escaped(character))
}

/** Escapes line breaks and tabs too, for output that programs read line by line. */
export function escapedLine(text: string): string {
  return visibleText(text).replaceAll(/[\r\n\t]/g, escaped)
}

function escaped(character: string): string {
  const code = character.charCodeAt(0)
  const hex = code.toString(16)
  return code < 0x20 ? `\\x${hex.padStart(2, '0')}` : `\\u${hex.padStart(4, '0')}`
}

/** The same on one line, for a cell of a table or a sentence. */
export function visibleLine(text: string): string {
  const line = text.replaceAll(/\s+/g, found => (/^ +$/.test(found) ? found : ' '))
  return visibleText(line)
}
