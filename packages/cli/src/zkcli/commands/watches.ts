/** The zkcli commands that add and remove watches. */
import type { WatcherTypeName, WatchMode } from '@baton/client'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { pathArgument, type CommandTable } from '../shell-command.ts'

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
    help: 'watch a znode and its descendants for all changes',
    options: {
      m: ['mode', 'PERSISTENT for the znode and its list of children, or PERSISTENT_RECURSIVE'],
    },
    usage: 'path',
    run({ zk, watch, signal }, parsed) {
      const { m = 'PERSISTENT_RECURSIVE' } = Object.fromEntries(parsed.values)
      const mode = MODES[m.toUpperCase()]
      if (mode === undefined) {
        throw new UnusableArgument(`-m ${m}: expected ${Object.keys(MODES).join(' or ')}`)
      }
      return zk.addWatch(pathArgument(parsed), mode, watch, { signal })
    },
  },
  removewatches: {
    help: 'remove the watches of a znode, by default all of them',
    options: {
      c: 'child watches, as set by ls',
      d: 'data watches, as set by get and stat',
      p: 'PERSISTENT watches',
      r: 'PERSISTENT_RECURSIVE watches',
      a: 'all watches',
      l: 'remove them locally if no server answers',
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
