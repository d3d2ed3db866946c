/**
 * A writer in its own process, so that the benchmark can kill it with SIGKILL. It writes the first
 * part of a segment, prints `paused`, and waits for SIGUSR2. Then it writes the rest, prints `done
 * <last txid>`, and waits to be killed. It prints only after its edits are acknowledged.
 */
import { once } from 'node:events'
import type { Address } from '@baton/runtime'
import { beginSegment, fillSegment, openJournal } from './journal-edits.ts'

export interface WriterOrder {
  readonly journalNodes: readonly Address[]
  readonly firstBytes: number
  readonly thenBytes: number
}

/** The writer exits after this time, in case the benchmark that started it is gone. */
const LIFE_MS_MAX = 600_000

const order = JSON.parse(process.argv[2] ?? '') as WriterOrder
setTimeout(() => process.exit(1), LIFE_MS_MAX)
const resumed = once(process, 'SIGUSR2')
const journal = openJournal(order.journalNodes)
void journal.whenEnded.then(error => {
  process.stderr.write(`${error.message}\n`)
  process.exit(1)
})
await journal.recoverUnfinalizedSegments()
await beginSegment(journal, 1)
const middle = await fillSegment(journal, 2, order.firstBytes)
process.stdout.write('paused\n')
await resumed
const last = await fillSegment(journal, middle + 1, order.thenBytes)
process.stdout.write(`done ${last}\n`)
