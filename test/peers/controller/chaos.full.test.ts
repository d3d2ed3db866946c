/* Replays the schedules of `npm run chaos` that have found a fault. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Campaign } from '../../lab/campaign.ts'
import { parseSchedule } from '../../lab/schedule.ts'
import { ROOT, temporaryDirectory } from '../../harness/paths.ts'

const { path, remove } = temporaryDirectory('results')
const results = join(path, 'results.jsonl')
const campaign = new Campaign({
  baton: ROOT,
  controllers: ['baton'],
  results,
  deadline: Infinity,
  tell: () => {},
})
afterAll(() => campaign.close().finally(remove))

test('a controller keeps its lock if all servers drop out during its failover', async () => {
  const schedule = parseSchedule(`
    setup namenodes=2 servers=apart fencing=sshfence clients=read
    at 0s for 15s: stop nn1
    on failover for 21s: drop servers all`)

  expect(await campaign.judge('silence', schedule)).toEqual([])

  const log = readFileSync(`${results}.logs/1-silence-baton/zkfc2.log`, 'utf8')
  const afterwards = log.slice(log.indexOf('ZooKeeper was silent'))
  expect(afterwards).toContain('nn2: holds the lock')
  expect(afterwards).not.toContain('the lock is held by')
})

test('baton status promises no takeover by a standby whose disk is frozen', async () => {
  const schedule = parseSchedule(`
    setup namenodes=2 servers=apart fencing=sshfence clients=write
    at 0s for 37s: freeze host2
    at 17s for 20s: kill nn1`)

  expect(await campaign.judge('frozen', schedule)).toEqual([])

  const { status } = campaign.results.at(-1).history.strikes[1]
  expect(status.text).toMatch(/No standby can take over: a write to .* hangs on the host of nn2/)
})
