import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { Campaign } from '../../lab/campaign.ts'
import { activeIn } from '../../lab/history.ts'
import { parseSchedule } from '../../lab/schedule.ts'

const { path, remove } = temporaryDirectory('results')
const campaign = new Campaign({ controllers: ['baton'], results: join(path, 'results.jsonl') })
afterAll(() => campaign.close().finally(remove))

test('a secured HDFS loses nothing when a JournalNode dies during a failover', async () => {
  const schedule = parseSchedule(`
    setup servers=shared dns=apart kerberos=apart web=https ports=3 user=hdfs
    at 0s for 3s: kill nn1
    on failover for 3s: kill jn3`)

  expect(await campaign.judge('short', schedule)).toEqual([])

  const [{ history }] = campaign.results
  expect(activeIn(history).map(({ nameNode }) => nameNode)).toContain('nn2')
  expect(history.before).toMatchObject({ exitCode: 0, hasLease: true })
  expect(history.applications.map(({ name }) => name)).toEqual(['default', 'advised', 'agent'])
  for (const { lost, verifiedCount, reads } of history.applications) {
    expect(lost).toEqual([])
    expect(verifiedCount).toBeGreaterThanOrEqual(10)
    expect(reads.at(-1)?.[1]).toBeGreaterThan(0)
  }
})
