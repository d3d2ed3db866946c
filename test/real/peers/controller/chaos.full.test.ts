/*
 * Replays the schedules in `test/real/lab/found`, each of which has found a fault. The first line of
 * a file is a comment with the title of its test. A schedule mostly waits, so several run at once.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Campaign } from '../../lab/campaign.ts'
import { activeIn } from '../../lab/history.ts'
import { parseSchedule } from '../../lab/schedule.ts'

const FOUND = join(ROOT, 'test/real/lab/found')
/** A suspicious schedule runs three times under each kind of controller. */
const SCHEDULE_MS_MAX = 1_800_000

/** What some of the schedules must show under Baton's controllers, beyond the checker's rules. */
const FURTHER = {
  'silent-servers-in-failover.txt'({ logs }) {
    const log = readFileSync(join(logs, 'zkfc2.log'), 'utf8')
    const afterwards = log.slice(log.indexOf('ZooKeeper was silent'))
    expect(afterwards).toContain('nn2: holds the lock')
    expect(afterwards).not.toContain('the lock is held by')
  },
  'start-with-wrong-clock.txt'({ history }) {
    expect(activeIn(history).map(({ nameNode }) => nameNode)).toContain('nn2')
  },
  'frozen-standby-disk.txt'({ history }) {
    const { text } = history.strikes.at(-1).status
    expect(text).toMatch(/No standby can take over: a write to .* hangs on the host of nn2/)
  },
}

const { path, remove } = temporaryDirectory('results')

const campaign = new Campaign({ results: join(path, 'results.jsonl') })
afterAll(() => campaign.close().finally(remove))

for (const file of readdirSync(FOUND)) {
  const text = readFileSync(join(FOUND, file), 'utf8')
  const [title] = text.slice('# '.length).split('\n')

  test.concurrent(title, { timeout: SCHEDULE_MS_MAX }, async () => {
    expect(await campaign.judge(file, parseSchedule(text))).toEqual([])
    const isOwn = ({ name, controllers }) => name === file && controllers === 'baton'
    FURTHER[file]?.(campaign.results.findLast(isOwn))
  })
}
