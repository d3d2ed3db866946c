import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { expectFinalizedAlike, JournalNodeProcess } from '../../../support/journal-node-process.ts'
import type { JournalNodeKind } from '../../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { SplitBrain } from '../../../support/split-brain.ts'

/* Two writers compete for a minute, on Baton's JournalNodes and on a mixed quorum. */
const FOR_MS = 60_000

const QUORUMS: readonly (readonly JournalNodeKind[])[] = [
  ['baton', 'baton', 'baton'],
  ['baton', 'java', 'java'],
]

const teardown = new Teardown()

afterEach(() => teardown.run())

test.each(QUORUMS.map(kinds => ({ kinds, name: kinds.join(', ') })))(
  'the JournalNodes $name acknowledge the edits of only one of two competing writers at a time',
  async ({ kinds }) => {
    const directory = temporaryDirectory('journal-split-brain')
    teardown.add(directory.remove)
    const nodes = await Promise.all(
      kinds.map(async (kind, index) => {
        const own = join(directory.path, `jn${index}`)
        mkdirSync(own)
        const node = await JournalNodeProcess.create({ kind, directory: own, teardown })
        await node.start()
        return node
      }),
    )
    const drill = new SplitBrain(
      nodes.map(({ rpc }) => rpc),
      'ns1',
    )
    await drill.run(FOR_MS, 20)
    drill.expectOneAtATime()
    drill.expectToldWhy()
    await drill.expectAllThere()
    expectFinalizedAlike(nodes, 'ns1')
  },
)
