/** Recognizes a `shell` method that only prints or succeeds, such as `shell(echo "switching")`. */
import { splitShellArgument } from './shell-argument.ts'

const HARMLESS_SUBSTITUTION = /\$\((?:date|hostname)(?: [^()`;&|<>]*)?\)|`(?:date|hostname)`/g
const QUOTED = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/g
/** Output into another file might fence, as `echo o >/proc/sysrq-trigger` does. */
const TO_LOG = /[\d&]?>>?\s*(?:&[12]|\/dev\/(?:null|stdout|stderr)|\/[\w./-]+\.log)(?![^\s;&|])/g
const IDLE_PART =
  /^\s*(?:(?:(?:\/usr)?\/bin\/)?(?:true|:|echo|printf|logger)(?:\s[^<>&()]*)?|exit 0\s*)$/

/** Returns the method's first program if the method certainly fences nothing. */
export function idleProgram(argument: string): string | undefined {
  const isIdle = splitShellArgument(argument).commands.every(isIdleCommand)
  return isIdle ? /[\w/:]+/.exec(argument)?.[0] : undefined
}

function isIdleCommand(command: string): boolean {
  const plain = command.replace(HARMLESS_SUBSTITUTION, 'text')
  if (/\$\(|`/.test(plain)) return false
  return plain
    .replace(QUOTED, '?')
    .replace(TO_LOG, ' ')
    .replace(/;\s*$/, '')
    .split(/&&|\|\|?|[;\n]/)
    .every(part => IDLE_PART.test(part))
}
