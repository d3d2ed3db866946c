import { shellWord } from '@baton/runtime'

/** `commandCompleter` adds these options to every advised command. */
const COMPLETED = ['ns', 'conf', 'config']

/** Spells out a command's arguments for advice, so that following the advice does exactly what was asked for. */
export function repeatArguments(argument: string | undefined, options: object): string {
  const flags = Object.entries(options).flatMap(([key, value]: [string, unknown]) => {
    if (COMPLETED.includes(key)) return []
    const flag = `--${key.replaceAll(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`
    if (typeof value === 'string' || typeof value === 'number') return [flag, String(value)]
    if (value === false) return [flag.replace('--', '--no-')]
    return value === true ? [flag] : []
  })
  return [argument ?? [], flags].flat().map(shellWord).join(' ')
}
