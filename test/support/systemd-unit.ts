import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './paths.ts'

const textOf = (unit: string): string => readFileSync(join(ROOT, 'deploy/systemd', unit), 'utf8')

/** Returns a setting of a shipped systemd unit, such as `KillSignal`. */
export function unitSetting(unit: string, name: string): string {
  const value = new RegExp(`^${name}=(.*)$`, 'm').exec(textOf(unit))?.[1]
  if (value === undefined) throw new Error(`${unit} has no ${name}`)
  return value
}

/** Returns the environment variables of a shipped unit, except those that only systemd can expand. */
export function unitEnvironment(unit: string): Readonly<Record<string, string>> {
  const lines = textOf(unit).matchAll(/^Environment=([^=]+)=([^%\n]*)$/gm)
  return Object.fromEntries([...lines].map(([, name = '', value = '']) => [name, value]))
}
