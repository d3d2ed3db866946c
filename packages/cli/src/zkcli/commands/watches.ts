/** The zkcli commands that add and remove watches. */
import type { WatcherTypeName, WatchMode } from '@baton/client'
import { pathArgument, type CommandTable } from '../command.ts'
import { ArgumentError } from '../arguments.ts'

const MODES: Readonly<Record<string, WatchMode>> = {
  PERSISTENT: 'persistent',
  PERSISTENT_RECURSIVE: 'persistentRecursive',
}

const TYPES: Readonly<Record<string, WatcherTypeName>> = {
  c: 'children',
  d: 'data',
  p: 'persistent',
  r: 'persistentRecursive',
}

export const WATCH_COMMANDS: CommandTable = {
  addWatch: {
    help: 'tell of every change of a znode and below it',
    options: { m: ['mode', 'PERSISTENT for it and its children, or PERSISTENT_RECURSIVE'] },
    usage: 'path',
    run({ zk, watch, signal }, parsed) {
      const { m = 'PERSISTENT_RECURSIVE' } = Object.fromEntries(parsed.values)
      const mode = MODES[m.toUpperCase()]
      if (mode === undefined) {
        throw new ArgumentError(`-m ${m}: expected ${Object.keys(MODES).join(' or ')}`)
      }
      return zk.addWatch(pathArgument(parsed), mode, watch, { signal })
    },
  },
  removewatches: {
    help: 'take watches of a znode away; without options all',
    options: {
      c: 'those of ls',
      d: 'those of get and stat',
      p: 'PERSISTENT ones',
      r: 'PERSISTENT_RECURSIVE ones',
      a: 'all',
      l: 'also while no server answers',
    },
    usage: 'path',
    async run({ zk, watch, signal }, parsed) {
      const path = pathArgument(parsed)
      const type = Object.keys(TYPES).find(name => parsed.flags.has(name)) ?? 'a'
      if (parsed.flags.has('l') && zk.state !== 'connected') return zk.unwatch(path, watch)
      await zk.removeWatches(path, TYPES[type] ?? 'any', { signal })
    },
  },
}
