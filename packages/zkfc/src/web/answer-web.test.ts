import { expect, test } from 'vitest'
import { World } from '../../test/support/world.ts'
import { isActive, readiness } from './health.ts'

/** Replaces the HTTP server, so that the test can call a controller's routes directly. */
function serve(answers) {
  return id => (_address, answer) => {
    answers.set(id, async path => {
      const { status, body } = await answer(path)
      return `${status} ${new TextDecoder().decode(body)}`
    })
    return Promise.resolve({ address: { host: id, port: 9872 }, close: () => Promise.resolve() })
  }
}

test('the health routes and the metrics of a controller show the new state after a failover', async () => {
  const entries = [['baton.zkfc.http-address', '9872']]
  const world = new World({ entries })
  const answers = new Map()
  world.startHttp = serve(answers)
  await world.startAll('nn1')
  const ask = async (id, path) => {
    let text
    void answers
      .get(id)(path)
      .then(found => (text = found))
    await world.sim.runUntil(() => text !== undefined)
    return text
  }
  expect(await ask('nn1', '/health/live')).toBe('200 live\n')
  expect(await ask('nn1', '/health/active')).toBe('200 active\n')
  expect(await ask('nn2', '/health/active?x')).toBe('503 not active\n')
  expect(await ask('nn2', '/health/ready')).toBe('200 standby\n')
  expect(await ask('nn2', '/metrics')).toMatch(/^baton_zkfc_can_take_over\S+ 1$/m)
  expect(await ask('nn2', '/metrics')).toContain('target="nn1",state="active"} 1\n')
  expect(await ask('nn1', '/metrics')).toContain('result="success",cause="start"} 1\n')
  expect(await ask('nn2', '/metrics')).toContain('target="nn1",result="failure"} 0\n')
  world.nameNodes.get('nn2').node.setSafeMode(true)
  expect(await ask('nn2', '/health/ready')).toBe('503 nn2 is in safe mode\n')
  expect(await ask('nn2', '/metrics')).toMatch(/^baton_zkfc_can_take_over\S+ 0$/m)
  world.nameNodes.get('nn2').node.setSafeMode(false)
  expect(await ask('nn2', '/health/ready')).toBe('200 standby\n')
  world.nameNodes.get('nn1').process.kill()
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(await ask('nn2', '/health/active')).toBe('200 active\n')
  expect(await ask('nn1', '/health/active')).toBe('503 not active\n')
  expect(await ask('nn1', '/health/ready')).toBe('503 its NameNode is notResponding\n')
  expect(await ask('nn1', '/')).toMatch(/^404 not found; the paths are \/metrics/)

  const metrics = await ask('nn2', '/metrics')
  const own = 'nameservice="mycluster",namenode="nn2"'
  for (const line of [
    `baton_zkfc_namenode_active{${own}} 1`,
    `baton_zkfc_lock_held{${own}} 1`,
    `baton_zkfc_namenode_health{${own},state="healthy"} 1`,
    `baton_zkfc_namenode_health{${own},state="not_responding"} 0`,
    `baton_zkfc_failovers_total{${own},result="success",cause="automatic"} 1`,
    `baton_zkfc_failover_phase_seconds_count{${own},phase="fencing"} 1`,
    `baton_zkfc_fences_total{${own},target="nn1",result="success"} 1`,
    `baton_zkfc_fencing_proven{${own},target="nn1",method="shell(fence)"} 0`,
    `baton_zkfc_fencing_would_work{${own},target="nn1",method="shell(fence)"} 1`,
    `baton_zkfc_events_dropped_total{${own},sink="file"} 0`,
  ]) {
    expect(metrics).toContain(`${line}\n`)
  }
  // Every line is valid in the Prometheus text format.
  const readable = /^(# (TYPE|HELP) \w+ .+|\w+(\{\w+="[^"]*"(,\w+="[^"]*")*\})? [\d.]+)$/
  expect(
    metrics
      .slice('200 '.length)
      .trimEnd()
      .split('\n')
      .filter(line => !readable.test(line)),
  ).toEqual([])
})

const well = {
  health: { state: 'healthy' },
  nameNode: { reported: 'active', expected: 'active' },
  role: 'active',
  session: { state: 'connected' },
  why: { reason: 'it waits' },
}

test.each([
  ['active while ZooKeeper is down', { session: { state: 'disconnected' } }, true],
  ['active while the controller wins the lock again', { role: 'neutral' }, true],
  ['just activated', { nameNode: { reported: 'standby', expected: 'active' } }, true],
  [
    'sent to standby by another controller during a ZooKeeper outage',
    {
      nameNode: { reported: 'standby', expected: 'active' },
      session: { state: 'disconnected' },
    },
    false,
  ],
  [
    'told to step down a moment ago',
    { nameNode: { reported: 'active', expected: 'initializing' }, role: 'init' },
    false,
  ],
  ['not responding', { health: { state: 'notResponding' } }, false],
  [
    'active while its restarted controller waits for the old lock to expire',
    { nameNode: { reported: 'active', expected: 'initializing' }, role: 'waiting' },
    true,
  ],
])(
  '/health/active gives the expected answer for a NameNode that is %s',
  (_, difference, expected) => {
    expect(isActive({ ...well, ...difference })).toBe(expected)
  },
)

test.each([
  [{}, true, 'active'],
  [{ session: { state: 'disconnected' } }, false, 'no session'],
  [{ role: 'init' }, false, 'it waits'],
  [{ role: 'neutral', transition: { to: 'active' } }, false, 'becoming active'],
  [{ nameNode: { reported: 'observer' }, session: { state: 'none' } }, true, 'observer'],
  [{ nameNode: { reported: 'observer' }, health: { state: 'unhealthy' } }, false, 'unhealthy'],
])(
  'a controller is ready only in the election or beside an observer: %o',
  (difference, ok, text) => {
    expect(readiness({ ...well, ...difference }, undefined, [])).toEqual({
      ok,
      text: expect.stringContaining(text),
    })
  },
)

test.each([
  ['startupSafeMode', '', false],
  ['journalNodeName', '', false],
  ['lag', '', true],
  ['paused', '', true],
  ['startupSafeMode', 'Safe mode is ON', true],
  ['journalNodes', 'Safe mode is ON', false],
])(
  'whether a rolling update goes on past a standby with the obstacle %s, if the safe mode of the active NameNode is "%s"',
  (kind, safeMode, ok) => {
    const active = { status: { state: 'active' }, safeMode }
    const takeover = { obstacles: [{ kind, text: kind }] }
    expect(readiness({ ...well, role: 'standby' }, takeover, [active]).ok).toBe(ok)
  },
)
