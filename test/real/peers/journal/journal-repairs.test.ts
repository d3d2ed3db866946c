import { readFileSync } from 'node:fs'
import { verifyJournal } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import { SimRandom } from '@baton/simulation'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { RepairedQuorum, startQuorums } from './repaired-quorum.ts'

/*
 * Takes three of Hadoop's JournalNodes and three of Baton's through the same random writes, failovers
 * and repairs. `REPAIR_SEEDS=100-399` chooses other seeds. With every fifth seed, all JournalNodes
 * restart after each step. With all seeds, Baton must be able to open what an operator has changed.
 */
const USUAL_SEEDS = import.meta.env.MODE === 'peers-all' ? '1-6' : '4-6'
const [FIRST, LAST = FIRST] = (process.env['REPAIR_SEEDS'] ?? USUAL_SEEDS).split('-').map(Number)
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at)
const ROUND_COUNT = 6
const WORK = ['write', 'write', 'roll', 'roll', 'backUp']
const CHANGES_FILES = /^(?:copy|deleteSegments|overwrite)/
const REPAIRS = [
  ['crash'],
  ['crash', 'restart'],
  ['copySegments'],
  ['copySegments', 'write', 'roll', 'write'],
  ['copySegments', 'write', 'restart'],
  ['copyPartly'],
  ['copyPartly', 'restart'],
  ['copyPartly', 'write', 'restart', 'copySegments'],
  ['deleteSegments', 'copyPartly', 'restart'],
  ['deleteSegments'],
  ['deleteSegments', 'roll', 'copySegments'],
  ['deleteSegments', 'restart', 'copySegments'],
  ['initialize'],
  ['initialize', 'copySegments'],
  ['initialize', 'copySegments', 'restart'],
  ['restoreDirectory'],
  ['restoreDirectory', 'copySegments'],
  ['restoreDirectory', 'failOver', 'copySegments'],
  ['deleteDirectory', 'initialize', 'copySegments'],
  ['copyDirectory'],
  ['overwriteDirectory'],
]

/** Each restart leaves a journal open, and Hadoop's JournalNodes have a small heap here. */
const SEEDS_PER_QUORUM = 20
const BATCHES = SEEDS.filter((_, at) => at % SEEDS_PER_QUORUM === 0).map(first => ({
  first,
  seeds: SEEDS.filter(seed => seed >= first && seed < first + SEEDS_PER_QUORUM),
}))

const runtime = createNodeRuntime()

/** Yields the steps of a seed. The operator's saved files are those of Hadoop's JournalNodes. */
function* stepsOf(seed, java) {
  const random = new SimRandom(String(seed))
  const archives = []
  const someOf = all => random.pick([all, all, all.slice(-1), all.filter(() => random.chance(0.5))])
  let step = 0
  const next = kind => {
    const nodes = random.chance(0.7) ? [0, 1, 2] : [random.int(3)]
    const missed = random.chance(0.7) ? 2 : random.int(2)
    const drawn = {
      kind,
      step: ++step,
      nodes,
      missed,
      count: 1 + random.int(3),
      choice: random.int(9),
    }
    if (kind === 'deleteSegments') return { ...drawn, names: someOf(java.segments(nodes[0])) }
    if (kind !== 'copySegments' && kind !== 'copyPartly') return drawn
    const archive = random.chance(0.5) ? archives.at(-1) : random.pick(archives)
    const hasOpen = random.chance(0.3)
    const files = someOf(archive.filter(({ name }) => hasOpen || !name.includes('inprogress')))
    // An interrupted copy on every JournalNode would end most sequences.
    if (kind === 'copyPartly' && random.chance(0.8)) drawn.nodes = nodes.slice(-1)
    return { ...drawn, files, names: files.map(({ name }) => name) }
  }
  for (const kind of ['initialize', 'failOver', 'write', 'backUp']) yield next(kind)
  for (let round = 0; round < ROUND_COUNT; round++) {
    for (let left = 1 + random.int(4); left > 0; left--) yield next(random.pick(WORK))
    const node = random.int(2)
    archives.push(
      java.segments(node).map(name => ({ name, bytes: readFileSync(java.path(node, name)) })),
    )
    for (const kind of [...random.pick(REPAIRS), 'failOver']) yield next(kind)
  }
}

function* withRestarts(seed, steps) {
  for (const step of steps) {
    yield step
    if (seed % 5 === 0) yield { ...step, kind: 'restartAll', names: [] }
  }
}

const isNewWriter = kind => kind === 'failOver' || kind === 'restartAll'
const has = (edits, { txid, step }) => edits.some(one => one.txid === txid && one.step === step)

/**
 * Where Hadoop goes on, Baton may refuse only two histories, or a finalized segment without edits,
 * whose txids Hadoop would use again. It must keep the edits in place.
 */
async function checkRefusal({ java, baton }, kept, story) {
  const found = await Promise.all([0, 1, 2].map(at => verifyJournal(runtime.disk, baton.root(at))))
  const problems = found.flatMap(one => one.problems).join()
  if (/More than one segment file|would write over/.test(baton.refusal)) {
    expect(problems, story).toContain('both hold txid')
  } else {
    const isUsedAgain = name => {
      const lastTxid = Number(/\d+$/.exec(name))
      return problems.includes(name) && java.replayed.length < lastTxid
    }
    expect(baton.emptySegments().some(isUsedAgain), `${story}${baton.refusal}`).toBe(true)
  }
  const stored = baton.stored()
  expect(
    kept.filter(edit => !has(stored, edit)),
    story,
  ).toEqual([])
}

async function play(seed, quorums) {
  const both = quorums.map(quorum => new RepairedQuorum({ seed, ...quorum }))
  const [java, baton] = both
  let story = ''
  try {
    for (const step of withRestarts(seed, stepsOf(seed, java))) {
      const { kind, nodes, missed, names = [] } = step
      await Promise.all(both.map(quorum => quorum[kind](step)))
      const files = both.map(one => [0, 1, 2].map(node => one.segments(node)).join(' | '))
      const line = `${step.step} ${kind} ${names} on ${nodes}, without ${missed}: ${files.join(' <> ')}\n`
      story += line.replaceAll(/edits_0*|(?<=[-_])0+/g, '')
      // A quorum that has broken down refuses everything, and the sequence would compare nothing.
      if (step.step <= 3)
        expect([java.refusal, baton.refusal], story).toEqual([undefined, undefined])
      if (CHANGES_FILES.test(kind))
        await expect(baton.openCopies(runtime), story).resolves.toBeUndefined()
      if (java.refusal !== undefined && baton.refusal !== undefined) continue
      if (java.refusal !== undefined && !isNewWriter(kind)) return
      // If Hadoop's refuse the writer, they keep those edits of the log that a majority has in files.
      const reached = [0, 1, 2].filter(node => node !== missed)
      const places = java.refusal
        ? reached.map(node => java.stored([node])).concat([java.history])
        : [java.replayed]
      const kept = java.acknowledged.filter(edit => places.every(edits => has(edits, edit)))
      if (baton.refusal !== undefined) {
        expect(isNewWriter(kind), `${story}${baton.refusal}`).toBe(true)
        return await checkRefusal({ java, baton }, kept, story)
      }
      // If a repair has made writers use a txid twice, the later edit counts.
      const isLost = edit =>
        !has(baton.replayed, edit) && !(baton.replayed[edit.txid - 1]?.step > edit.step)
      expect(kept.filter(isLost), story).toEqual([])
      // Once the two logs differ, their edits can no longer be compared.
      if (java.refusal || JSON.stringify(java.replayed) !== JSON.stringify(baton.replayed)) return
    }
  } finally {
    for (const quorum of both) quorum.close()
  }
}

describe.each(BATCHES)('from seed $first', ({ seeds }) => {
  const teardown = new Teardown()
  let quorums
  beforeAll(async () => {
    quorums = await startQuorums(teardown)
  })
  afterAll(() => teardown.run())

  test.concurrent.each(seeds)(
    "Baton's JournalNodes lose no edit that Hadoop's keep (seed %i)",
    seed => play(seed, quorums),
  )
})
