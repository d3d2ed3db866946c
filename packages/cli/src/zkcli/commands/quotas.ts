/**
 * The zkcli commands for quotas. A quota is stored in znodes under /zookeeper/quota (ZooKeeper's
 * `Quotas`, `StatsTrack`): `zookeeper_limits` holds the limits, and the server keeps the current
 * usage in `zookeeper_stats`.
 */
import {
  isCode,
  OPEN_ACL_UNSAFE,
  OpCode,
  orAbsent,
  wasCreated,
  type MultiOp,
  type ZooKeeper,
} from '@baton/client'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import { pathArgument, type CommandContext, type CommandTable } from '../shell-command.ts'
import { parseNumber, type ParsedCommand } from '../arguments.ts'
import { pathsBelow } from './znodes.ts'

const ROOT = '/zookeeper/quota'
const LIMITS = 'zookeeper_limits'
const STATS = 'zookeeper_stats'

/**
 * The kinds of quota limit, indexed by the option letter of `setquota`. If a soft limit is
 * exceeded, the server only logs a warning.
 */
const KINDS = {
  n: { key: 'count', what: 'znodes', least: 1, help: 'soft limit on the number of znodes' },
  b: { key: 'bytes', what: 'bytes', least: 0, help: 'soft limit on the bytes of data' },
  N: {
    key: 'countHardLimit',
    what: 'znodes',
    least: 1,
    help: 'hard limit on the number of znodes',
  },
  B: { key: 'byteHardLimit', what: 'bytes', least: 0, help: 'hard limit on the bytes of data' },
} as const
type Letter = keyof typeof KINDS
const LETTERS = Object.keys(KINDS) as readonly Letter[]

type Limits = Readonly<Record<string, number>>
const NO_LIMIT = -1

export const QUOTA_COMMANDS: CommandTable = {
  setquota: {
    help: 'set a quota on a znode and its descendants',
    options: Object.fromEntries(
      LETTERS.map(letter => [letter, [KINDS[letter].what, KINDS[letter].help]]),
    ),
    usage: 'path',
    run: setQuota,
  },
  listquota: {
    help: 'show the quota of a znode and the current usage',
    usage: 'path',
    async run(context, parsed) {
      const path = quotaPath(context, parsed)
      const limits = await readLimits(context.zk, path, LIMITS)
      if (limits === undefined) {
        const other = await nestedQuota(context.zk, path)
        const hint = other === undefined ? '' : ` Its ${other.relation} ${other.path} has one.`
        throw new CommandFailure(`quota for ${path} does not exist.${hint}`)
      }
      const stats = (await readLimits(context.zk, path, STATS)) ?? {}
      return {
        text:
          `Output quota for ${path} ${limitsText(limits)}\n` +
          `Output stat for ${path} ${limitsText(stats)}\n`,
        data: { path, limits, stats },
      }
    },
  },
  delquota: {
    help: 'remove the quota of a znode, or some of its limits',
    options: Object.fromEntries(LETTERS.map(letter => [letter, KINDS[letter].help])),
    usage: 'path',
    async run(context, parsed) {
      const { zk } = context
      const path = quotaPath(context, parsed)
      const limits = await readLimits(zk, path, LIMITS)
      if (limits === undefined) throw new CommandFailure(`Quota does not exist for ${path}`)
      const letters = LETTERS.filter(letter => parsed.flags.has(letter))
      const left = { ...limits }
      for (const letter of letters) left[KINDS[letter].key] = NO_LIMIT
      if (letters.length > 0) {
        await zk.setData(`${ROOT}${path}/${LIMITS}`, Buffer.from(limitsText(left)))
        return
      }
      await zk.delete(`${ROOT}${path}/${LIMITS}`)
      await zk.delete(`${ROOT}${path}/${STATS}`)
      await deleteEmpty(zk, ROOT + path)
    },
  },
}

async function setQuota(context: CommandContext, parsed: ParsedCommand): Promise<void> {
  const { zk, note } = context
  const wanted = LETTERS.flatMap(letter => {
    const text = parsed.values.get(letter)
    const { key, least } = KINDS[letter]
    return text === undefined ? [] : [[key, parseNumber(text, `-${letter}`, least)] as const]
  })
  if (wanted.length === 0) throw new UnusableArgument('One of -n, -b, -N and -B is needed')
  const path = quotaPath(context, parsed)
  if ((await zk.exists(path)) === undefined) throw new CommandFailure(`${path} does not exist.`)
  await refuseNested(zk, path)
  const before = await readLimits(zk, path, LIMITS)
  const limits: Limits = {
    count: NO_LIMIT,
    bytes: NO_LIMIT,
    ...before,
    ...Object.fromEntries(wanted),
  }
  if (before === undefined) await createQuota(zk, path, limits)
  else await zk.setData(`${ROOT}${path}/${LIMITS}`, Buffer.from(limitsText(limits)))
  const { count = 0, bytes = 0 } = (await readLimits(zk, path, STATS)) ?? {}
  if (count === 0) {
    note('This server does not track usage, so the quota has no effect on it.')
  }
  for (const { key, what } of Object.values(KINDS)) {
    const [limit = NO_LIMIT, present] = [limits[key], what === 'bytes' ? bytes : count]
    if (limit === NO_LIMIT || limit >= present) continue
    note(`The quota is already exceeded: there are ${present} ${what}, and ${key} is ${limit}.`)
  }
}

function quotaPath({ chroot }: CommandContext, parsed: ParsedCommand): string {
  const path = pathArgument(parsed)
  if (chroot !== '') {
    throw new CommandFailure(
      `Quotas are stored outside the chroot ${chroot}: connect without it, and use full paths`,
    )
  }
  if (path !== '/' && !`${path}/`.startsWith('/zookeeper/')) return path
  throw new CommandFailure(`${path} cannot have a quota`)
}

async function readLimits(zk: ZooKeeper, path: string, name: string): Promise<Limits | undefined> {
  const found = await orAbsent(zk.getData(`${ROOT}${path}/${name}`))
  if (found === undefined) return undefined
  return Object.fromEntries(
    String(found.data ?? '')
      .split(/[,;]+/)
      .map(pair => pair.split('='))
      .flatMap(([key = '', value = '']) => (key === '' ? [] : [[key, Number(value)]])),
  )
}

/**
 * Formats quota limits as the data of a `zookeeper_limits` znode. The soft limits come first,
 * because ZooKeeper before 3.7 knows no hard limits. An extra `=` follows the soft limits, which
 * makes the parser of those old versions ignore the rest of the text.
 */
function limitsText({ count = NO_LIMIT, bytes = NO_LIMIT, ...hard }: Limits): string {
  const more = Object.entries(hard).sort(([a], [b]) => (a < b ? -1 : 1))
  const end = more.length === 0 ? '' : `=${more.map(([key, value]) => `;${key}=${value}`).join('')}`
  return `count=${count},bytes=${bytes}${end}`
}

/**
 * Throws if an ancestor or a descendant of `path` already has a quota. Nested quotas would not
 * work, because ZooKeeper counts a znode only towards the quota of its nearest ancestor.
 */
async function refuseNested(zk: ZooKeeper, path: string): Promise<void> {
  const other = await nestedQuota(zk, path)
  if (other === undefined) return
  throw new CommandFailure(`${path} has a ${other.relation} ${other.path} which has a quota`)
}

/** Finds a quota on an ancestor or a descendant of the znode. */
async function nestedQuota(
  zk: ZooKeeper,
  path: string,
): Promise<{ readonly relation: 'parent' | 'child'; readonly path: string } | undefined> {
  for (const found of await pathsBelow(zk, ROOT, {})) {
    if (!found.endsWith(`/${LIMITS}`)) continue
    const other = found.slice(ROOT.length, -LIMITS.length - 1)
    if (path.startsWith(`${other}/`)) return { relation: 'parent', path: other }
    if (other.startsWith(`${path}/`)) return { relation: 'child', path: other }
  }
  return undefined
}

async function createQuota(zk: ZooKeeper, path: string, limits: Limits): Promise<void> {
  let parent = ROOT
  for (const name of path.split('/').slice(1)) {
    parent = `${parent}/${name}`
    await wasCreated(zk.create(parent, null))
  }
  const create = (name: string, content: Limits): MultiOp => {
    const body = { path: `${ROOT}${path}/${name}`, acl: OPEN_ACL_UNSAFE, flags: 0 }
    return { type: OpCode.create, body: { ...body, data: Buffer.from(limitsText(content)) } }
  }
  await zk.multi([create(LIMITS, limits), create(STATS, { count: 0, bytes: 0 })])
}

/**
 * Deletes the znode at `path` and then its ancestors below /zookeeper/quota, from the bottom up.
 * Stops at the first znode that still has children.
 */
async function deleteEmpty(zk: ZooKeeper, path: string): Promise<void> {
  for (let at = path; at !== ROOT; at = at.slice(0, at.lastIndexOf('/'))) {
    try {
      await zk.delete(at)
    } catch (error) {
      if (isCode(error, 'notEmpty')) return
      throw error
    }
  }
}
