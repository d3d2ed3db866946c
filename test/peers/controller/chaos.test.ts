import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Campaign } from '../../lab/campaign.ts'
import { parseSchedule } from '../../lab/schedule.ts'
import { ROOT, temporaryDirectory } from '../../harness/paths.ts'

const { path, remove } = temporaryDirectory('results')
const campaign = new Campaign({
  baton: ROOT,
  controllers: ['baton'],
  results: join(path, 'results.jsonl'),
  deadline: Infinity,
  tell: () => {},
})
afterAll(() => campaign.close().finally(remove))

test('a complete HDFS loses nothing when a JournalNode dies during a failover', async () => {
  const schedule = parseSchedule(`
    setup namenodes=2 servers=shared fencing=sshfence clients=write
    at 0s for 3s: kill nn1
    on failover for 3s: kill jn3`)

  expect(await campaign.judge('short', schedule)).toEqual([])

  const [{ history }] = campaign.results
  expect(history.active.map(({ nameNode }) => nameNode)).toContain('nn2')
  for (const { lost, verifiedCount, reads } of history.applications) {
    expect(lost).toEqual([])
    expect(verifiedCount).toBeGreaterThanOrEqual(10)
    expect(reads.at(-1)?.[1]).toBeGreaterThan(0)
  }
})
