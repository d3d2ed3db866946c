import { join } from 'node:path'
import { mkdirSync } from 'node:fs'
import { afterAll, beforeAll, test } from 'vitest'
import { Teardown } from '../../support/child.ts'
import { expectFinalizedAlike, JournalNodeProcess } from '../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { SplitBrain } from '../../support/split-brain.ts'

/* The longer run, and the one with Java's JournalNodes, are in test/real/peers. */
const FOR_MS = 10_000

const teardown = new Teardown()
let nodes: readonly JournalNodeProcess[]

beforeAll(async () => {
  const directory = temporaryDirectory('journal-split-brain')
  teardown.add(directory.remove)
  nodes = await Promise.all(
    [1, 2, 3].map(async index => {
      const own = join(directory.path, `jn${index}`)
      mkdirSync(own)
      const node = await JournalNodeProcess.create({ directory: own, teardown })
      await node.start()
      return node
    }),
  )
})

afterAll(() => teardown.run())

test('when two writers compete for a journal, only one at a time gets its edits acknowledged', async () => {
  const drill = new SplitBrain(
    nodes.map(({ rpc }) => rpc),
    'ns1',
  )
  await drill.run(FOR_MS, 10)
  drill.expectOneAtATime()
  drill.expectToldWhy()
  await drill.expectAllThere()
  expectFinalizedAlike(nodes, 'ns1')
})
