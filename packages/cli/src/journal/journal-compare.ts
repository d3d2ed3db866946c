import { commandCompleter, completeFields } from '@baton/hadoop'
import type { JournalPeers, PeerTools } from '@baton/journal'
import { collectBuffersEarly } from '@baton/journal/node'
import { sleep } from '@baton/runtime'
import { findDifferences } from '@baton/journal/differences'
import type { Overview, Problem } from '@baton/journal/differences'
import { listSegmentsOnce, compareRanges } from '@baton/journal/inspection/compare-segments'
import { printJson, table } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { selectJournal, withTools } from './journal-run.ts'
import type { JournalRun } from './journal-run.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { listRows } from './compared-rows.ts'

/**
 * How long to wait before a segment that seems to be missing is checked again. JournalNodes start
 * and finalize a segment at slightly different times, so the difference may be temporary.
 */
const RECHECK_DELAY_MS = 2_000

/** `baton journal compare`: checks that all JournalNodes hold the same edits, byte for byte. */
export async function compare(run: JournalRun): Promise<number> {
  const { io, options } = run
  const peers = await selectJournal(run)
  collectBuffersEarly()
  const { segments, problems } = await withTools(run, async tools => {
    const { ranges, problems: missing } = await listSegments(run, tools, peers)
    const compared = await compareRanges(tools, peers, ranges, ({ firstTxid, lastTxid }) => {
      if (!options.json) io.progress(`reading ${firstTxid}-${lastTxid}\n`)
    })
    const differences = findDifferences(compared, peers.all.length)
    const complete = commandCompleter(run.conf, peers.nameServiceId)
    const all = [...missing, ...differences].map(one => completeFields(complete, one, ['advice']))
    return { segments: compared, problems: all }
  })
  if (options.json) printJson(io, { segments, problems })
  else {
    const page = detectPage(io)
    const isBrief = page.columns !== undefined && !options.verbose
    io.stdout(table([['SEGMENT', 'JOURNALNODES', 'EDITS'], ...listRows(segments, isBrief)], page))
    io.stdout(problems.map(describe).join(''))
  }
  return problems.length === 0 ? EXIT.ok : EXIT.problem
}

/**
 * Lists the edit log segments of all JournalNodes. If a JournalNode seems to lack edits, it may
 * only be lagging, so the segments are listed again after a delay. Edits are reported as missing
 * only if they were already committed at the first listing and are still absent at the second.
 */
async function listSegments(
  run: JournalRun,
  tools: PeerTools,
  peers: JournalPeers,
): Promise<Overview> {
  const first = await listSegmentsOnce(tools, peers)
  if (first.problems.every(({ segment }) => segment === undefined)) return first
  run.io.progress(
    'the segment lists differ: checking again, because the log may just have been rolled\n',
  )
  await sleep(run.runtime.clock, RECHECK_DELAY_MS)
  return listSegmentsOnce(tools, peers, first.committedTxid)
}

function describe({ journalNode, segment, problem, advice }: Problem): string {
  const where = segment === undefined ? journalNode : `${journalNode}: segment ${segment}`
  return `PROBLEM: ${where} ${problem}\n  ${advice}\n`
}
