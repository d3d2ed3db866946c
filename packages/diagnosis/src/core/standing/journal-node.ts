/**
 * Decides whether a JournalNode counts for a majority. `findJournalFault` judges its own answer. That
 * is enough for a new writer. Before a stop, it must also be proven to take the next edit.
 */
import {
  allJournalNodes,
  isActive,
  listActive,
  reportOf,
  valueOf,
  whyNot,
} from '../facts/answers.ts'
import type { JournalFault, JournalNodeFacts, NameserviceFacts } from '../facts/facts.ts'
import {
  beanOf,
  txidOf,
  type JournalReading,
  type JournalSeat,
  type StopFacts,
} from '../facts/observation.ts'
import type { MemberStanding } from './standing.ts'

interface FaultKind {
  readonly refusesEdits: boolean
  readonly refusesNewWriter: boolean
  /** Completes the sentence "This JournalNode …". */
  readonly text: string
}

export const JOURNAL_FAULTS: Readonly<Record<JournalFault, FaultKind>> = {
  diskHung: { refusesEdits: true, refusesNewWriter: true, text: 'has a disk that hangs' },
  // A JournalNode compares the writer's namespace only in `newEpoch` (Hadoop 3.5 `Journal`).
  otherCluster: {
    refusesEdits: false,
    refusesNewWriter: true,
    text: 'has the VERSION file of another cluster',
  },
  diskFull: { refusesEdits: true, refusesNewWriter: true, text: 'has a full disk' },
  overwritten: {
    refusesEdits: true,
    refusesNewWriter: true,
    text: 'lacks confirmed edits, because another program has overwritten its open segment',
  },
  leftSegment: {
    refusesEdits: true,
    refusesNewWriter: false,
    text: 'has left the current segment, because another program had overwritten that file',
  },
  restarted: {
    refusesEdits: true,
    refusesNewWriter: false,
    text: 'was restarted during the current segment of the edit log',
  },
  newerEpoch: {
    refusesEdits: true,
    refusesNewWriter: false,
    text: 'has promised a newer epoch than that of its last writer',
  },
  outOfSync: {
    refusesEdits: true,
    refusesNewWriter: false,
    text: 'lacks edits that the others have',
  },
}

/** Returns why a JournalNode does not count. With `need`, only the faults of that kind matter. */
function findJournalFault(
  node: JournalNodeFacts,
  need?: 'refusesEdits' | 'refusesNewWriter',
): JournalFault | 'missing' | undefined {
  if (isMissing(node)) return 'missing'
  return faultsOf(node).find(fault => need === undefined || JOURNAL_FAULTS[fault][need])
}

export function refusesEdits(node: JournalNodeFacts): boolean {
  return findJournalFault(node, 'refusesEdits') !== undefined
}

export function refusesNewWriter(node: JournalNodeFacts): boolean {
  return findJournalFault(node, 'refusesNewWriter') !== undefined
}

export function faultsOf({ answer }: JournalNodeFacts): readonly JournalFault[] {
  return valueOf(answer)?.faults ?? []
}

/** True if a JournalNode in the JSON of a status has answered, and has no fault. */
export function isUsable({
  lastTxid,
  faults,
}: {
  readonly lastTxid: number | null
  readonly faults: readonly JournalFault[]
}): boolean {
  return lastTxid !== null && faults.length === 0
}

/** True if a JournalNode is unreachable or not formatted. */
export function isMissing({ answer }: JournalNodeFacts): boolean {
  return answer.kind === 'silent' || (answer.kind === 'answered' && answer.value === null)
}

/** Says which JournalNodes would accept a NameNode that takes over. One that denies the caller counts. */
export function standingForNewWriter(facts: NameserviceFacts): readonly MemberStanding[] {
  const active = facts.nameNodes.find(isActive)
  const written = facts.lists?.find(
    list => list.party === 'namenode' && list.name === active?.id && !list.unknown,
  )
  return allJournalNodes(facts).map(node => ({
    address: node.address,
    isHere: node.isHere === true,
    isVoter: written?.addresses.includes(node.address) ?? true,
    ...(refusesNewWriter(node) && { fault: 'would not accept a new writer' }),
  }))
}

type Objection = Pick<MemberStanding, 'fault' | 'doubt' | 'isJoining' | 'isCutOff' | 'isRefusing'>

interface WrittenJournal extends JournalReading {
  /** Present while the active NameNode's controller sends lease probes to all JournalNodes. */
  readonly leaseMs?: number | undefined
}

const LAGS = 'lags behind the others'
const NO_EDIT = 'was not seen to take an edit'

/**
 * Says which JournalNodes would take the next edit. The active NameNode chooses to which of them it
 * writes, but its report is only as new as its last write. So a JournalNode must also be seen to run,
 * without a restart since then. Both facts come from `/jmx`, because with Kerberos a JournalNode answers
 * calls only from NameNodes.
 */
export function standingInJournal(journal: WrittenJournal): readonly MemberStanding[] {
  return journal.seats.map(seat => ({
    address: seat.address,
    isHere: seat.isHere,
    isVoter: journal.report?.kind !== 'answered' || seat.channel !== undefined,
    ...(findOwnFault(seat) ?? findWritersFault(seat) ?? findMissingProof(seat, journal)),
  }))
}

/** Like `standingInJournal`, for the journal of a nameservice. */
export function standingOfJournalNodes(facts: StopFacts): readonly MemberStanding[] {
  const lease = reportOf(listActive(facts)[0]?.controller)?.lease
  const leaseMs = lease?.problem === '' ? lease.leaseMs : undefined
  return facts.journal ? standingInJournal({ ...facts.journal, leaseMs }) : []
}

/** Returns the fault that the JournalNode's answer to a call shows. */
function findOwnFault({ called, metrics }: JournalSeat): Objection | undefined {
  const answer = called?.answer ?? metrics
  if (answer.kind === 'silent') return { fault: `does not report its state (${answer.why})` }
  const fault = called && findJournalFault(called)
  if (called === undefined || fault === undefined) return undefined
  if (fault === 'missing') return { fault: 'is not formatted' }
  const isJoining = faultsOf(called).every(one =>
    ['leftSegment', 'restarted', 'outOfSync'].includes(one),
  )
  return { fault: JOURNAL_FAULTS[fault].text, isJoining }
}

function findWritersFault({ channel, isBehind }: JournalSeat): Objection | undefined {
  if (channel?.state === 'skipped')
    return { fault: 'gets no edits from the active NameNode', isJoining: true }
  return isBehind ? { fault: LAGS, isJoining: true } : undefined
}

function findMissingProof(seat: JournalSeat, journal: WrittenJournal): Objection {
  const { id, report, leaseMs = Infinity } = journal
  const told = seat.called && valueOf(seat.called.answer)
  const own = beanOf(seat.metrics, id)
  if (own?.hasDiskFault) return { fault: 'cannot write to its disk' }
  if (own?.hasLeftSegment && !told) return { fault: JOURNAL_FAULTS.leftSegment.text }
  if (own && own.leaseProbeAgeMs > leaseMs)
    return { doubt: "gets no lease probes from the active NameNode's host", isCutOff: true }
  if (told?.isBehind) return { doubt: LAGS, isJoining: true }
  const hidden = describeHidden(seat, journal)
  // Without a writer, there is no edit to miss.
  if (told && report === undefined) return {}
  if (hidden !== undefined) {
    const hasGrown = (txidOf(seat) ?? 0) > (seat.earlierTxid ?? Infinity)
    if (hasGrown && own?.batchCount !== 0) return {}
    return told
      ? { doubt: `${NO_EDIT}, and ${hidden}`, isJoining: true }
      : { fault: `is unknown, because ${hidden}`, isRefusing: true }
  }
  // Every segment begins with a batch, and a JournalNode does not reopen one after its start.
  if (own === undefined || own.batchCount === 0) {
    const why = `${NO_EDIT} since its start`
    return { ...(told ? { doubt: why } : { fault: why }), isJoining: true }
  }
  if (told) return {}
  if (own.promisedEpoch > own.writerEpoch) return { fault: JOURNAL_FAULTS.newerEpoch.text }
  // Baton's metrics are never cached, so they must confirm the report, which was read before them.
  const isCurrent = valueOf(seat.metrics)?.software.implementation === 'baton'
  const lacksEdits = isCurrent && own.lastWrittenTxid < (seat.channel?.writtenTxid ?? 0)
  return lacksEdits ? { fault: LAGS, isJoining: true } : {}
}

function describeHidden({ metrics }: JournalSeat, { report }: JournalReading): string | undefined {
  if (report !== undefined && report.kind !== 'answered')
    return `this caller cannot read /jmx of the active NameNode (${report.why})`
  if (metrics.kind === 'answered') return undefined
  return `this caller cannot read its /jmx (${whyNot(metrics)})`
}
