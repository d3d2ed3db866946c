import { afterAll, expect, test } from 'vitest'
import { Application } from '../../../support/application.ts'
import { Teardown } from '../../../support/child.ts'
import { APPLICATIONS } from '../../lab/clients.ts'
import { Lab } from '../../lab/lab.ts'

/**
 * A client with Hadoop's default settings waits 120 s for a dead host. The limit is half of that,
 * which leaves room for a busy machine. `npm run bench -- applications` measures the exact pause.
 */
const PAUSE_MS_MAX = 60_000

const teardown = new Teardown()
afterAll(() => teardown.run())

test("an application with the settings of `baton client-config --fast` pauses briefly and loses nothing when the active NameNode's host loses power", async () => {
  const lab = await Lab.start(teardown, 'servers=shared variant=short-write-timeout')
  const fast = await APPLICATIONS.fast(lab.cluster)
  const application = await Application.start(lab.cluster, { name: 'writer', ...fast })
  await lab.step('until-ready')

  await lab.step('power-off host1')

  const { longestPause, failed, lost, verifiedCount } = await application.report(0)
  expect({ failed, lost }).toEqual({ failed: [], lost: [] })
  // Each of the application's five kinds of work has written before the failure and after it.
  expect(verifiedCount).toBeGreaterThanOrEqual(10)
  expect(longestPause.durationMs).toBeLessThan(PAUSE_MS_MAX)
})
