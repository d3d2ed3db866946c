/** `baton txnlog`: shows, compares and cuts txn logs, like ZooKeeper 3.9's `TxnLogToolkit`. */
import { decodeTxn, formatZxid, listDataFiles, logsAfter, mayFollow } from '@baton/server'
import { gapBefore, readTxns, type BadPart } from '@baton/server/inspection/logged-txns'
import { LogCursor, compareLogs } from '@baton/server/inspection/compare-logs'
import { findEndOffset, copyTo } from '@baton/server/inspection/cut-log'
import { cmd } from '@baton/runtime'
import { UnusableArgument, UsageError } from '@baton/runtime/command-errors'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { printJson } from '../shared/io/print.ts'
import { counted, printFirst } from '../shared/stored-state/output.ts'
import { factsText, txnFacts } from '../shared/stored-state/describe.ts'
import { hexadecimal } from '../shared/zookeeper/format-stat.ts'
import { withProgress } from '../shared/stored-state/progress.ts'
import { identifySource } from '../shared/stored-state/source.ts'
import { parseZxid } from '../shared/stored-state/options.ts'
import { printWarnings } from '../shared/io/cli-io.ts'

interface ShowOptions {
  readonly from?: number
  readonly to?: number
  readonly path?: string
  readonly data?: true
  readonly json?: true
}

interface FoundLogs {
  readonly paths: readonly string[]
  /** The first log after the range, with the zxid in its name. */
  readonly next?: { readonly path: string; readonly zxid: number } | undefined
}

/**
 * Finds the txn logs that the argument `given` refers to. If it names a log file, that file is
 * returned. If it names a directory or a zoo.cfg, the logs of that directory or server are returned
 * in zxid order, except those whose names show that they are outside the range.
 */
async function findLogs(
  run: Invocation,
  given: string,
  { from = 0, to = Number.POSITIVE_INFINITY }: Pick<ShowOptions, 'from' | 'to'> = {},
): Promise<FoundLogs> {
  const { disk } = run.runtime
  const found = await disk.stat(given)
  if (found?.isDirectory === false && /(^|\/)[^/]*log\.[^/]*$/.test(given))
    return { paths: [given] }
  const source = await identifySource(run, given)
  if (source.kind === 'snapshot') {
    throw new UnusableArgument(
      `${given} is a snapshot:`,
      `use ${cmd`baton snapshot show ${given}`}`,
    )
  }
  const { logs } = await listDataFiles(disk, source.directories.logs)
  if (logs.length === 0)
    throw new UnusableArgument(`${source.directories.logs}: there is no txn log here`)
  const inside = logsAfter(logs, from - 1).filter(({ zxid }) => zxid <= to)
  return { paths: inside.map(({ path }) => path), next: logs.find(({ zxid }) => zxid > to) }
}

/** `baton txnlog show`. */
export async function runShow(run: Invocation<ShowOptions>): Promise<number> {
  const { io, runtime, args, options } = run
  const { from = 0, to = Number.POSITIVE_INFINITY, data = false, json = false } = options
  if (from > to) {
    throw new UsageError(`--from ${formatZxid(from)} is after --to ${formatZxid(to)}: swap them`)
  }
  let isDamaged = false
  const onBad = ({ text, isDamage }: BadPart): void => {
    isDamaged ||= isDamage
    printWarnings(io, [text])
  }
  const { paths, next } = await findLogs(run, args[0] ?? '', options)
  let lastZxid = Number.POSITIVE_INFINITY
  // Each log is read to its end, because a faulty server may have logged txns twice or out of order.
  for await (const { zxid, bytes } of readTxns(runtime.disk, paths, onBad)) {
    lastZxid = zxid
    if (zxid < from || zxid > to) continue
    const { header, txn } = decodeTxn(bytes)
    const facts = txnFacts(txn, data)
    if (options.path !== undefined && !concerns(facts, options.path)) continue
    const time = new Date(header.time).toISOString()
    const [shownZxid, session] = [formatZxid(zxid), hexadecimal(header.clientId)]
    const all = { time, zxid: shownZxid, session, cxid: header.cxid, ...facts }
    if (json) io.stdout(`${JSON.stringify(all)}\n`)
    else io.stdout(`${time} ${shownZxid} session ${session} ${factsText(facts)}\n`)
    if (!(await io.waitForReader())) return isDamaged ? EXIT.problem : EXIT.ok
  }
  if (next !== undefined && lastZxid < to && !mayFollow(lastZxid, next.zxid))
    onBad(gapBefore(next.path, lastZxid, next.zxid))
  return isDamaged ? EXIT.problem : EXIT.ok
}

/** Returns true if the txn affects the znode `wanted` or one of its descendants. */
function concerns(facts: Readonly<Record<string, unknown>>, wanted: string): boolean {
  const { path, paths2Delete, txns } = facts
  const isIt = (at: unknown): boolean =>
    typeof at === 'string' && (at === wanted || at.startsWith(wanted.replace(/\/*$/, '/')))
  if (isIt(path) || (Array.isArray(paths2Delete) && paths2Delete.some(isIt))) return true
  return Array.isArray(txns) && txns.some(part => concerns(part, wanted))
}

const DIFFERENCES_SHOWN_MAX = 20

/** `baton txnlog compare`. */
export function runCompare(run: Invocation<{ readonly json?: true }>): Promise<number> {
  return withProgress(run, async () => {
    const { io, runtime, args, options } = run
    const bad: BadPart[] = []
    const [one, other] = await Promise.all(
      args.map(async given => {
        const { paths } = await findLogs(run, given)
        return new LogCursor(readTxns(runtime.disk, paths, part => bad.push(part)))
      }),
    )
    if (one === undefined || other === undefined)
      throw new UnusableArgument('two logs are needed for a comparison')
    const { common, differences } = await compareLogs([one, other], args).finally(() =>
      Promise.all([one.close(), other.close()]),
    )
    const isSame = common > 0 && differences.length === 0
    const problems = bad.map(({ text }) => text)
    if (options.json) printJson(io, { common, differences, problems })
    else {
      printWarnings(io, problems)
      const lines = differences.map(({ zxid, what }) => `${zxid}: ${what}`)
      printFirst(io, lines, DIFFERENCES_SHOWN_MAX)
      io.stdout(
        `${counted(common, 'txn')} in common, ${counted(differences.length, 'difference')}\n`,
      )
    }
    const isDamaged = bad.some(({ isDamage }) => isDamage)
    return isSame && !isDamaged ? EXIT.ok : EXIT.problem
  })
}

/** `baton txnlog cut`. */
export async function runCut({
  io,
  runtime: { disk },
  args: [path = '', zxid = '', to = ''],
  options,
}: Invocation<{ readonly json?: true }>): Promise<number> {
  const { end, count } = await findEndOffset(disk, path, parseZxid(zxid))
  await copyTo(disk, { path, end, to })
  if (options.json) printJson(io, { file: to, txns: count, bytes: end })
  else io.stdout(`${to} has ${counted(count, 'txn')}, up to ${zxid}\n`)
  return EXIT.ok
}
