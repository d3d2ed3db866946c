/** The rows in the table of `baton journal compare`. */
import type { Compared } from '@baton/journal/differences'

interface Row {
  readonly first: Compared
  readonly last: Compared
  readonly count: number
  readonly nodes: string
  readonly verdict: string
  readonly isSame: boolean
}

/** With `isBrief`, one row stands for consecutive finalized segments whose copies are all equal. */
export function listRows(segments: readonly Compared[], isBrief: boolean): readonly string[][] {
  const rows: Row[] = []
  for (const segment of segments) {
    const nodes = segment.parts.map(({ journalNode }) => journalNode).join(', ')
    const row = { first: segment, last: segment, count: 1, nodes, ...judge(segment) }
    const before = rows.at(-1)
    if (isBrief && before !== undefined && continues(row, before)) {
      rows[rows.length - 1] = { ...before, last: segment, count: before.count + 1 }
    } else rows.push(row)
  }
  return rows.map(row => [describeRange(row), row.nodes, row.verdict])
}

function continues(row: Row, before: Row): boolean {
  const areEqual = [row, before].every(one => one.isSame && !one.last.isInProgress)
  return areEqual && row.nodes === before.nodes && row.first.firstTxid === before.last.lastTxid + 1
}

function describeRange({ first, last, count }: Row): string {
  const range = `${first.firstTxid}-${last.lastTxid}`
  if (count > 1) return `${range}, ${count} segments`
  return last.isInProgress ? `${range}, in progress` : range
}

function judge({ parts }: Compared): Pick<Row, 'verdict' | 'isSame'> {
  const read = parts.filter(({ digest }) => digest !== undefined)
  const whole = read.filter(({ problem }) => problem === undefined)
  const unreadCount = parts.length - read.length
  const damagedCount = read.length - whole.length
  const versionCount = new Set(whole.map(({ digest }) => digest)).size
  const wrong = [
    ...(unreadCount > 0 ? [`NOT READ from ${unreadCount}`] : []),
    ...(damagedCount > 0 ? [`DAMAGED on ${damagedCount}`] : []),
    ...(versionCount > 1 ? [`DIFFERENT (${versionCount} versions)`] : []),
  ]
  if (wrong.length > 0) return { verdict: wrong.join(', '), isSame: false }
  const isSame = parts.length !== 1
  return { verdict: isSame ? 'the same' : 'only one copy', isSame }
}
