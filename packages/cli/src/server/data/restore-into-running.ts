/** `baton server restore` into a running service. */
import { isCode, ZooKeeperError, type ZooKeeper } from '@baton/client'
import { confirm } from '@baton/hadoop'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import type { HistoryPoint } from '@baton/server'
import {
  advanceCounters,
  findCounterGaps,
  restoreZnodes,
  selectZnodes,
} from '@baton/setup/restore/restore-running'
import type { CounterGap, RestoreProgress } from '@baton/setup/restore/restore-running'
import { EXIT } from '../../shared/command-line/exit-codes.ts'
import type { Invocation } from '../../shared/command-line/invocation.ts'
import { printWarnings, unlessInterrupted, type CliIo } from '../../shared/io/cli-io.ts'
import { printJson } from '../../shared/io/print.ts'
import { counted, stateFacts } from '../../shared/stored-state/output.ts'
import { withProgress } from '../../shared/stored-state/progress.ts'
import { readStateToRestore } from '../../shared/stored-state/source.ts'
import { withSession } from '../../shared/zookeeper/client-session.ts'

export interface RestoreOptions {
  readonly at?: HistoryPoint
  readonly replace?: true
  readonly path?: string
  readonly clientConfiguration?: string
  readonly auth?: string
  readonly counters?: 'advance' | 'skip'
  readonly json?: true
}

type Znodes = ReturnType<typeof selectZnodes>

/** The highest `jute.maxbuffer`. Only the servers know their own limit, so they decide. */
const REQUEST_BYTES_MAX = 256 * 1024 * 1024
const LIMITS = { requestBytesMax: REQUEST_BYTES_MAX, outstandingBytesMax: 2 * REQUEST_BYTES_MAX }
const AUTH_REMEDY = 'Add --auth with an identity that the ACLs permit, such as the super user'

export async function restoreIntoRunning(run: Invocation<RestoreOptions>): Promise<number> {
  const { io, overrides, args, options } = run
  const [server = '', from = ''] = args
  const { path = '/', auth, clientConfiguration, at } = options
  const state = await withProgress(run, () => readStateToRestore(run, from, at))
  printWarnings(io, state.problems)
  if (state.tree.get(path) === undefined) throw new UnusableArgument(`${from} has no ${path}`)
  const request = { io, overrides, server, authFile: auth, clientConfiguration, limits: LIMITS }
  const nodes = selectZnodes(state.tree, path)
  const progress = await withSession(request, async zk => {
    if (options.counters === undefined) {
      await confirmCounterWork(io, await findCounterGaps(zk, nodes), nodes.length)
    }
    return write(run, zk, nodes)
  })
  const { created, changed, left, unreadable } = progress
  if (unreadable.length > 0) {
    const what = `an ACL forbids reading ${counted(unreadable.length, 'existing znode')}, such as ${unreadable[0]}`
    if (options.replace) throw incomplete(what, progress, nodes, `${AUTH_REMEDY}.`)
    printWarnings(io, [`${what}, so their data was not compared with the backup`])
  }
  if (options.json) printJson(io, { from: stateFacts(state), path, created, changed, left })
  else {
    io.stdout(`${path}: ${counted(created, 'znode')} created, ${changed} changed\n`)
    if (left > 0)
      io.stdout(`${left} left with different data than in the backup; --replace overwrites them\n`)
  }
  return EXIT.ok
}

/** Restores the znodes and the counters. Throws a `CommandFailure` that says what is done. */
async function write(
  { io, options }: Invocation<RestoreOptions>,
  zk: ZooKeeper,
  nodes: Znodes,
): Promise<RestoreProgress> {
  const { path = '/', replace: replaces = false } = options
  const progress = { created: 0, changed: 0, left: 0, unchanged: 0, unreadable: [] }
  const done = await unlessInterrupted(io, async signal => {
    await restoreZnodes(zk, nodes, { path, replaces, signal }, progress)
    // Read the parents' sequence counters again, because creating the restored children has
    // advanced them.
    const gaps = await findCounterGaps(zk, nodes, signal)
    if (options.counters === 'skip') printWarnings(io, gaps.map(skippedCounterText))
    else await advanceCounters(zk, gaps, signal)
    return progress
  }).catch((error: unknown) => {
    if (!(error instanceof ZooKeeperError)) throw error
    throw incomplete(error.message, progress, nodes, remedyFor(error))
  })
  if (done === undefined) throw incomplete('it was interrupted', progress, nodes)
  return done
}

function remedyFor(error: ZooKeeperError): string | undefined {
  if (isCode(error, 'noAuth')) return `${AUTH_REMEDY}.`
  if (isCode(error, 'marshallingError')) return 'Raise jute.maxbuffer on every server.'
  return error.mayRetry ? undefined : 'Remove that cause.'
}

/** `first` is what the user must do before repeating the command. */
function incomplete(
  cause: string,
  { created, changed, left, unchanged }: RestoreProgress,
  nodes: Znodes,
  first?: string,
): CommandFailure {
  const open = nodes.length - created - changed - left - unchanged
  const rest =
    open > 0
      ? `The other ${open} may be missing, or may have other data than in the backup.`
      : 'The sequence counters may still be too low.'
  return new CommandFailure(
    `the restore is incomplete: ${cause}.\nOf ${counted(nodes.length, 'znode')}, it has created ` +
      `${created}, changed ${changed} and kept ${left + unchanged}. ${rest}`,
    `${first === undefined ? 'Repeat' : `${first} Then repeat`} the command to complete the restore.`,
  )
}

/**
 * A restore raises the counter from which a parent znode numbers its sequential children by
 * repeatedly creating and deleting a child. This is the number of such steps that are always done
 * without asking. One more step is allowed for each restored znode. Beyond that, the user must
 * confirm.
 */
const COUNTER_STEPS_UNASKED = 4_000
const GAPS_SHOWN_MAX = 5

/**
 * A restore raises the sequence counters of parent znodes by creating and deleting children. If
 * that needs far more writes than restoring the znodes, this asks the user to confirm. Throws
 * `CommandFailure` if the user declines.
 */
async function confirmCounterWork(
  io: CliIo,
  gaps: readonly CounterGap[],
  znodeCount: number,
): Promise<void> {
  const steps = gaps.reduce((sum, { missing }) => sum + missing, 0)
  if (steps <= znodeCount + COUNTER_STEPS_UNASKED) return
  const largest = gaps.toSorted((a, b) => b.missing - a.missing).slice(0, GAPS_SHOWN_MAX)
  for (const { path, wanted, missing } of largest) {
    io.stderr(`${path}: the sequence counter is ${wanted - missing}; the backup has ${wanted}\n`)
  }
  io.stderr(
    `The restore covers ${counted(znodeCount, 'znode')}, but advancing the sequence counters takes ` +
      `up to ${2 * steps} writes, which trigger the watches on these znodes.\n`,
  )
  if (await confirm(io, 'Restore the znodes and advance the counters?')) return
  throw new CommandFailure(
    'nothing was restored.',
    'Add --counters advance to accept these writes, or --counters skip to restore only the znodes',
  )
}

function skippedCounterText({ path, wanted, missing }: CounterGap): string {
  return (
    `${path}: the sequence counter is ${wanted - missing}, but the backup has ${wanted}. New ` +
    'sequential znodes may sort before the restored ones, and their names may collide'
  )
}
