import { expect, test } from 'vitest'
import { remainingLeaseMs } from '../../../packages/zkfc/src/core/lease/lease-expiry.ts'
import { decideLeaseFence } from '../../../packages/zkfc/src/core/lease/lease-as-fence.ts'
import { explorationInWords, explore } from '../engine/explore.ts'
import { OLD_HOST_STARTS, OldHostModel } from './old-host-model.ts'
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

const misread = change => facts => ({ ...facts, host: { ...facts.host, ...change(facts) } })

test.each([
  [
    'does not wait for the fencing methods',
    facts => (facts.expiryMs === undefined ? facts : { ...facts, methodsEndedMs: -Infinity }),
    'the fencing methods were canceled',
  ],
  [
    'believes a freeze that was confirmed before the lease expired',
    misread(({ host }) => (host.controller === 'hasFrozen' ? { atMs: 0 } : {})),
    'the fencing methods were canceled',
  ],
  [
    'takes a dead controller for a stalled one',
    misread(({ host }) => (host.controllerPort === 'refuses' ? { controllerPort: 'accepts' } : {})),
    'the lease cannot count',
  ],
  [
    'raises the epoch although the NameNode is reachable again',
    facts => ({ ...facts, wasUnreachable: false }),
    'can be asked again',
  ],
])('the model finds the mistake of a successor that %s', (_mistake, change, text) => {
  const decide = facts => decideLeaseFence(change(facts))
  const model = new OldHostModel({ starts: OLD_HOST_STARTS, decide })
  const found = explore(model, { statesMax: 3_000_000, timeMsMax: 600_000 })
  expect(explorationInWords(found)).toContain(text)
})
