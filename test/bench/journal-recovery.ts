import { join } from 'node:path'
import { Teardown, until } from '../support/child.ts'
import type { Child } from '../support/child.ts'
import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { beginSegment, openJournal } from './journal-edits.ts'
import { JournalRig, stopAll } from './journal-rig.ts'
import type { WriterOrder } from './journal-writer.ts'

/** The fraction of the edit log segment that the lagging JournalNode does not receive. */
const PART_MISSED = 1 / 4

/**
 * Measures the recovery of a journal. Returns the milliseconds from the `kill -9` of a writer until
 * a majority of the JournalNodes has the next writer's first edit. One of the three JournalNodes
 * lags: it has missed the end of the segment.
 *
 * If `oneDown` is true, an up-to-date JournalNode is killed together with the writer. The lagging
 * JournalNode is then needed for the majority, and must fetch the whole segment before anything can
 * be written.
 */
export async function recoveryMs(
  kind: JournalNodeKind,
  { segmentBytes, oneDown }: { readonly segmentBytes: number; readonly oneDown: boolean },
): Promise<number> {
  const rigs = await JournalRig.startAll(kind, 3)
  const teardown = new Teardown()
  try {
    const [whole, , behind] = rigs
    await format(rigs)
    const writer = startWriter(rigs, segmentBytes, teardown)
    await said(writer, /^paused$/m)
    await behind?.kill()
    writer.signal('SIGUSR2')
    const lastTxid = Number(await said(writer, /^done (\d+)$/m))
    await behind?.restart()
    if (oneDown) await whole?.kill()
    const begunMs = performance.now()
    await writer.kill()
    await beginNext(rigs, lastTxid + 1)
    return performance.now() - begunMs
  } finally {
    await teardown.run()
    await stopAll(rigs)
  }
}

async function format(rigs: readonly JournalRig[]): Promise<void> {
  const journal = openJournal(rigs.map(rig => rig.address))
  await journal.format(true)
  journal.close()
}

function startWriter(rigs: readonly JournalRig[], bytes: number, teardown: Teardown): Child {
  const thenBytes = Math.ceil(bytes * PART_MISSED)
  const order: WriterOrder = {
    journalNodes: rigs.map(rig => rig.address),
    firstBytes: bytes - thenBytes,
    thenBytes,
  }
  const program = join(ROOT, 'test/bench/journal-writer.ts')
  const flags = ['--conditions=source', '--import', 'tsx']
  const directory = temporaryDirectory('bench-journal-writer')
  teardown.add(directory.remove)
  return teardown.start({
    name: 'writer',
    command: [process.execPath, ...flags, program, JSON.stringify(order)],
    logFile: join(directory.path, 'log'),
    cwd: ROOT,
  })
}

/**
 * Waits until the writer's output matches `pattern`, and returns the first group or the whole
 * match.
 */
function said(writer: Child, pattern: RegExp): Promise<string> {
  const find = (): string | undefined => {
    const found = pattern.exec(writer.log)
    return found?.[1] ?? found?.[0]
  }
  return until(`the writer to say ${pattern}`, find, { watch: [writer] })
}

async function beginNext(rigs: readonly JournalRig[], firstTxid: number): Promise<void> {
  const journal = openJournal(rigs.map(rig => rig.address))
  try {
    await journal.recoverUnfinalizedSegments()
    await beginSegment(journal, firstTxid)
  } finally {
    journal.close()
  }
}
