import { describePhases, dividePhases, roleChanges } from '@baton/zkfc'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ZKFC_PORT } from './cluster-conf.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'
import { TakeoverCluster } from './takeover-cluster.ts'

/*
 * Compares the phases that the controllers' events give with the world's own times: the moments of
 * the fault, of the operator's commands, and of what the NameNodes and the fencing script did.
 */

/** The delay of a few messages between the world and a controller. */
const SLACK_MS = 150
const NODES = ['nn1', 'nn2']

/** A cluster that notes the time of everything that the checkers observe. */
class TimedCluster extends TakeoverCluster {
  seen = []

  observe(seen) {
    super.observe(seen)
    this.seen.push({ ...seen, ms: this.sim.now })
  }

  /** Returns the time at which all controllers have answered. */
  async tell(act) {
    await this.asOperator((control, { clock }) =>
      Promise.all(NODES.map(host => act(control, { host, port: ZKFC_PORT }, clock.wallTime()))),
    )
    return this.sim.now
  }

  pause(forMs, subject) {
    return this.tell((control, to, now) =>
      control.pause(to, { reason: 'test', untilMs: Math.floor(now + forMs), ...subject }),
    )
  }

  /** Waits for the end of the outage, and returns its change and the world's time of the activation. */
  async finish(events) {
    await this.sim.runUntil(() => this.activeNameNodes().length === 1, { limitMs: 60_000 })
    await this.sim.runFor(1000)
    const asked = this.seen.findLast(({ call }) => call === 'transitionToActive')
    const active = this.seen.findLast(({ state }) => state === 'active')
    const change = roleChanges(events, { mycluster: NODES }).at(-1)
    const phases = dividePhases(change)
    const sumMs = (...names) =>
      phases
        .filter(({ name }) => names.length === 0 || names.includes(name))
        .reduce((sum, { durationMs }) => sum + durationMs, 0)
    return { change, sumMs, askedMs: asked.ms, activeMs: active.ms, text: describePhases(change) }
  }
}

async function withCluster(options, play) {
  const events = []
  const onEvent = event => events.push(event)
  const cluster = new TimedCluster({ nodes: NODES, first: 'nn1', onEvent, ...options })
  try {
    await cluster.start()
    await cluster.sim.runUntil(() => NODES.every(id => cluster.watchesLock(id)))
    await cluster.sim.runFor(1000)
    for (const slot of cluster.slots) slot.supervised = false
    await play(cluster, events)
  } finally {
    cluster.dispose()
  }
}

const expectNear = (actual, expected, what) =>
  expect(Math.abs(actual - expected), `${what}: ${actual}, not ${expected}`).toBeLessThan(SLACK_MS)

const histories = fc.record({
  seed: fc.nat(),
  subject: fc.constantFrom({}, { namenodeId: 'nn2' }),
  pausedMs: fc.integer({ min: 3000, max: 6000 }),
  expires: fc.boolean(),
  isExtended: fc.boolean(),
  isSuspendedFirst: fc.boolean(),
  fencesDead: fc.boolean(),
  /** `same` stops the standby and restarts nn1 during the pause, and `sameLate` does so after it. */
  next: fc.constantFrom('other', 'any', 'same', 'sameLate'),
  restartsController: fc.boolean(),
})

test.each(fc.sample(histories, { seed: 1, numRuns: 16 }))(
  'the phases of an outage during a pause match the times of the world (%#)',
  history => {
    const { seed, subject, pausedMs, expires, next, fencesDead } = history
    return withCluster({ seed, fencesDead, isQuiet: true }, async (cluster, events) => {
      const { sim, nameNodes, controllers } = cluster
      const untilMs = sim.now + 2000 + pausedMs
      await cluster.pause(expires ? 2000 + pausedMs : 600_000, subject)
      if (next.startsWith('same')) nameNodes.get('nn2').process.kill()
      await sim.runFor(1000)
      const faultMs = sim.now
      if (history.isSuspendedFirst) {
        cluster.pauseNameNode('nn1', 600_000)
        await sim.runFor(1000)
      }
      const killedMs = sim.now
      nameNodes.get('nn1').process.kill()
      await sim.runFor(500)
      if (history.isExtended && !expires) await cluster.pause(900_000, subject)
      if (history.restartsController) controllers.get('nn2').process.kill()
      await sim.runFor(500)
      controllers.get('nn2').start()
      // The pause of the standby does not hold nn1 back.
      const isHeld = subject.namenodeId === undefined || next === 'other'
      if (isHeld && (next === 'same' || next === 'any')) nameNodes.get('nn1').start()
      await sim.runFor(untilMs - sim.now)
      const resumedMs = expires ? untilMs : await cluster.tell((control, to) => control.resume(to))
      const isLate = next === 'sameLate' || (!isHeld && next === 'same')
      if (isLate) {
        await sim.runFor(5000)
        nameNodes.get('nn1').start()
      }
      const { change, sumMs, askedMs, activeMs, text } = await cluster.finish(events)
      const said = `${JSON.stringify(history)}: ${text}`
      const { durationMs, leastMs, precision } = change.withoutActive

      expectNear(sumMs(), durationMs, said)
      expectNear(leastMs, activeMs - killedMs, said)
      // A silence is dated from the last answer before it.
      const earlyMs = precision === 'most' ? durationMs - (activeMs - faultMs) : 0
      expect(earlyMs, said).toBeGreaterThan(-SLACK_MS)
      const startMs = precision === 'most' ? faultMs - earlyMs : killedMs
      const wasPaused = subject.namenodeId === undefined || change.to === 'nn2'
      const pauseBeganMs = untilMs - 2000 - pausedMs
      const heldMs = wasPaused ? resumedMs - Math.max(startMs, pauseBeganMs) : 0
      expectNear(sumMs('paused'), heldMs, `pause of ${said}`)
      expectNear(sumMs('activated'), activeMs - askedMs, `activation of ${said}`)
      const [fenceStart, fenceEnd] = ['fenceStarted', 'fenceEnded'].map(
        wanted => cluster.seen.findLast(({ kind }) => kind === wanted)?.ms ?? 0,
      )
      expectNear(sumMs('fenced', 'steppedDown'), fenceEnd - fenceStart, `fencing of ${said}`)
      if (isLate) expect(sumMs('ready'), said).toBeGreaterThan(5000 - SLACK_MS)
      expect(/the pause/i.test(text), said).toBe(wasPaused)
    })
  },
)

test('if a host is lost during a pause, the unseen time is not blamed on the detection alone', () =>
  withCluster({ seed: 1, isQuiet: true }, async (cluster, events) => {
    await cluster.pause(600_000)
    cluster.sim.host('nn1').crash()
    await cluster.sim.runFor(12_000)
    await cluster.asOperator(control => control.resume({ host: 'nn2', port: ZKFC_PORT }))
    expect((await cluster.finish(events)).text).toMatch(/^Detection and the pause took/)
  }))

test('the wait for missing edits is a phase of its own', () =>
  withCluster({ seed: 1, hasJvms: true }, async (cluster, events) => {
    const { sim, nameNodes, journalNodes } = cluster
    const copyAll = () =>
      JOURNAL_HOSTS.map(name => sim.host(name).disk).map(disk => ({
        disk,
        files: disk.paths().map(path => [path, disk.peek(path)]),
      }))
    const restore = copies => {
      for (const slot of journalNodes.values()) slot.process.kill()
      for (const { disk, files } of copies) {
        disk.wipe()
        for (const [path, bytes] of files) disk.put(path, bytes)
      }
      for (const slot of journalNodes.values()) slot.start()
    }
    const old = copyAll()
    await sim.runFor(2000)
    cluster.writer.process.pause()
    await sim.runFor(6000)
    const right = copyAll()
    const faultMs = sim.now
    for (const slot of nameNodes.values()) slot.process.kill()
    restore(old)
    await sim.runFor(1000)
    for (const slot of nameNodes.values()) slot.start()
    await sim.runFor(8000)
    restore(right)

    const { change, sumMs, askedMs, activeMs, text } = await cluster.finish(events)
    const lockedMs = cluster.seen.find(({ ms, after }) => ms > faultMs + 1000 && after?.lock).ms
    expect(change.from).toBe('nn1')
    expectNear(sumMs(), activeMs - faultMs, text)
    expectNear(sumMs('activated'), activeMs - askedMs, text)
    expectNear(sumMs('missingEdits'), askedMs - lockedMs, text)
    expect(text).toContain('the wait for missing edits')
  }))

test('the wait for the coordination service is a phase of its own', () =>
  withCluster({ seed: 1, isQuiet: true }, async (cluster, events) => {
    const { sim, server, nameNodes } = cluster
    server.process.kill()
    await sim.runFor(1000)
    const faultMs = sim.now
    nameNodes.get('nn1').process.kill()
    await sim.runFor(8000)
    server.start()

    const { sumMs, activeMs, text } = await cluster.finish(events)
    const lockedMs = cluster.seen.findLast(
      ({ before, after }) => after?.lock?.owner !== before?.lock?.owner,
    ).ms
    expectNear(sumMs(), activeMs - faultMs, text)
    expectNear(sumMs('seen', 'locked'), 0, text)
    expectNear(sumMs('coordination'), lockedMs - faultMs, text)
    expect(text).toContain('the wait for the coordination service')
  }))
