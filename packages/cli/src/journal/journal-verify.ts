import { basename } from 'node:path'
import { commandCompleter, type Configuration } from '@baton/hadoop'
import { readEditsDirectories, verifyJournal } from '@baton/journal'
import type { VerifiedJournal } from '@baton/journal'
import { parentDirectory } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { nameserviceOfJournal } from '../shared/cluster/journal-nameservice.ts'
import { printJson } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { LocalRun } from './journal-run.ts'

/** `baton journal verify`: checks the files of a JournalNode on this machine. */
export async function verify(run: LocalRun): Promise<number> {
  const { io, conf, options, runtime } = run
  const directories = await journalDirectories(run)
  const verified: VerifiedJournal[] = []
  for (const directory of directories) {
    const result = await verifyJournal(runtime.disk, directory, name => {
      if (!options.json) io.progress(`reading ${directory}/current/${name}\n`)
    })
    const complete = commandCompleter(conf, nameserviceOfJournal(conf, basename(directory)))
    const found = { ...result, problems: result.problems.map(complete) }
    verified.push(found)
    if (!options.json) io.stdout(describe(found))
  }
  if (options.json) printJson(io, verified)
  return verified.some(({ problems }) => problems.length > 0) ? EXIT.problem : EXIT.ok
}

/**
 * Finds the journals to verify. `--dir` may be a journal, its `current` directory, or a directory
 * of journals such as dfs.journalnode.edits.dir.
 */
async function journalDirectories({
  conf,
  options,
  runtime: { disk },
}: LocalRun): Promise<readonly string[]> {
  const roots =
    options.dir === undefined ? editsDirectories(conf) : [options.dir.replace(/\/+$/, '')]
  const found: string[] = []
  for (const root of roots) {
    if ((await disk.stat(root))?.isDirectory !== true) {
      const from = options.dir === undefined ? ' (dfs.journalnode.edits.dir)' : ''
      throw new UnusableArgument(`${root}${from} is not a directory:`, 'use --dir DIR')
    }
    for (const journal of await journalsIn(disk, root, options.journal)) found.push(journal)
  }
  if (found.length > 0) return found
  const all = roots.join(', ')
  throw new UnusableArgument(`${all} holds no journal (no directory with "current" in it)`)
}

/**
 * Returns all edits directories of the JournalNode: the common one, and those that are configured
 * for a single nameservice.
 */
function editsDirectories(conf: Configuration): readonly string[] {
  const { common, own } = readEditsDirectories(conf)
  return [...new Set([common, ...own.values()])]
}

async function journalsIn(
  disk: Disk,
  root: string,
  journalId: string | undefined,
): Promise<readonly string[]> {
  if ((await disk.stat(`${root}/current`)) !== undefined) return [root]
  const found: string[] = []
  for (const name of await disk.list(root)) {
    const isWanted = journalId === undefined || journalId === name
    if (!isWanted) continue
    const path = `${root}/${name}`
    if ((await disk.stat(path))?.isDirectory !== true) continue
    if ((await disk.stat(`${path}/current`)) !== undefined) found.push(path)
  }
  if (found.length > 0) return found
  const isCurrent = /(^|\/)current$/.test(root)
  const isOfJournal = isCurrent && (await disk.stat(`${root}/VERSION`)) !== undefined
  return isOfJournal ? [parentDirectory(root)] : []
}

function describe(found: VerifiedJournal): string {
  const { directory, info, segments, problems, promisedEpoch, writerEpoch, committedTxid } = found
  const open = segments.filter(({ isInProgress }) => isInProgress).length
  const bytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  const [first, last] = [segments[0]?.firstTxid ?? '-', segments.at(-1)?.lastTxid ?? '-']
  const txids = segments.length === 0 ? 'no txids' : `txids ${first}-${last}`
  const lines = [
    directory,
    info === undefined
      ? '  not formatted'
      : `  cluster ${info.clusterID}, namespace ${info.namespceID}, layout ${info.layoutVersion}`,
    `  promised epoch ${promisedEpoch ?? '-'}, writer epoch ${writerEpoch ?? '-'},` +
      ` committed txid ${committedTxid ?? '-'}`,
    `  ${segments.length} segments (${open} in progress), ${txids}, ${bytes} bytes`,
    ...problems.map(problem => `  PROBLEM: ${problem}`),
    problems.length === 0 ? '  all checksums are correct, and nothing is missing' : '',
  ]
  return `${lines.filter(line => line !== '').join('\n')}\n`
}
