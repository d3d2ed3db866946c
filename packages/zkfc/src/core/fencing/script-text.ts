/** Finds the mistakes that an editor for Windows leaves in a fencing script. */
import { isShell, type ScriptCall } from './script-call.ts'

export interface ScriptRemark {
  /**
   * `broken`: the script cannot run as written. `flawed`: it has a mistake that it may survive.
   * `unknown`: it could not be examined.
   */
  readonly kind: 'broken' | 'flawed' | 'unknown'
  readonly text: string
}

const BYTE_ORDER_MARK = /^\u00EF\u00BB\u00BF/
const UTF_16_MARK = /^(?:\u00FF\u00FE|\u00FE\u00FF)/
const SPLIT_BY_ENV = /^-S[ \t]*([\w/][\w./+-]*\r?)(?:[ \t]|$)/
const WHOLE_NAME = /^([\w/](?:[^=]*[^= \t])?)[ \t]*$/

/**
 * Returns the program of the `#!` line, followed by the one that `env` would look for. As for the
 * kernel, a carriage return is part of a name. Without `-S`, so are all further words.
 */
export function listInterpreters(head: string): readonly string[] {
  const [, program, argument = ''] = /^#![ \t]*([^ \t\n]+)[ \t]*([^\n]*)/.exec(head) ?? []
  if (program === undefined) return []
  const name = (SPLIT_BY_ENV.exec(argument) ?? WHOLE_NAME.exec(argument))?.[1]
  return program.endsWith('/env') && name !== undefined ? [program, name] : [program]
}

/** `head` is the beginning of the file, with one character for each byte. */
export function judgeScriptText(call: ScriptCall, head: string): ScriptRemark | undefined {
  const { file, interpreter } = call
  // Python, Perl and Ruby accept both a byte order mark and Windows line ends.
  if (interpreter !== undefined && !isShell(interpreter)) return undefined
  if (UTF_16_MARK.test(head)) {
    const text = `${file} begins with the byte order mark of UTF-16: convert it with dos2unix`
    return { kind: 'broken', text }
  }
  if (head.includes('\0')) return undefined
  const script = head.replace(BYTE_ORDER_MARK, '')
  const language = interpreter ?? listInterpreters(script).at(-1) ?? 'sh'
  const lineEnds = judgeLineEnds(call, { script, language })
  if (script !== head) {
    // The file then runs as a shell script, which usually continues after the failed line.
    const kind = isShell(language) ? (lineEnds ?? 'flawed') : 'broken'
    const text = `${file} begins with a byte order mark, so its first line fails: convert it with dos2unix`
    return { kind, text }
  }
  const text = `${file} has Windows line ends: convert it with dos2unix`
  return lineEnds && { kind: lineEnds, text }
}

function judgeLineEnds(
  { interpreter }: ScriptCall,
  { script, language }: { readonly script: string; readonly language: string },
): 'broken' | 'flawed' | undefined {
  if (language.endsWith('\r')) return 'broken'
  // Only Perl and Ruby ignore a carriage return after the options of that line.
  const isFirstLineRead = interpreter === undefined && !/perl|ruby/.test(language)
  if (isFirstLineRead && /^#![^\n]*\r\n/.test(script)) return 'broken'
  if (!isShell(language)) return undefined
  // A carriage return is harmless in a comment, and may be intended in a here-document.
  const lines = script.replace(/<<.*/s, '').split('\n').slice(0, -1)
  const commands = lines.filter(line => line !== '' && !/(?:^|\s)#/.test(line))
  const count = commands.filter(line => line.endsWith('\r')).length
  if (count === 0) return undefined
  return count === commands.length ? 'broken' : 'flawed'
}
