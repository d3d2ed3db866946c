/** Tab completion for commands, options and znode paths. */
import { ZooKeeperError, type ZooKeeper } from '@baton/client'
import { COMMANDS, optionsOf } from './commands/index.ts'

export type Completion = readonly [found: readonly string[], end: string]

const NONE: Completion = [[], '']
/**
 * The maximum number of tab completions to show. A longer list would not fit on the screen together
 * with the input line.
 */
const SHOWN_MAX = 100
/**
 * How long tab completion waits for the server. It is short, because the shell ignores key presses
 * while it waits.
 */
const ANSWER_WITHIN_MS = 1_000

/** Completes the line up to the cursor. Paths are completed only if there is a session. */
export async function complete(line: string, zk: ZooKeeper | undefined): Promise<Completion> {
  const [, before = '', quote = '', end = ''] = /^(.*?)(["']?)([^\s"']*)$/s.exec(line) ?? []
  const [command] = before.trim().split(/\s+/)
  const isFirst = before.trim() === ''
  if (end.startsWith('/') && !isFirst) return zk === undefined ? NONE : znodes(zk, end)
  if (quote !== '') return NONE
  if (isFirst || command === 'help') return among(Object.keys(COMMANDS), end)
  if (!end.startsWith('-')) return NONE
  const row = Object.hasOwn(COMMANDS, command ?? '') ? COMMANDS[command ?? ''] : undefined
  return row === undefined
    ? NONE
    : among(
        Object.keys(optionsOf(row)).map(name => `-${name}`),
        end,
      )
}

function among(argv: readonly string[], end: string): Completion {
  const found = argv.filter(arg => arg.startsWith(end))
  return [found.length === 1 ? [`${found[0]} `] : found, end]
}

async function znodes(zk: ZooKeeper, end: string): Promise<Completion> {
  const parent = end.slice(0, end.lastIndexOf('/') + 1)
  const found = await listChildrenOrNone(zk, parent === '/' ? '/' : parent.slice(0, -1))
  const paths = found.map(name => parent + name).filter(path => path.startsWith(end))
  const [only, ...others] = paths.sort()
  if (only === undefined) return NONE
  if (others.length === 0) {
    const isParent = (await listChildrenOrNone(zk, only)).length > 0
    return [[`${only}${isParent ? '/' : ' '}`], end]
  }
  const shared = sharedStart(only, others.at(-1) ?? '')
  if (shared.length > end.length) return [[shared], end]
  if (paths.length <= SHOWN_MAX) return [paths, end]
  return [[...paths.slice(0, SHOWN_MAX), `and ${paths.length - SHOWN_MAX} more`], end]
}

/**
 * Lists the children of a znode for tab completion. If the request fails, it returns an empty list,
 * because pressing Tab should not print an error.
 */
async function listChildrenOrNone(zk: ZooKeeper, path: string): Promise<readonly string[]> {
  try {
    return (await zk.getChildren(path, { timeoutMs: ANSWER_WITHIN_MS })).children
  } catch (error) {
    if (error instanceof ZooKeeperError) return []
    throw error
  }
}

function sharedStart(first: string, last: string): string {
  let length = 0
  while (length < first.length && first[length] === last[length]) length++
  return first.slice(0, length)
}
