/** `baton server backup`, `baton server restore`, `baton server check`. */
import { stat } from 'node:fs/promises'
import { confirm } from '@baton/hadoop'
import { DataThereError, formatZxid, listDataFiles, PersistenceError } from '@baton/server'
import { restore, writeBackup } from '@baton/server'
import type { HistoryPoint, SnapshotCompression } from '@baton/server'
import type { CliIo } from '../../shared/io/cli-io.ts'
import { EXIT } from '../../shared/command-line/exit-codes.ts'
import { InputError, oneOf, type Given } from '../../shared/command-line/own-command.ts'
import { printJson } from '../../shared/io/print.ts'
import { findListenProblem } from '../try-addresses.ts'
import { withSession } from '../../shared/zookeeper/client-session.ts'
import {
  counted,
  stateFacts,
  stateText,
  printWarnings,
  storedCommand,
} from '../../shared/stored-state/command.ts'
import { readTxns, type BadPart } from '../../shared/stored-state/logged-txns.ts'
import { withProgress } from '../../shared/stored-state/progress.ts'
import { advanceCounter, findCounterGaps, restoreZnodes, selectZnodes } from './restore-running.ts'
import type { CounterGap } from './restore-running.ts'
import { parseHistoryPoint, readState, identifySource } from '../../shared/stored-state/source.ts'
import { parsePath } from '../../shared/stored-state/znodes.ts'

interface BackupOptions {
  readonly at?: HistoryPoint
  readonly compression?: SnapshotCompression
  readonly json?: true
}

interface RestoreOptions {
  readonly at?: HistoryPoint
  readonly replace?: true
  readonly path?: string
  readonly clientConfiguration?: string
  readonly auth?: string
  readonly counters?: 'advance' | 'skip'
  readonly json?: true
}

const BACKUP = storedCommand<BackupOptions>({
  name: 'server backup',
  usage: '<zoo.cfg> <directory> [--at <zxid or time>] [--compression gz|snappy|none] [--json]',
  help: `
Writes all data of a coordination server into one file, snapshot.<zxid>.gz, and verifies that file. The
server may be running, and it may be ZooKeeper's own. Its files are only read.

Examples:
  baton server backup /etc/zookeeper/zoo.cfg /backup/zk
  baton server backup zoo.cfg /backup/zk --at "2026-12-21 14:05"
                                           the state at that time (UTC), if the txn logs still cover it
  baton server backup zoo.cfg /backup/zk --at 0x500000123
  baton server backup /var/lib/zookeeper /backup/zk
                                           from a data directory, if zoo.cfg is lost

Run it as the user of the server, on one server of the ensemble, preferably one that is up to date.
The file is a ZooKeeper snapshot, which ZooKeeper 3.6 and newer can load. It gets its final name only
when it is complete. Znodes may hold passwords, so protect the file like the data directory.
Exit code: 0; 1 if no backup was made; 2 for wrong arguments or a wrong zoo.cfg.`,
  readers: { at: parseHistoryPoint },
  run: run =>
    withProgress(run, async () => {
      const { io, runtime, args, options } = run
      const [from = '', to = ''] = args
      const state = await readState(run, from, options.at)
      const facts = stateFacts(state)
      const text = stateText(state)
      const { path } = await writeBackup(runtime.disk, to, state, options.compression ?? 'gz')
      printWarnings(io, state.problems)
      if (options.json) printJson(io, { file: path, ...facts })
      else io.stdout(`${path}\n${text}; written and read back\n`)
      return EXIT.ok
    }),
})

const RESTORE = storedCommand<RestoreOptions>({
  name: 'server restore',
  usage:
    '<zoo.cfg> <backup> [--at <zxid or time>] [--replace] [--json]\n' +
    '       baton server restore <host:port,...> <backup> [--path <znode>] [--auth <file>]\n' +
    '                                 [--client-configuration <file>] [--counters advance|skip] [...]',
  help: `
Restores a backup into the data directory of a stopped server, or into a running service. The backup
may come from another ensemble. <backup> is a file made by baton server backup, a snapshot of
ZooKeeper, or the data directory or zoo.cfg of a server.

Examples:
  baton server restore /etc/zookeeper/zoo.cfg /backup/zk/snapshot.500000123.gz
  baton server restore zoo.cfg /backup/zk  the newest backup in that directory
  baton server restore zoo.cfg zoo.cfg --replace --at "2026-12-21 14:05"
                                           roll this server back to that time (UTC)
  baton server restore zk1:2181,zk2:2181 /backup/zk --path /kafka/config
                                           bring missing znodes back into a running service

A stopped server: run the command as the user of the server. Existing data is replaced only with
--replace, and is kept in a directory kept.<zxid>. All sessions end, and their ephemeral znodes are gone.
In an ensemble, stop all servers, restore on ONE of them, and start that one first. The others copy its
data. A server with an empty disk cannot vote: if half of the servers or more are empty, restore the same
backup on more than half of them.

A running service: missing znodes are created, and nothing is deleted. With --replace, existing znodes
get the data of the backup, too. --auth <file> has lines such as digest:user:password, and
--client-configuration <file> is the same as for zkCli.sh.

A parent of sequential znodes gets its sequence counter back, which takes two writes for every child
that it ever had. If that is far more work than the backup itself, the command asks first.
--counters advance does the work without asking. --counters skip restores only the znodes.

Exit code: 0; 1 if nothing was restored; 2 for wrong arguments or a wrong zoo.cfg.`,
  readers: { at: parseHistoryPoint, path: parsePath },
  run: async run => {
    const { io, runtime, args, options } = run
    const [file = '', from = ''] = args
    const isThere = (await runtime.disk.stat(file)) !== undefined
    if (!isThere && CONNECT_STRING.test(file)) return restoreIntoRunning(run)
    const stray = ['path', 'auth', 'clientConfiguration', 'counters'].find(name => name in options)
    if (stray !== undefined) {
      throw new InputError(
        `--${stray} works only with a running service: give its servers, such as zk1:2181`,
      )
    }
    const target = await identifySource(run, file)
    if (target.kind !== 'server') {
      throw new InputError(`${file} is not a zoo.cfg: give the zoo.cfg of the server to restore`)
    }
    await refuseRootForOtherOwner(target.config.dataDir)
    // Make sure that no server is running on this data. Apache ZooKeeper does not lock its data
    // directory, so check whether the ports in zoo.cfg are in use.
    const why = await findListenProblem(target.config, runtime, io)
    if (why !== undefined) throw new InputError(why)
    return withProgress(run, async () => {
      const state = await readState(run, from, options.at)
      const facts = stateFacts(state)
      const text = stateText(state)
      const { config } = target
      const how = { config, owner: io.process, replaces: options.replace === true }
      const done = await restore(runtime.disk, state, how).catch((error: unknown) => {
        if (!(error instanceof DataThereError)) throw error
        const hint = 'Add --replace to replace it; the old data is kept in another directory'
        throw new InputError(`${error.message}. ${hint}`)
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
  },
})

const CONNECT_STRING = /^[^/]+:\d+(\/.*)?$/

async function restoreIntoRunning(run: Given<RestoreOptions>): Promise<number> {
  const { io, overrides, args, options } = run
  const [server = '', from = ''] = args
  const { path = '/', replace: replaces = false, auth, clientConfiguration, at } = options
  const state = await withProgress(run, () => readState(run, from, at))
  printWarnings(io, state.problems)
  if (state.tree.get(path) === undefined) throw new InputError(`${from} has no ${path}`)
  const request = { io, overrides, server, authFile: auth, clientConfiguration }
  const nodes = selectZnodes(state.tree, path)
  const counts = await withSession(request, async zk => {
    if (options.counters === undefined) {
      await confirmCounterWork(io, await findCounterGaps(zk, nodes), nodes.length)
    }
    const restored = await restoreZnodes(zk, nodes, { path, replaces })
    // Read the parents' sequence counters again, because creating the restored children has
    // advanced them.
    for (const gap of await findCounterGaps(zk, nodes)) {
      if (options.counters === 'skip') printWarnings(io, [skippedCounterText(gap)])
      else await advanceCounter(zk, gap)
    }
    return restored
  })
  const { created, changed, left } = counts
  if (options.json) printJson(io, { from: stateFacts(state), path, ...counts })
  else {
    io.stdout(`${path}: ${counted(created, 'znode')} created, ${changed} changed\n`)
    if (left > 0)
      io.stdout(`${left} left with different data than in the backup; --replace overwrites them\n`)
  }
  return EXIT.ok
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
 * `InputError` if the user declines.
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
  throw new InputError(
    'nothing was restored. Add --counters advance to accept these writes, or --counters skip to ' +
      'restore only the znodes',
  )
}

function skippedCounterText({ path, wanted, missing }: CounterGap): string {
  return (
    `${path}: the sequence counter is ${wanted - missing}, but the backup has ${wanted}. New ` +
    'sequential znodes may sort before the restored ones, and their names may collide'
  )
}

/**
 * Throws if root runs the command on a data directory that another user owns. The new files would
 * belong to root, and the server could not read them.
 */
async function refuseRootForOtherOwner(dataDir: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const owner = await stat(dataDir).catch(() => undefined)
  if (owner === undefined || owner.uid === 0) return
  throw new InputError(
    `${dataDir} belongs to another user. If root restores the files, the server cannot read them. ` +
      `Run this as that user: sudo -u '#${owner.uid}' baton server restore …`,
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
  run: Given<{ readonly json?: true }>,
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
async function damageInOlderLogs(run: Given<object>, given: string): Promise<readonly string[]> {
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

const CHECK = storedCommand<{ readonly json?: true }>({
  name: 'server check',
  usage: '<zoo.cfg, data directory or backup>... [--json]',
  help: `
Reads a backup or a server's data completely, and checks the checksums, the continuity of the txn logs,
and the digest of the tree. A gap before the newest snapshot is only a warning, because it is normal after
a server has received a snapshot from its leader. The server may be running. Nothing is changed.

Examples:
  baton server check /backup/zk/snapshot.500000123.gz
  baton server check /etc/zookeeper/zoo.cfg
  baton server check --json /backup/zk | jq '.[].digest'
                                           the newest backup in that directory

Sources with the same zxid must have the same digest. If not, baton snapshot compare shows the differences.
Exit code: 0 no problem was found; 1 there is a problem; 2 for wrong arguments or a wrong zoo.cfg.`,
  run: run =>
    withProgress(run, async () => {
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
    }),
})

/** Runs the subcommands `backup`, `restore` and `check` of `baton server`. */
export const runServerData = oneOf('server', { backup: BACKUP, restore: RESTORE, check: CHECK })
