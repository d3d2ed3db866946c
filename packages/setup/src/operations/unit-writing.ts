/** Writes the syntax of systemd's files and commands. */
import type { Variables } from '@baton/host/access/host-reader'

export const UNIT_DIRECTORY = '/etc/systemd/system'
/** With this option of systemctl, a stop reaches only those dependent units that have `BindsTo=`. */
export const WITHOUT_DEPENDENTS = '--job-mode=ignore-requirements'

export function dropInPath(unit: string, name: string): string {
  return `${UNIT_DIRECTORY}/${unit}.d/${name}.conf`
}

/** Quotes a word for `Environment=` or a list of paths. */
export function unitWord(text: string): string {
  const escaped = text.replaceAll('%', '%%')
  if (/^[\w%./:=@,+-]+$/.test(text)) return escaped
  return `"${escaped.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}

/** This setting has no quotes, so a path that could end or continue its line is replaced by `/`. */
export function workingDirectoryLine(path: string): string {
  return `WorkingDirectory=-${/^\/[^\n\r\\]*$/.test(path) ? path.replaceAll('%', '%%') : '/'}`
}

/** Quotes a word for `ExecStart=`, where systemd also expands variables. */
export function commandWord(text: string): string {
  return unitWord(text).replaceAll('$', () => '$$')
}

/** systemd ignores a variable with another name, and fails at a value that is not UTF-8. */
export function fitsUnit(name: string, value: string): boolean {
  return /^[A-Za-z_]\w*$/.test(name) && !/\p{Surrogate}/u.test(value)
}

/** Returns the text of a file for `EnvironmentFile=`, with the variables that fit a unit. */
export function environmentFile(variables: Variables): string {
  return Object.entries(variables)
    .filter(([name, value]) => value !== undefined && fitsUnit(name, value))
    .map(([name, value = '']) => `${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`)
    .join('')
}
