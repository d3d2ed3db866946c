import { expect, test } from 'vitest'
import { FakeCluster, siteUnitOf, type Layout } from '../../test/fake-cluster.ts'
import { PARTS } from './parts.ts'
import { readRecords } from './records.ts'

const JOURNAL_NODE = 'baton-journalnode.service'
const ALL_UNITS = PARTS.flatMap(part => [`baton-${part}.service`, siteUnitOf(part)])

async function adoptAndDisable(how: Layout, units: readonly string[]): Promise<FakeCluster> {
  const cluster = new FakeCluster(how)
  await cluster.adopt()
  for (const unit of units)
    for (const verb of ['disable', 'stop']) cluster.host.systemctl(verb, unit)
  return cluster
}

test.each(['hand', 'units', 'runuser', 'su'] as const)(
  'retired daemons stay off after a boot, another adoption and the undo (%s)',
  async how => {
    const cluster = await adoptAndDisable(how, ALL_UNITS)
    cluster.host.reboot()
    expect((await cluster.plan()).warnings.join()).not.toContain('enable')
    await cluster.adopt()
    await cluster.adopt({ isUndo: true })
    expect([cluster.daemons(), await readRecords(cluster.host)]).toEqual([[], {}])
    cluster.host.reboot()
    expect(cluster.daemons()).toEqual([])
  },
)

test('retired daemons stay off if the undo fails at any change, and is repeated', async () => {
  const retired = await adoptAndDisable('hand', ALL_UNITS)
  for (let failsAt = 0, hasFailed = true; hasFailed; failsAt++) {
    const cluster = retired.copy()
    let count = 0
    cluster.host.beforeChange = () => {
      if (count++ === failsAt) throw new Error('an accident')
    }
    await cluster.adopt({ isUndo: true }).catch(() => cluster.adopt({ isUndo: true }))
    expect(cluster.daemons()).toEqual([])
    hasFailed = count > failsAt
  }
})

test('the plan names the old unit that would start a disabled daemon at a boot', async () => {
  const cluster = await adoptAndDisable('units', [JOURNAL_NODE])
  expect((await cluster.plan()).warnings.join()).toContain(
    `systemctl disable --now ${siteUnitOf('journalnode')}`,
  )
})

test('the undo does not stop a retired daemon that was started after the plan', async () => {
  const cluster = await adoptAndDisable('hand', [JOURNAL_NODE])
  const start = () => cluster.host.systemctl('start', JOURNAL_NODE)
  await expect(cluster.adopt({ parts: ['journalnode'], isUndo: true }, start)).rejects.toThrow(
    'since the plan',
  )
  expect(cluster.host.isActive(JOURNAL_NODE)).toBe(true)
})
