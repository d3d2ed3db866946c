import { expect, test } from 'vitest'
import { listCauses } from '../../findings.ts'
import {
  buildStatus,
  election,
  held,
  journalNode,
  nameNode,
  nn1,
  nn2,
  noController,
  silent,
  tell,
  well,
} from '../../../../test/status-fixtures.ts'

const notStarted = (id: string) => nameNode(id, 'standby', { status: silent, ...noController })
const single = { ...notStarted('nn1'), status: { kind: 'withheld', cause: 'withoutHa', why: '' } }
const [BLANK, COPIED] = [tell(null), tell({ ...held, epoch: 1 })]

/** Returns the status of a cluster whose second NameNode has never run. */
function duringConversion(first, answers, asked = tell({ isFormatted: true, pauses: [] })) {
  return buildStatus({
    ...well,
    nameNodes: [first, notStarted('nn2')],
    journalNodes: answers.map((answer, at) => {
      return { ...journalNode(at + 1, answer), sharesHostWith: [`nn${at + 1}`] }
    }),
    ...(first !== nn1 && { election: asked }),
  })
}

test.each([
  ['a host is not prepared', single, [silent, BLANK, silent], /"step prepare" on jn3\.\S+ By/],
  ['the other hosts are prepared', single, [silent, BLANK, BLANK], /"step convert" on nn1/],
  ['the NameNode is stopped', notStarted('nn1'), [BLANK, BLANK, BLANK], /-initializeSharedEdits/],
  ['the edits are copied', notStarted('nn1'), [COPIED, COPIED, COPIED], /has the namespace/],
  ['nn1 is active', nn1, [COPIED, COPIED, COPIED], /"step standby".*-bootstrapStandby -non/],
  ['nn1 is single again', single, [silent, silent, COPIED], /"step undo"/],
])('the first advice is the next step of the conversion if %s', (_, first, answers, step) => {
  const { findings } = duringConversion(first, answers)
  expect(listCauses(findings)[0]?.remedy).toMatch(step)
  expect(findings.map(({ remedy }) => remedy).join()).not.toMatch(/-format\b|ask as hdfs/)
})

test('a NameNode that runs without HA is no outage', () => {
  const { verdict } = duringConversion(single, [silent, BLANK, BLANK])
  expect(verdict).toMatchObject({ outcome: 'notReady', serving: 'nn1 runs without HA' })
})

test.each([
  ['one JournalNode has edits', [BLANK, BLANK, COPIED], undefined],
  ['a NameNode has been active', [BLANK, BLANK, BLANK], tell(election)],
  ['the coordination service is down', [BLANK, BLANK, BLANK], silent],
])('no advice starts or initializes blank JournalNodes if %s', (_, answers, asked) => {
  const { findings } = duringConversion(notStarted('nn1'), answers, asked)
  const found = findings.find(({ about }) => about === 'JournalNodes')
  expect(found?.remedy).toMatch(
    /^they are running.* do not format\..*"Lost journals"[^.]*\.md[^.]*$/,
  )
})

test('a NameNode that still has manual failover is restarted only when that is safe', () => {
  const advice = (nameNodes, more = {}) =>
    buildStatus({ ...well, nameNodes, ...more }).findings.flatMap(one =>
      one.rule === 'still-manual' ? `${one.severity} ${one.about}: ${one.remedy}` : [],
    )
  const [old1, old2] = [nn1, nn2].map(node => ({ ...node, isManual: true }))
  const wait = expect.stringMatching(/^\w+ nn1: leave it running/)
  expect(advice([old1, old2], { election: tell({ ...election, lock: undefined }) })).toEqual([
    expect.stringMatching(/^error nn2: once the controller of nn1 holds the lock: .*restart it/),
    wait,
  ])
  expect(advice([old1, old2])).toEqual([expect.stringMatching(/^error nn2: check .*restart/), wait])
  expect(advice([{ ...old1, safeMode: tell('Safe mode is ON') }, nn2])).toEqual([wait])
  expect(advice([old1, nn2])).toEqual([
    expect.stringMatching(/^warning nn1: check .*restart it on nn1.*nn2 takes over/),
  ])
})
