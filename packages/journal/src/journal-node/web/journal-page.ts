/** Renders the status page, which shows each journal's state and lag. */
import { INVALID_TXID } from '@baton/hadoop'
import { formatAddress, unreachable } from '@baton/runtime'
import { lagTxnCount } from '../../core/journal-node/journal-state.ts'
import type { JournalDriver } from '../journal-driver.ts'
import type { JournalNodeView } from './journal-node-view.ts'
import type { RestorationView } from '../sync/restoration-progress.ts'

const COLUMNS: readonly (readonly [string, (journal: JournalDriver) => string | number])[] = [
  ['journal', ({ id }) => id],
  ['formatted', ({ state }) => (state.info === undefined ? 'no' : 'yes')],
  ['cluster', ({ state }) => state.info?.clusterID ?? '-'],
  ['last txid', ({ state }) => state.highestWrittenTxid],
  ['committed', ({ state }) => (state.committedTxid === INVALID_TXID ? '-' : state.committedTxid)],
  ['behind', ({ outOfUse, state }) => outOfUse ?? `${lagTxnCount(state)} txns`],
  ['promised epoch', ({ state }) => state.promisedEpoch],
  ['writer epoch', ({ state }) => state.writerEpoch],
  ['segments', ({ state }) => state.segments.length],
  ['being written', ({ state }) => state.current?.firstTxid ?? '-'],
  ['hung disk', ({ hungDisk }) => hungDisk ?? '-'],
  ['lost disk', ({ restorationView }) => restorationInWords(restorationView)],
]

/** Describes the progress of a restoration, or the reason why it is waiting. */
function restorationInWords(view: RestorationView | undefined): string {
  if (view === undefined) return '-'
  const seconds = `${(view.elapsedMs / 1_000).toFixed(1)} s`
  const { fetchedCount, totalCount } = view.segments
  switch (view.state) {
    case 'waiting':
      return `waits for ${seconds}: ${view.waitsFor ?? ''}`
    case 'fetching':
      return `restoring for ${seconds}: ${fetchedCount} of ${totalCount} segments,${current(view)}`
    case 'installing':
      return `restoring for ${seconds}: all ${totalCount} segments are here, installing them`
    case 'restored':
      return `restored in ${seconds}: ${totalCount} segments, ${view.fetchedBytes} bytes`
    default:
      return unreachable(view.state)
  }
}

function current({ segment }: RestorationView): string {
  if (segment === undefined) return ' requesting the next one'
  const { firstTxid, lastTxid, from, fetchedBytes, totalBytes = '?' } = segment
  return ` now ${firstTxid}-${lastTxid} of ${from}: ${fetchedBytes} of ${totalBytes} bytes`
}

export function journalPage(node: JournalNodeView): string {
  const head = COLUMNS.map(([name]) => `<th>${name}</th>`).join('')
  const rows = [...node.journals.values()].map(journal => {
    const cells = COLUMNS.map(([, value]) => `<td>${escaped(String(value(journal)))}</td>`)
    return `<tr>${cells.join('')}</tr>`
  })
  for (const [id, why] of node.unopened) {
    rows.push(
      `<tr><td>${escaped(id)}</td><td colspan="${COLUMNS.length - 1}">${escaped(why)}</td></tr>`,
    )
  }
  const address = escaped(formatAddress(node.rpcAddress))
  return [
    '<!doctype html>',
    `<html lang="en"><head><meta charset="utf-8"><title>JournalNode ${address}</title>`,
    '<style>body{font:14px sans-serif;margin:2em}td,th{padding:.2em 1em;text-align:left}</style>',
    `</head><body><h1>JournalNode ${address}</h1>`,
    `<table><tr>${head}</tr>${rows.join('')}</table>`,
    '<p><a href="/jmx">/jmx</a> <a href="/prom">/prom</a></p></body></html>',
    '',
  ].join('\n')
}

export function escaped(text: string): string {
  return text.replace(/[&<>"']/g, found => `&#${found.charCodeAt(0)};`)
}
