import { opcodeName, qjournalOptions, QuorumError, QuorumJournal, readOp } from '@baton/journal'
import type { PeerJournal } from '@baton/journal'
import { maxOf, sleep, viewOf } from '@baton/runtime'
import { InputError } from '@baton/runtime/command-errors'
import { userName } from '../shared/io/cli-io.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { linesText } from '../shared/io/print.ts'
import { askJournal, openAccess } from './journal-run.ts'
import type { JournalRun } from './journal-run.ts'

const INTERVAL_MS = 500
const LAST_TXNS = 10
const READ_OPTIONS = { inProgressOk: true, onlyDurable: false }

/**
 * `baton journal tail`: prints the latest edit log ops. It reads them from a majority of the
 * JournalNodes, as a standby NameNode does.
 */
export async function tail(run: JournalRun): Promise<number> {
  const { io, runtime, options } = run
  const { peers, answers, answered } = await askJournal(run, 1)
  const [first] = answered
  if (first === undefined) {
    const argv = answers.map(answer => ('why' in answer ? answer.why : '')).join('\n  ')
    throw new InputError(`no JournalNode answered:\n  ${argv}`)
  }
  const { logIn, fetch } = await openAccess(run)
  const journal = new QuorumJournal({
    runtime,
    ...(logIn && { logIn }),
    journalNodes: peers.all,
    journalId: peers.journalId,
    ...(peers.nameServiceId === undefined ? {} : { nameServiceId: peers.nameServiceId }),
    namespace: toNamespaceInfo(first),
    user: userName(io),
    transfer: fetch,
    opBytesMax: qjournalOptions(run.conf).opBytesMax,
  })
  const stop = new AbortController()
  const cancel = io.onSignal(['SIGINT', 'SIGTERM'], () => stop.abort())
  try {
    let next = options.from ?? Math.max(1, newest(answered) - LAST_TXNS + 1)
    do {
      next = await printEdits(run, journal, next, stop)
      if (options.follow) await sleep(runtime.clock, INTERVAL_MS, stop.signal)
    } while (options.follow && !stop.signal.aborted)
    return EXIT.ok
  } finally {
    cancel()
    journal.close()
  }
}

/**
 * Prints all edits that currently exist, starting at `firstTxid`. Returns the txid after the last
 * printed edit. If the program that reads our output exits, this function aborts the `stop`
 * controller. It returns early whenever `stop` is aborted.
 */
async function printEdits(
  { io, options }: JournalRun,
  journal: QuorumJournal,
  firstTxid: number,
  stop: AbortController,
): Promise<number> {
  let next = firstTxid
  for (;;) {
    const from = next
    try {
      const last = await journal.readEdits(from, READ_OPTIONS, async ({ records, lastTxid }) => {
        io.stdout(formatOps(records, options.json === true))
        next = lastTxid + 1
        if (!(await io.waitForReader(stop.signal))) stop.abort()
        stop.signal.throwIfAborted()
      })
      return last + 1
    } catch (error) {
      if (stop.signal.aborted && error === stop.signal.reason) return next
      // If the program that reads our output is slow, the download of the edits stalls, and the
      // JournalNodes close their connections. In that case, start a new download at the txid
      // `next`. Do so only if the failed download delivered some edits, to avoid an endless loop.
      const canResume = error instanceof QuorumError && error.kind === 'noQuorum' && next > from
      if (!canResume) throw error
    }
  }
}

function toNamespaceInfo({
  info,
}: PeerJournal): ConstructorParameters<typeof QuorumJournal>[0]['namespace'] {
  const unknown = { buildVersion: '', unused: 0, blockPoolID: '', softwareVersion: '' }
  return { ...unknown, storageInfo: info }
}

function newest(answered: readonly PeerJournal[]): number {
  return Math.max(0, maxOf(answered.flatMap(({ logs }) => logs.map(({ endTxId }) => endTxId))))
}

function formatOps(records: Uint8Array, asJson: boolean): string {
  const lines: string[] = []
  const view = viewOf(records)
  for (let at = 0; at < records.length;) {
    const op = readOp(view, at)
    if (op.kind !== 'op') break
    const name = opcodeName(records[at] ?? 0)
    const bytes = op.end - at
    const { txid } = op
    lines.push(asJson ? JSON.stringify({ txid, op: name, bytes }) : `${txid}\t${name}\t${bytes} B`)
    at = op.end
  }
  return linesText(lines)
}
