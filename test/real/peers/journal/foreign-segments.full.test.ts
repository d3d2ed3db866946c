/*
 * The txids 1 to 6 are acknowledged, but JournalNode 0 has dropped out after txid 3. An operator gives
 * it finalized segments of another log, which has the same edits up to txid 3.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { RepairedQuorum, startQuorums } from './repaired-quorum.ts'

const teardown = new Teardown()
let quorums
let seed = 0

beforeAll(async () => {
  quorums = await startQuorums(teardown)
})

afterAll(() => teardown.run())

/** Returns the files of the other log, whose segments end at `lastTxids`. */
async function writeForeignLog(quorum, lastTxids) {
  await quorum.initialize()
  await quorum.failOver({ missed: 2 })
  for (let txid = 2; txid <= lastTxids.at(-1) + 1; txid++) {
    if (lastTxids.includes(txid - 1)) await quorum.roll()
    else await quorum.write({ step: txid <= 3 ? 1 : 99, count: 1 })
  }
  return finalizedFiles(quorum)
}

function finalizedFiles(quorum) {
  const names = quorum.segments(0).filter(name => !name.includes('inprogress'))
  return names.map(name => ({ name, bytes: readFileSync(quorum.path(0, name)) }))
}

/** Leaves the JournalNodes stopped. Heartbeats have told JournalNode 0 of `committedTxid`. */
async function writeOwnLog(quorum, committedTxid) {
  await quorum.initialize()
  await quorum.failOver({ missed: 2 })
  await quorum.write({ step: 1, count: 2 })
  quorum.backUp()
  await quorum.write({ step: 2, count: 3 })
  quorum.copyDirectory({ missed: 2 })
  quorum.restoreDirectory({ nodes: [0], choice: 0 })
  for (const [node, txid] of [committedTxid, 5, 5].entries())
    writeFileSync(quorum.path(node, 'committed-txid'), Uint8Array.of(0, 0, 0, 0, 0, 0, 0, txid))
}

/** Says what becomes of the acknowledged edits in a failover with JournalNode 0, and in one without. */
async function failOverTwice(quorum) {
  const own = quorum.history.filter(({ txid }) => txid > 1)
  const results = []
  for (const missed of [2, 0]) {
    await quorum.failOver({ missed })
    if (quorum.refusal !== undefined) results.push('refused')
    else results.push(isDeepStrictEqual(quorum.replayed.slice(1, 6), own) ? 'kept' : 'lost')
  }
  return results.join(', ')
}

describe.each(['running', 'stopped'])('a %s JournalNode', state => {
  test.each([
    [[5], 5, 'refused, kept'],
    [[6], 6, 'refused, kept'],
    [[4], 5, 'refused, kept'],
    [[2], 5, 'refused, kept'],
    [[7, 9], 2, 'refused, refused'],
    [[4, 9], 2, 'refused, refused'],
    [[2, 9], 5, 'refused, refused'],
  ])(
    'gives no writer the foreign segments that end at %j when txid %i is committed',
    async (lastTxids, committedTxid, expected) => {
      const [java, baton] = await Promise.all(
        quorums.map(async options => {
          const quorum = new RepairedQuorum({ seed: ++seed, ...options })
          onTestFinished(() => quorum.close())
          const files = await writeForeignLog(quorum, lastTxids)
          await writeOwnLog(quorum, committedTxid)
          if (state === 'running') await quorum.load()
          await quorum.copySegments({ nodes: [0], files })
          return failOverTwice(quorum)
        }),
      )
      expect({ java, baton }).toEqual({ java: expected, baton: expected })
    },
  )
})

test('a restart between two foreign segments gives neither of them to a writer', async () => {
  for (const options of quorums) {
    const quorum = new RepairedQuorum({ seed: ++seed, ...options })
    onTestFinished(() => quorum.close())
    const [first, second] = await writeForeignLog(quorum, [2, 9])
    await writeOwnLog(quorum, 5)
    await quorum.copySegments({ nodes: [0], files: [second] })
    await quorum.load()
    quorum.restart()
    await quorum.copySegments({ nodes: [0], files: [first] })
    expect(await failOverTwice(quorum)).toBe('refused, refused')
  }
})

test("even a log's own segments continue a backup only after its open segment is removed", async () => {
  const nodes = [0, 1, 2]
  for (const options of quorums) {
    const quorum = new RepairedQuorum({ seed: ++seed, ...options })
    onTestFinished(() => quorum.close())
    await quorum.initialize()
    await quorum.failOver({ missed: 2 })
    quorum.backUp()
    const names = quorum.segments(0)
    for (const step of [1, 2]) {
      await quorum.write({ step, count: 2 })
      await quorum.roll()
    }
    const files = finalizedFiles(quorum)
    quorum.restoreDirectory({ nodes, choice: 0 })
    await quorum.copySegments({ nodes, files })
    await quorum.failOver({ missed: 2 })
    expect(quorum.refusal).toBeDefined()
    quorum.deleteSegments({ nodes, names })
    await quorum.failOver({ missed: 2 })
    expect(quorum.replayed).toEqual(expect.arrayContaining(quorum.acknowledged))
  }
})
