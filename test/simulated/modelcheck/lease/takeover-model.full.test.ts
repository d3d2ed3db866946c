import { expect, test } from 'vitest'
import { remainingLeaseMs } from '../../../../packages/zkfc/src/core/lease/lease-expiry.ts'
import { explorationInWords, explore } from '../engine/explore.ts'
import { TAKEOVER_STARTS, TakeoverModel } from './takeover-model.ts'

const changed = change => ({
  computeWaitMs: ages => remainingLeaseMs({ ...ages, ...change(ages) }),
})

test.each([
  ['ignores renewals in ZooKeeper', changed(() => ({ renewalAgeMs: Infinity }))],
  ['trusts the ages although the probes are not marked', changed(() => ({ marksProbes: true }))],
  [
    'uses the age from only one JournalNode',
    changed(({ probeAgesMs }) => ({ probeAgesMs: probeAgesMs.slice(1) })),
  ],
  [
    "leaves out Hadoop's JournalNodes",
    changed(({ probeAgesMs }) => ({ probeAgesMs: probeAgesMs.filter(ms => ms !== undefined) })),
  ],
  ['is told by a restarted JournalNode that there never was a probe', { ageAfterRestart: 3 }],
])('the model finds two active NameNodes if the successor %s', (_mistake, rules) => {
  const model = new TakeoverModel({ starts: TAKEOVER_STARTS, ...rules })
  const found = explore(model, { statesMax: 3_000_000, timeMsMax: 600_000 })
  expect(explorationInWords(found)).toContain('both NameNodes answer')
})
