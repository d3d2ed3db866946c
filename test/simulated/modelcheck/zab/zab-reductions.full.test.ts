import { SimRandom } from '@baton/simulation'
import { expect, test } from 'vitest'
import { explore } from '../engine/explore.ts'
import { forget } from './zab-forgetting.ts'
import { ZabModel } from './zab-model.ts'
import { FRESH, LIST_STARTS, LISTS, SERVED_LISTS, SERVED_STARTS, STARTS } from './zab-starts.ts'

/*
 * The state space reductions (symmetry, forgetting and partial order) rely on how the cores behave.
 * These tests check them on states from random walks, and against a search without reductions.
 */
const ALL = [...STARTS, FRESH]
const MORE = { wipesMax: 0, changesMax: 0, recentCount: 9, serverCount: 3 }
const WALKS = 12
const WALK_STEPS = 60

function followersOf(model, row) {
  const rows = []
  let next
  model.expand(row, { begin: from => (next = from.slice()), end: () => rows.push(next) }, true)
  return rows
}

function* walked(model) {
  const random = new SimRandom('walks')
  for (const start of model.initial) {
    for (let walk = 0; walk < WALKS; walk += 1) {
      let row = start
      for (let step = 0; step < WALK_STEPS; step += 1) {
        const rows = followersOf(model, row)
        if (rows.length === 0) break
        row = random.pick(rows)
        yield row
      }
    }
  }
}

/** Expects that applying `change` to a state does not alter its successors, apart from `change`. */
function expectSameFuture(model, row, change) {
  const asSet = rows => [...new Set(rows.map(one => change(one).join()))].sort()
  const ofChanged = asSet(followersOf(model, change(row)))
  expect(ofChanged, model.describe(row)).toEqual(asSet(followersOf(model, row)))
}

test.each([
  ['one server list', { starts: ALL }],
  ['two different server lists', { starts: LIST_STARTS, lists: LISTS }],
  ['server lists that change', { starts: SERVED_STARTS, lists: SERVED_LISTS, changesMax: 1 }],
])(
  "with %s, permuting server ids or resetting unused fields does not change a state's successors",
  (_, run) => {
    const bounds = { crashes: 1, restarts: 1, lost: 1, timeouts: 1, faults: 4 }
    const model = new ZabModel({ ...MORE, txnsMax: 1, bounds, ...run, isWhole: true })
    const { servers } = model.tables
    const forgetful = row => {
      const out = row.slice()
      for (const sid of model.sids) {
        const server = servers.copyOf(row[sid - 1])
        forget(server, list => model.tables.lists.has(list, sid))
        out[sid - 1] = servers.idOf(server)
      }
      return out
    }
    // The canonical form is the same for all states that differ only in server ids.
    const renamed = row => {
      const out = row.slice()
      model.renaming.canonical(out)
      return out
    }
    for (const row of walked(model)) {
      expectSameFuture(model, row, forgetful)
      expectSameFuture(model, row, renamed)
    }
  },
)

/** Describes a state without server ids: the state of each server, and the committed history. */
function portrait(model, row) {
  const [servers, committed = ''] = model.describe(row).split('; committed: ')
  const anyone = servers.split('; ').map(text => text.slice(2))
  return anyone.sort().join('; ') + committed
}

const NONE = { crashes: 0, restarts: 0, lost: 0, timeouts: 0, faults: 4 }

test.each([
  { bounds: NONE, txnsMax: 1, starts: ALL },
  { bounds: { ...NONE, timeouts: 1 }, txnsMax: 0, starts: ALL.slice(2, 4) },
  { bounds: { ...NONE, lost: 1 }, txnsMax: 0, starts: ALL.slice(3, 5) },
  { bounds: { ...NONE, crashes: 1, restarts: 1 }, txnsMax: 0, starts: ALL.slice(1, 2) },
  { bounds: NONE, txnsMax: 1, starts: LIST_STARTS, lists: LISTS },
  {
    bounds: { ...NONE, crashes: 1, restarts: 1 },
    txnsMax: 0,
    starts: LIST_STARTS.slice(2, 4),
    lists: LISTS,
  },
  { bounds: NONE, txnsMax: 0, changesMax: 1, starts: SERVED_STARTS, lists: SERVED_LISTS },
])(
  'the search reaches the same quiescent states with and without reductions ($bounds, $txnsMax txns)',
  run => {
    const [whole, less] = [true, false].map(isWhole => {
      const model = new ZabModel({ ...MORE, ...run, isWhole })
      const rests = new Set()
      const onRest = row => void rests.add(portrait(model, row))
      const { outcome } = explore(model, { statesMax: 1_000_000, timeMsMax: 600_000, onRest })
      return { outcome, rests: [...rests].sort() }
    })
    expect(whole.outcome).toBe('complete')
    expect(less).toEqual(whole)
  },
)
