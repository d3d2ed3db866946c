import { journalNodeBean, journalNodeSoftware, openWebAccess, readBean } from '@baton/hadoop'
import { webUrlOf, type PeerJournal, type SilentPeer } from '@baton/journal'
import { formatAddress, maxOf, softwareText, UNKNOWN_SOFTWARE, type Software } from '@baton/runtime'
import { findUnusableJournalNodes, completeAdvice } from '@baton/diagnosis/status'
import { printJson, table } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { queryStatusOnce } from '../shared/cluster/query-once.ts'
import { askJournal } from './journal-run.ts'
import type { JournalRun } from './journal-run.ts'
import { findUnready } from './unready-nodes.ts'
import { detectPage } from '../shared/io/text-page.ts'

const SOFTWARE_WITHIN_MS = 2_000

/**
 * `baton journal ls`: lists the epochs and segments of each JournalNode. The command fails if any
 * JournalNode does not report them or does not count for a majority, even if the others still form a quorum.
 */
export async function ls(run: JournalRun): Promise<number> {
  const { io, options } = run
  const { peers, answers, answered } = await askJournal(run)
  const [statuses, reported] = await Promise.all([
    queryStatusOnce(io, run.conf, peers.nameServiceId),
    askSoftware(run, answered),
  ])
  // The status recognizes Baton's JournalNodes without `/jmx`, but needs the NameNodes' settings.
  const inStatus = statuses.flatMap(({ journalNodes }) => journalNodes)
  const softwareOf = (answer: PeerJournal | SilentPeer): Software => {
    const address = formatAddress(answer.address)
    const seen = inStatus.find(node => node.address === address)
    return reported.get(address) ?? seen?.software ?? UNKNOWN_SOFTWARE
  }
  const unusable = statuses.flatMap(findUnusableJournalNodes)
  const found =
    unusable.length > 0 ? unusable : await findUnready(run, peers.nameServiceId ?? null, answered)
  const problems = found.map(one => completeAdvice(run.conf, one))
  if (options.json) {
    const journalNodes = answers.map(one => ({ ...asData(one), software: softwareOf(one) }))
    printJson(io, { journal: peers.journalId, journalNodes, problems })
  } else {
    // An unformatted ("blank") JournalNode normally waits to restore its edits from the others. But
    // if all JournalNodes are blank, the journal is simply new, so none is shown as waiting.
    const isNew = answers.every(answer => 'why' in answer && answer.isBlank)
    const waiting = isNew ? [] : answers.filter(isToBeRestored)
    const rows = answers.map(one => formatRow(one, softwareOf(one), !isNew && isToBeRestored(one)))
    io.stdout(table([HEAD, ...rows], detectPage(io)) + waiting.map(describeWait).join(''))
    const failed = answers.filter(answer => 'why' in answer).filter(hasLongReason)
    io.stdout(failed.map(({ why }) => `${why}\n`).join(''))
    for (const { about, why, remedy } of problems) io.stdout(`${about}: ${why}\n  -> ${remedy}\n`)
    if (options.segments) io.stdout(`\n${table(segmentRows(answers, answered), detectPage(io))}`)
  }
  return answered.length === peers.all.length && problems.length === 0 ? EXIT.ok : EXIT.problem
}

const HEAD = [
  'JOURNALNODE',
  'LAST TXID',
  'COMMITTED',
  'PROMISED EPOCH',
  'WRITER EPOCH',
  'SEGMENTS',
  'BEING WRITTEN',
  'SOFTWARE',
]

/** A longer reason would make the table too wide, and is printed below it. */
const REASON_LENGTH_MAX = 100

function hasLongReason({ why }: SilentPeer): boolean {
  return why.length > REASON_LENGTH_MAX
}

function formatRow(
  answer: PeerJournal | SilentPeer,
  software: Software,
  isWaiting: boolean,
): readonly string[] {
  const address = formatAddress(answer.address)
  if ('why' in answer) {
    if (answer.isDenied && hasLongReason(answer)) return [address, 'not checked, see below']
    const why = isWaiting ? 'blank, to be restored' : answer.problem
    return [address, hasLongReason(answer) ? 'error, see below' : why]
  }
  const { logs, committedTxid, promisedEpoch, writerEpoch } = answer
  // Show only the newest in-progress segment. Older ones were left behind by writers that died.
  const open = logs.findLast(({ isInProgress }) => isInProgress === true)
  const last = Math.max(0, maxOf(logs.map(({ endTxId }) => endTxId)))
  return [
    address,
    String(last),
    committedTxid < 0 ? '-' : String(committedTxid),
    String(promisedEpoch),
    String(writerEpoch),
    String(logs.length),
    open === undefined ? '-' : `from ${open.startTxId}`,
    softwareText(software),
  ]
}

type Waiting = SilentPeer & Required<Pick<SilentPeer, 'waitsFor'>>

function isToBeRestored(answer: PeerJournal | SilentPeer): answer is Waiting {
  return 'why' in answer && answer.waitsFor !== undefined
}

/**
 * Formats the warning for a blank JournalNode that is waiting to restore its edits from the other
 * JournalNodes. The warning is too long for a table cell, so it is printed below the table.
 */
function describeWait({ address, waitsFor }: Waiting): string {
  return `${formatAddress(address)}: do not format it: ${waitsFor}\n`
}

function asData(answer: PeerJournal | SilentPeer): object {
  const address = formatAddress(answer.address)
  if ('why' in answer) {
    return { address, error: answer.why, isBlank: answer.isBlank, waitsFor: answer.waitsFor }
  }
  const { logs: segments, info, committedTxid, promisedEpoch, writerEpoch } = answer
  return { address, info, promisedEpoch, writerEpoch, committedTxid, segments }
}

/** Returns one row per segment, with its state on each JournalNode. */
function segmentRows(
  answers: readonly (PeerJournal | SilentPeer)[],
  answered: readonly PeerJournal[],
): readonly (readonly string[])[] {
  const starts = [
    ...new Set(answered.flatMap(({ logs }) => logs.map(({ startTxId }) => startTxId))),
  ]
  starts.sort((a, b) => a - b)
  const head = ['FROM TXID', ...answers.map(({ address }) => formatAddress(address))]
  const indexes = answers.map(answer =>
    'why' in answer
      ? undefined
      : new Map(answer.logs.toReversed().map(log => [log.startTxId, log])),
  )
  const rows = starts.map(start => [
    String(start),
    ...indexes.map(logAt => {
      if (logAt === undefined) return '?'
      const log = logAt.get(start)
      if (log === undefined) return '-'
      return log.isInProgress === true ? `to ${log.endTxId}, in progress` : `to ${log.endTxId}`
    }),
  ])
  return [head, ...rows]
}

/** Returns the software of each JournalNode whose `/jmx` can be read, by its RPC address. */
async function askSoftware(
  { conf, runtime, login }: JournalRun,
  nodes: readonly PeerJournal[],
): Promise<ReadonlyMap<string, Software>> {
  const access = await openWebAccess({ conf, runtime, credential: login.credential })
  const found = nodes.map(async ({ address, web }) => {
    const endpoint = { access, url: webUrlOf(address, web) }
    const { bean } = await readBean(
      endpoint,
      journalNodeBean('JournalNodeInfo'),
      SOFTWARE_WITHIN_MS,
    )
    return bean === undefined ? [] : [[formatAddress(address), journalNodeSoftware(bean)] as const]
  })
  return new Map((await Promise.all(found)).flat())
}
