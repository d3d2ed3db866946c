import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { startManualPair } from './manual-pair.ts'

/* Real NameNodes go from manual to automatic failover. Each test continues the previous one. */
const teardown = new Teardown()
let pair

beforeAll(async () => {
  pair = await startManualPair(teardown)
})

afterAll(() => teardown.run())

const untilLogged = (child, text) => until(text, () => child.log.includes(text), { watch: [child] })

test("the standby's controller stays out of the election if it starts first", async () => {
  const { cluster } = pair
  await cluster.formatZooKeeper('baton')
  const controller = cluster.startController('baton', 'nn2')
  await untilLogged(controller, 'automatic failover is off in the running nn2')
  expect(controller.log).not.toContain('lockAcquired')
  await controller.stop()
})

test('status, check and switchover name the state, and change nothing', async () => {
  const { cluster } = pair
  const { verdict, findings } = await pair.status()
  expect(verdict.outcome).toBe('notReady')
  const named = findings.filter(({ rule }) => rule === 'still-manual').map(({ about }) => about)
  expect(named).toEqual(['nn2', 'nn1'])
  const check = await cluster.baton('check', ['--json'])
  expect([check.exitCode, check.stdout]).toEqual([2, expect.stringContaining('"still-manual"')])
  const switchover = await cluster.baton('switchover', [])
  expect(switchover.exitCode).toBe(1)
  expect(switchover.stdout).toMatch(/automatic failover in nn1 +off in its running process/)
  expect(switchover.stdout).toContain('automatic failover is off in the running nn2')
  expect(pair.roles).toEqual(['nn1'])
})

test('the advice of status leads to automatic failover, with one change of roles', async () => {
  const { cluster } = pair
  const done = []
  const actionFor = ({ about, remedy }) => {
    const id = about.slice(-3)
    if (about.startsWith('controller of') && /\bstart (baton-)?zkfc/.test(remedy)) {
      return [`start the controller of ${id}`, () => cluster.startController('baton', id)]
    }
    if (/^check that its files .* stop namenode, then .* start namenode/.test(remedy)) {
      return [`restart ${id}`, () => pair.restart(id)]
    }
    return undefined
  }
  await until(
    'status reports no problem with the failover',
    async () => {
      const { verdict, findings } = await pair.status()
      const actions = findings.filter(({ causedBy }) => !causedBy).map(actionFor)
      const [text, act] = actions.find(action => action && !done.includes(action[0])) ?? []
      if (text === undefined) {
        return verdict.outcome === 'ready' && findings.every(({ rule }) => rule !== 'still-manual')
      }
      done.push(text)
      await act()
      return false
    },
    { withinMs: 240_000 },
  )
  expect([done.length, done[0], done.at(-1)]).toEqual([
    4,
    'start the controller of nn1',
    'restart nn1',
  ])
  expect(pair.roles).toEqual(['nn1', 'nn2'])
  expect(pair.wasFenced()).toBe(false)
  expect((await cluster.baton('switchover', [])).exitCode).toBe(0)
  await cluster.untilActive('nn1')
})
