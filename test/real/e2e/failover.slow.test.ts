import { afterAll, beforeAll, expect, test } from 'vitest'
import { otherThan, Rig } from './rig.ts'

let rig: Rig
beforeAll(async () => {
  // The session timeout is so long that no session expires, even on a busy machine.
  rig = await Rig.start('failover', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
})
afterAll(() => rig.stop())

test('the standby replaces a killed NameNode, and baton explain shows the cause of the failover on both hosts', async () => {
  const old = await rig.untilSettled()
  const next = otherThan(old)
  const killedAt = Date.now()
  await rig.nameNode(old).kill()
  await rig.untilActive(next)
  // Fencing is skipped if the NameNode's own controller has proven that the process is gone.
  expect(['', old]).toContain(rig.fenced.join())
  await rig.untilHeard(next, 'failoverEnded')
  const outageMsMax = Date.now() - killedAt

  const change = JSON.parse((await explain(next, '--json')).stdout)
  expect(change).toMatchObject({ number: 1, from: old, to: next, failedCount: 0 })
  expect(change.at).toBeGreaterThanOrEqual(killedAt)
  expect(change.withoutActive.durationMs).toBeLessThanOrEqual(outageMsMax)
  const isFenced = change.fencedBy !== undefined
  expect(isFenced).toBe(rig.fenced.length > 0)
  const steps = ['holds the lock', 'asks its NameNode to become active', 'its NameNode is active']
  const lines = steps.map(step => `[\\d:.]+  ${next}  ${step}.*\\n`).join('(?:.*\\n)*')
  expect((await explain(next)).stdout).toMatch(new RegExp(lines))

  rig.startNameNode(old)
  expect(await rig.untilSettled()).toBe(next)
  await rig.controller(old).kill()
  // The local event file has the cause, and the other controller reports who took over.
  expect((await explain(old)).stdout).toMatch(
    /^nn2 took over from nn1: nn1 did not respond: .*ECONNREFUSED/m,
  )
  expect((await explain(old, '--why-not')).stdout).toMatch(/: its controller does not run\.\n/)
})

test('a controller that is told to stop exits without waiting for its pending timers', async () => {
  await rig.controller('nn1').kill()
  const eventCount = rig.events('nn1').length
  const endlessTimer = 'NODE_OPTIONS=--import=data:text/javascript,setInterval(()=>{},1000)'
  rig.startController('nn1', [], ['env', endlessTimer])
  await rig.untilHeard('nn1', 'electionJoined', eventCount)
  const controller = rig.controller('nn1')
  controller.signal('SIGTERM')
  expect(await controller.exited).toBe(0)
})

/** Runs `baton explain` as an operator on the host of `id` would. */
function explain(id, ...args) {
  const state = `baton.zkfc.state-dir=${rig.stateDirectory(id)}/baton-zkfc`
  return rig.baton(['-D', state, 'explain', ...args])
}
