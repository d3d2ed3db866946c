import type { QuorumJournal } from '@baton/journal'
import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import type { EditLogOp } from './core/edit-log-op.ts'
import { EditLogWriter } from './edit-log-writer.ts'

const OP: EditLogOp = { kind: 'mkdir', inodeId: 16_386, path: '/a', timeMs: 1 }

/**
 * A journal that accepts the first op of a segment, and leaves later writes pending until it
 * closes.
 */
class FakeJournal {
  readonly epoch = 1
  readonly whenEnded = new Promise<Error>(() => {})
  readonly #waiting: ((error: Error) => void)[] = []

  async startLogSegment(): Promise<void> {}

  async journal(firstTxid: number): Promise<void> {
    if (firstTxid === 1) return
    await new Promise<void>((_, reject) => this.#waiting.push(reject))
  }

  close(): void {
    for (const reject of this.#waiting) reject(new Error('the writer was closed'))
  }
}

async function opened(onFailure: (error: Error) => void = () => {}): Promise<EditLogWriter> {
  const journal = new FakeJournal() as unknown as QuorumJournal
  const limits = { segmentTxnsMax: 1_000, batchBytesMax: 1_000 }
  return EditLogWriter.open({ journal, logger: silentLogger, ...limits, onFailure }, 1)
}

test('an edit fails if the edit log writer is abandoned immediately after the edit was queued', async () => {
  const writer = await opened()
  const first = writer.log([OP])
  const second = writer.log([OP])
  writer.abandon()
  await expect(first.safe).rejects.toThrow('the NameNode has ended')
  await expect(second.safe).rejects.toThrow('the NameNode has ended')
})

test('abandoning the edit log writer fails both sent and queued edits, without calling onFailure', async () => {
  const failures: Error[] = []
  const writer = await opened(error => failures.push(error))
  const underWay = writer.log([OP])
  await Promise.resolve()
  await Promise.resolve()
  const waiting = writer.log([OP])
  writer.abandon()
  await expect(underWay.safe).rejects.toThrow('the writer was closed')
  await expect(waiting.safe).rejects.toThrow('the NameNode has ended')
  expect(failures).toEqual([])
})
