/** Commands that read and change znodes. */
import { CreateMode, orAbsent, type ReadOptions, type ZooKeeper } from '@baton/client'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import {
  checkedPath,
  pathArgument,
  type Answer,
  type CommandContext,
  type CommandTable,
} from '../shell-command.ts'
import { decodeZnode } from '../decode-znode.ts'
import { formatStat, statRecord } from '../../shared/zookeeper/format-stat.ts'
import { parseAcl } from '../../shared/zookeeper/parse-acl.ts'
import { hexDump, isText, listText, safeText } from '../../shared/zookeeper/show-text.ts'
import { parseNumber, type ParsedCommand } from '../arguments.ts'

const STAT = 'also print the stat'
const WATCH = 'watch for the next change'
const VERSION = ['version', 'act only if the znode has this version'] as const

export const ZNODE_COMMANDS: CommandTable = {
  ls: {
    help: 'list the children of a znode',
    options: { s: STAT, w: WATCH, R: 'list all descendants' },
    usage: 'path',
    async run(context, parsed) {
      const { zk } = context
      const path = pathArgument(parsed)
      const options = readOptions(context, parsed)
      if (parsed.flags.has('R')) return { lines: await pathsBelow(zk, path, options) }
      const found = await zk.getChildren(path, options)
      const children = [...found.children].sort()
      const stat = parsed.flags.has('s') ? formatStat(found.stat) : ''
      return {
        text: `${listText(children, context.columns)}\n${stat}`,
        data: { path, children, stat: statRecord(found.stat) },
      }
    },
  },
  get: {
    help: 'show the data of a znode',
    options: {
      s: STAT,
      w: WATCH,
      b: 'as base64',
      x: 'as a hex dump',
      d: 'decode data that Hadoop, HBase or Kafka wrote',
    },
    usage: 'path',
    run: get,
  },
  stat: {
    help: 'show the stat of a znode',
    options: { w: WATCH },
    usage: 'path',
    async run(context, parsed) {
      const path = pathArgument(parsed)
      const stat = await context.zk.exists(path, readOptions(context, parsed))
      if (stat === undefined) throw new CommandFailure(`Node does not exist: ${path}`)
      return { text: formatStat(stat), data: { path, ...statRecord(stat) } }
    },
  },
  create: {
    help: 'create a znode',
    options: {
      s: 'sequential: append a number to the name',
      e: 'ephemeral: deleted when this session ends',
      c: 'container: deleted after its last child',
      t: ['ttl', 'deleted if it has no children and is unchanged for this many ms'],
    },
    usage: 'path [data] [acl]',
    async run({ zk, signal }, parsed) {
      const [given = '', data, acl] = parsed.args
      const isNumbered = parsed.flags.has('s')
      const ttl = parsed.values.get('t')
      const bytes = data === undefined ? null : Buffer.from(data, 'utf8')
      const path = await zk.create(
        isNumbered ? checkedPath(given, '0') : pathArgument(parsed),
        bytes,
        {
          signal,
          mode: createMode(parsed.flags, ttl !== undefined),
          ...(acl === undefined ? {} : { acl: parseAcl(acl) }),
          ...(ttl === undefined ? {} : { ttlMs: parseNumber(ttl, '-t', 1) }),
        },
      )
      return { text: `Created ${path}\n`, data: { path } }
    },
  },
  set: {
    help: 'replace the data of a znode',
    options: { s: 'print its stat', v: VERSION, b: 'data is base64' },
    usage: 'path data',
    async run({ zk, signal }, parsed) {
      const path = pathArgument(parsed)
      const version = versionOption(parsed)
      const stat = await zk.setData(path, dataArgument(parsed), { version, signal })
      return {
        text: parsed.flags.has('s') ? formatStat(stat) : '',
        data: { path, stat: statRecord(stat) },
      }
    },
  },
  delete: {
    help: 'delete a znode without children',
    options: { v: VERSION },
    usage: 'path',
    run: ({ zk, signal }, parsed) =>
      zk.delete(pathArgument(parsed), { version: versionOption(parsed), signal }),
  },
  deleteall: {
    help: 'delete a znode and everything below it',
    options: { b: ['size', 'the number of concurrent deletes, at most 1000'] },
    usage: 'path',
    run({ zk, signal }, parsed) {
      const size = parseNumber(parsed.values.get('b') ?? `${BATCH_MAX}`, '-b', 1)
      return zk.deleteRecursive(pathArgument(parsed), {
        batchMax: Math.min(size, BATCH_MAX),
        signal,
      })
    },
  },
  sync: {
    help: 'wait until this server has caught up',
    usage: 'path',
    async run({ zk, signal }, parsed) {
      const path = pathArgument(parsed)
      await zk.sync(path, { signal })
      return { text: 'Sync is OK\n', data: { path, synced: true } }
    },
  },
  getAllChildrenNumber: {
    help: 'count everything below a znode',
    usage: 'path',
    async run({ zk, signal }, parsed) {
      const path = pathArgument(parsed)
      const count = await zk.getAllChildrenNumber(path, { signal })
      return { text: `${count}\n`, data: { path, count } }
    },
  },
  getEphemerals: {
    help: 'list the ephemeral znodes of this session',
    usage: '[path]',
    async run({ zk, signal, columns }, parsed) {
      const prefix = parsed.args.length === 0 ? '/' : pathArgument(parsed)
      const found = await zk.getEphemerals(prefix, { signal })
      const paths = [...found].sort()
      return { text: `${listText(paths, columns)}\n`, data: paths }
    },
  },
}

function readOptions({ watch, signal }: CommandContext, { flags }: ParsedCommand): ReadOptions {
  return { signal, watch: flags.has('w') ? watch : undefined }
}

/** The most deletes that `deleteall` sends at once. */
const BATCH_MAX = 1000

/** Lists a subtree in the order of zkCli.sh: all children of a znode, then each child's subtree. */
export async function pathsBelow(
  zk: ZooKeeper,
  root: string,
  options: ReadOptions,
): Promise<readonly string[]> {
  if (options.watch !== undefined) await zk.getData(root, options)
  const below = new Map<string, readonly string[]>()
  for (let level = [root]; level.length > 0;) {
    const list = async (path: string): Promise<void> => {
      below.set(path, (await listChildPaths(zk, path, path === root, options)) ?? [])
    }
    await zk.budget.each(level, list)
    level = level.flatMap(path => below.get(path) ?? [])
  }
  const paths = [root]
  const open = [root]
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    const children = below.get(path) ?? []
    for (const child of children) paths.push(child)
    for (const child of children.toReversed()) open.push(child)
  }
  return paths
}

/**
 * Returns the full paths of a znode's children, sorted. If the znode does not exist, this throws
 * when `mustBeThere` is true, and returns undefined otherwise.
 */
async function listChildPaths(
  zk: ZooKeeper,
  path: string,
  mustBeThere: boolean,
  options: ReadOptions,
): Promise<readonly string[] | undefined> {
  const asked = zk.getChildren(path, options)
  const found = await (mustBeThere ? asked : orAbsent(asked))
  return found?.children.toSorted().map(child => `${path === '/' ? '' : path}/${child}`)
}

async function get(context: CommandContext, parsed: ParsedCommand): Promise<Answer> {
  const path = pathArgument(parsed)
  const { flags } = parsed
  const found = await context.zk.getData(path, readOptions(context, parsed))
  const bytes = found.data === null ? null : Buffer.from(found.data)
  const base64 = flags.has('b') || (bytes !== null && !isText(bytes))
  const encoding = base64 ? 'base64' : 'utf8'
  const decoded = flags.has('d') && bytes !== null ? decodeZnode(path, bytes) : undefined
  const stat = flags.has('s') ? formatStat(found.stat) : ''
  return {
    text: `${bytes === null ? 'null' : dataText(context, flags, bytes, decoded)}\n${stat}`,
    isRaw: context.columns === undefined,
    data: {
      path,
      data: bytes === null ? null : bytes.toString(encoding),
      encoding,
      ...(flags.has('d') ? { decoded: decoded ?? null } : {}),
      stat: statRecord(found.stat),
    },
  }
}

function dataText(
  { columns, note }: CommandContext,
  flags: ReadonlySet<string>,
  bytes: Buffer,
  decoded: unknown,
): string {
  if (flags.has('b')) return bytes.toString('base64')
  if (flags.has('x')) return hexDump(bytes)
  if (decoded !== undefined) return JSON.stringify(decoded, undefined, 2)
  if (flags.has('d')) note('The format of this data is not recognized, so it is shown unchanged.')
  const text = bytes.toString('utf8')
  const safe = columns === undefined ? text : safeText(bytes)
  if (safe !== text)
    note(`These ${bytes.length} bytes are not text: -x dumps them, -d decodes them.`)
  return safe
}

/**
 * Maps the options of `create` to a create mode. A key consists of the option letters in this
 * order: s (sequential), e (ephemeral), c (container), t (TTL).
 */
const MODES: Readonly<Record<string, CreateMode>> = {
  '': CreateMode.persistent,
  s: CreateMode.persistentSequential,
  e: CreateMode.ephemeral,
  se: CreateMode.ephemeralSequential,
  c: CreateMode.container,
  t: CreateMode.persistentWithTtl,
  st: CreateMode.persistentSequentialWithTtl,
}

function createMode(flags: ReadonlySet<string>, hasTtl: boolean): CreateMode {
  const key = [...'sec'].filter(flag => flags.has(flag)).join('') + (hasTtl ? 't' : '')
  const mode = MODES[key]
  if (mode !== undefined) return mode
  if (flags.has('c')) throw new UnusableArgument('-c cannot be combined with -s, -e or -t')
  throw new UnusableArgument('-t cannot be combined with -e')
}

function dataArgument(parsed: ParsedCommand): Buffer {
  const [, text = ''] = parsed.args
  if (!parsed.flags.has('b')) return Buffer.from(text, 'utf8')
  if (/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return Buffer.from(text, 'base64')
  throw new UnusableArgument('-b: the data is not base64')
}

export function versionOption(parsed: ParsedCommand): number {
  const text = parsed.values.get('v')
  return text === undefined ? -1 : parseNumber(text, '-v', -1)
}
