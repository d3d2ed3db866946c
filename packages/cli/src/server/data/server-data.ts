/** `baton server backup`, `baton server restore`, `baton server check`. */
import { stat } from 'node:fs/promises'
import { DataThereError, formatZxid, listDataFiles, PersistenceError } from '@baton/server'
import { restore, writeBackup } from '@baton/server'
import type { HistoryPoint, HistoryState, SnapshotCompression } from '@baton/server'
import { readTxns, type BadPart } from '@baton/server/inspection/logged-txns'
import { ageText, cmd, sleep } from '@baton/runtime'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import { printWarnings } from '../../shared/io/cli-io.ts'
import { EXIT } from '../../shared/command-line/exit-codes.ts'
import type { Invocation } from '../../shared/command-line/invocation.ts'
import { printJson } from '../../shared/io/print.ts'
import { findListenProblem } from '../../shared/daemons/try-addresses.ts'
import { stateFacts, stateText } from '../../shared/stored-state/output.ts'
import { withProgress } from '../../shared/stored-state/progress.ts'
import { identifySource, readState, readStateToRestore } from '../../shared/stored-state/source.ts'
import { askStanding, findServerOf } from './backup-age.ts'
import { restoreIntoRunning, type RestoreOptions } from './restore-into-running.ts'

interface BackupOptions {
  readonly at?: HistoryPoint
  readonly compression?: SnapshotCompression
  readonly json?: true
}

/** `baton server backup`. */
export function runBackup(run: Invocation<BackupOptions>): Promise<number> {
  return withProgress(run, async () => {
    const { io, runtime, args, options } = run
    const [from = '', to = ''] = args
    const { state, whyOld } = await readForBackup(run, from)
    const facts = stateFacts(state)
    const text = stateText(state)
    const { path } = await writeBackup(runtime.disk, to, state, options.compression ?? 'gz')
    printWarnings(io, state.problems)
    if (options.json) printJson(io, { file: path, ...facts })
    else
      io.stdout(
        `${path}\n${text}; written and read back\n${describeAge(state, runtime.clock.wallTime())}\n`,
      )
    if (whyOld === undefined) return EXIT.ok
    io.stderr(
      `baton server backup: ${path} may lack confirmed writes, because ${whyOld}. ` +
        'Make the backup on a server that is up to date.\n',
    )
    return EXIT.problem
  })
}

function describeAge({ lastTimeMs }: HistoryState, nowMs: number): string {
  return lastTimeMs === undefined
    ? 'The age of its newest txn is unknown, because no txn log has it.'
    : `Its newest txn is ${ageText(nowMs - lastTimeMs)} old.`
}

/** A follower may apply a txn before it has written the txn to its own log. */
const LOG_LAG_MS = 2_000

async function readForBackup(
  run: Invocation<BackupOptions>,
  from: string,
): Promise<{ readonly state: HistoryState; readonly whyOld?: string | undefined }> {
  const { runtime, options } = run
  const source = await identifySource(run, from)
  if (source.kind === 'snapshot' || options.at !== undefined) {
    return { state: await readState(run, from, options.at) }
  }
  const server =
    source.kind === 'server' ? source.config : await findServerOf(run, source.directories.snapshots)
  if (server === undefined) return { state: await readState(run, from) }
  // Ask first, so that the files must have every write that the answer names.
  const { whyOld, appliedZxid } = await askStanding(runtime, server)
  let state = await readState(run, from)
  if (whyOld !== undefined || state.lastZxid >= appliedZxid) return { state, whyOld }
  await sleep(runtime.clock, LOG_LAG_MS)
  state = await readState(run, from)
  if (state.lastZxid >= appliedZxid) return { state }
  return {
    state,
    whyOld: `this server has applied ${formatZxid(appliedZxid)}, but its files end earlier`,
  }
}

/** `baton server restore`. */
export async function runRestore(run: Invocation<RestoreOptions>): Promise<number> {
  const { io, runtime, args, options } = run
  const [file = '', from = ''] = args
  const isThere = (await runtime.disk.stat(file)) !== undefined
  if (!isThere && CONNECT_STRING.test(file)) return restoreIntoRunning(run)
  const stray = ['path', 'auth', 'clientConfiguration', 'counters'].find(name => name in options)
  if (stray !== undefined) {
    throw new CommandFailure(
      `--${stray} works only with a running service:`,
      'give its servers, such as zk1:2181',
    )
  }
  const target = await identifySource(run, file)
  if (target.kind !== 'server') {
    throw new UnusableArgument(
      `${file} is not a zoo.cfg:`,
      'give the zoo.cfg of the server to restore',
    )
  }
  await refuseRootForOtherOwner(target.config.dataDir)
  // Make sure that no server is running on this data. Apache ZooKeeper does not lock its data
  // directory, so check whether the ports in zoo.cfg are in use.
  const why = await findListenProblem(target.config, runtime, io)
  if (why !== undefined) throw new CommandFailure(why)
  return withProgress(run, async () => {
    const state = await readStateToRestore(run, from, options.at)
    const facts = stateFacts(state)
    const text = stateText(state)
    const { config } = target
    const how = { config, owner: io.process, replaces: options.replace === true }
    const done = await restore(runtime.disk, state, how).catch((error: unknown) => {
      if (!(error instanceof DataThereError)) throw error
      const hint = 'Add --replace to replace it; the old data is kept in another directory'
      throw new CommandFailure(`${error.message}.`, hint)
    })
    printWarnings(io, state.problems)
    const { kept, endedSessionsCount } = done
    const zxid = formatZxid(done.zxid)
    if (options.json) {
      printJson(io, { from: facts, zxid, endedSessions: endedSessionsCount, kept })
      return EXIT.ok
    }
    io.stdout(`${config.dataDir} has ${text}.\nIt continues from zxid ${zxid}.\n`)
    for (const directory of kept) io.stdout(`The previous data is kept in ${directory}\n`)
    if (config.quorum !== undefined) {
      io.stdout('Start this server first, then the others: they will copy its data.\n')
    }
    return EXIT.ok
  })
}

const CONNECT_STRING = /^[^/]+:\d+(\/.*)?$/

/**
 * Throws if root runs the command on a data directory that another user owns. The new files would
 * belong to root, and the server could not read them.
 */
async function refuseRootForOtherOwner(dataDir: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const owner = await stat(dataDir).catch(() => undefined)
  if (owner === undefined || owner.uid === 0) return
  throw new CommandFailure(
    `${dataDir} belongs to another user. If root restores the files, the server cannot read them.`,
    `Run this as that user: ${cmd`sudo -u '#${owner.uid}' baton server restore …`}`,
  )
}

/**
 * The result of `baton server check` for one zoo.cfg, directory or snapshot. If that source cannot
 * be read, the result has only its name and `problems`.
 */
type CheckedSource = Partial<ReturnType<typeof stateFacts>> & {
  readonly source: string
  readonly snapshot?: string
  readonly problems: readonly string[]
}

async function checked(
  run: Invocation<{ readonly json?: true }>,
  source: string,
): Promise<CheckedSource> {
  const { io, options } = run
  try {
    const state = await readState(run, source)
    const problems = [...state.problems, ...(await damageInOlderLogs(run, source))]
    const facts = { source, snapshot: state.snapshotPath, ...stateFacts(state), problems }
    if (options.json) return facts
    io.stdout(`${source}: ${stateText(state)}, digest ${facts.digest}\n`)
    for (const problem of problems) io.stdout(`  PROBLEM: ${problem}\n`)
    return facts
  } catch (error) {
    if (!(error instanceof PersistenceError)) throw error
    io.stderr(`baton server check: ${error.message}\n`)
    return { source, problems: [error.message] }
  }
}

/**
 * Looks for damage in the txn logs that are older than the newest snapshot. A starting server
 * normally does not read these logs. But they are needed to restore an earlier state with `--at`,
 * and to recover if the newest snapshot is damaged.
 */
async function damageInOlderLogs(run: Invocation, given: string): Promise<readonly string[]> {
  const { disk } = run.runtime
  const source = await identifySource(run, given)
  if (source.kind === 'snapshot') return []
  const { logs } = await listDataFiles(disk, source.directories.logs)
  const paths = logs.map(({ path }) => path)
  const damage: string[] = []
  const onBad = ({ text, isDamage }: BadPart): void =>
    isDamage ? void damage.push(text) : printWarnings(run.io, [text])
  const newestZxid = logs.at(-1)?.zxid ?? 0
  // Stop reading at the first txn of the newest log file. That file was already checked, and a
  // running server may still be writing to it.
  for await (const { zxid } of readTxns(disk, paths, onBad)) if (zxid >= newestZxid) break
  return damage
}

/** `baton server check`. */
export function runCheck(run: Invocation<{ readonly json?: true }>): Promise<number> {
  return withProgress(run, async () => {
    const { io, args, options } = run
    const found: CheckedSource[] = []
    for (const given of args) found.push(await checked(run, given))
    const differing = found.filter(one =>
      found.some(({ zxid, digest }) => zxid === one.zxid && digest !== one.digest),
    )
    if (options.json) printJson(io, found)
    else if (differing.length > 0) {
      const names = differing.map(({ source }) => source).join(', ')
      io.stdout(`PROBLEM: these sources have the same zxid but different znodes: ${names}\n`)
    }
    const isOk = differing.length === 0 && found.every(({ problems }) => problems.length === 0)
    return isOk ? EXIT.ok : EXIT.problem
  })
}
