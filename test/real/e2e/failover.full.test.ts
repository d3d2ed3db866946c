import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { run, until } from '../../support/child.ts'
import type { Child } from '../../support/child.ts'
import type { LockState } from '../../support/lock-watch.ts'
import { unitSetting } from '../../support/systemd-unit.ts'
import { Rig, otherThan } from './rig.ts'
import type { NameNodeId } from './rig.ts'

const UNIT = 'baton-zkfc.service'
const RESTART = unitSetting(UNIT, 'RestartKillSignal') as NodeJS.Signals
const STOP = unitSetting(UNIT, 'KillSignal') as NodeJS.Signals

/** All tests share one cluster, and each continues where the previous one ended. */
describe.concurrent('a cluster started with the files of deploy/', () => {
  let rig: Rig
  beforeAll(async () => {
    rig = await Rig.start('e2e-failover')
  })
  afterAll(() => rig.stop())

  const lockNow = async (): Promise<LockState> => {
    const lock = await rig.lock.read()
    if (lock === undefined) throw new Error('nobody holds the lock')
    return lock
  }

  /** Ends and restarts the controller of `id`, and checks that it still has the same lock. */
  async function restartKeepsRole(
    id: NameNodeId,
    end: (old: Child) => Promise<number>,
    extra: readonly string[] = [],
  ) {
    const before = await lockNow()
    // The controller stores its session just after it takes the lock, so it may not have done that
    // yet.
    await until('its session is stored', () => isStored(id, before.owner))
    const eventCount = rig.events(id).length
    const code = await end(rig.controller(id))
    rig.startController(id, extra)
    await rig.untilHeard(id, 'sessionReattach', eventCount)
    await rig.untilHeard(id, 'healthChanged', eventCount)
    await rig.untilActive(id)
    expect(await lockNow()).toEqual(before)
    const since = rig.events(id).slice(eventCount)
    expect(since.filter(e => /^(activation|standby|fencing)/.test(e.kind))).toEqual([])
    return { code, since }
  }

  function isStored(id: NameNodeId, sessionId: string): boolean {
    const directory = rig.stateDirectory(id)
    return readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter(name => name.endsWith('.session'))
      .some(name => readFileSync(join(directory, name), 'utf8').includes(sessionId))
  }

  test.sequential('systemctl restart of the controller keeps its NameNode active, and the log states the deadline for the restart', async () => {
    const { code, since } = await restartKeepsRole('nn1', async old => {
      old.signal(RESTART)
      return old.exited
    })
    expect(code).toBe(0)
    expect(since).toContainEqual(
      expect.objectContaining({
        kind: 'controllerStopping',
        mode: 'keep',
        returnByWallTime: expect.any(Number) as number,
      }),
    )
  })

  test.sequential('a NameNode stays active when its controller is killed and started again', async () => {
    await restartKeepsRole('nn1', killed)
  })

  async function killed(old: Child): Promise<number> {
    await old.kill()
    return old.exited
  }

  test.sequential('a second controller for the same NameNode refuses to start', async () => {
    const before = await rig.snapshot()
    const second = await run(rig.controllerCommand('nn1'), { env: { HADOOP_CONF_DIR: rig.conf } })
    expect(second.exitCode).toBe(1)
    expect(second.stderr).toContain('another controller is running with the state file')
    expect(second.stderr).toContain(rig.stateDirectory('nn1'))
    expect(await rig.snapshot()).toEqual(before)
  })

  test.sequential('killing and restarting the coordination server causes no failover', async () => {
    const before = await rig.snapshot()
    const eventCount = { nn1: rig.events('nn1').length, nn2: rig.events('nn2').length }
    await rig.server.kill()
    await rig.startServer()
    for (const id of ['nn1', 'nn2'] as const) await connectedSince(id, eventCount[id])
    expect(await rig.snapshot()).toEqual(before)
    const kinds = rig
      .events('nn1')
      .slice(eventCount.nn1)
      .map(event => event.kind)
    expect(kinds).not.toContain('lockLost')
    expect(kinds).not.toContain('electionLeft')
  })

  async function connectedSince(id: NameNodeId, from: number): Promise<void> {
    const connected = (): boolean =>
      rig
        .events(id)
        .slice(from)
        .some(event => event.kind === 'sessionChanged' && event.state === 'connected')
    const options = { watch: [rig.controller(id)] }
    await until(`the controller of ${id} is connected again`, connected, options)
  }

  test.sequential('the standby replaces a killed NameNode, with at most one fencing', async () => {
    const eventCount = rig.events('nn1').length
    await rig.nameNode('nn1').kill()
    await rig.untilActive('nn2')
    // The killed NameNode's own controller proves that the process is gone, unless the dying
    // process still accepted a connection.
    const proven = rig
      .events('nn1')
      .slice(eventCount)
      .some(event => event.kind === 'breadcrumbDeleted')
    expect(rig.fenced).toEqual(proven ? [] : ['nn1'])
  })

  test.sequential('the killed NameNode comes back as standby', async () => {
    const before = await lockNow()
    rig.startNameNode('nn1')
    expect(await rig.untilSettled()).toBe('nn2')
    expect(await lockNow()).toEqual(before)
    await until('its controller is in the election', () => inElection('nn1'))
  })

  function inElection(id: NameNodeId): boolean {
    const kinds = rig.events(id).map(event => event.kind)
    return kinds.lastIndexOf('lockHeldByOther') > kinds.lastIndexOf('electionLeft')
  }

  test.sequential("systemctl stop of the active NameNode's controller causes a failover without fencing", async () => {
    await handsOver('nn2', STOP)
  })

  /** Stops the controller of the active NameNode, and restarts it after the role has moved. */
  async function handsOver(id: NameNodeId, signal: NodeJS.Signals): Promise<void> {
    const { fenced } = rig
    const eventCount = rig.events(id).length
    const old = rig.controller(id)
    old.signal(signal)
    expect(await old.exited).toBe(0)
    await rig.untilActive(otherThan(id))
    await rig.untilState(id, 'standby')
    expect(rig.fenced).toEqual(fenced)
    const kinds = rig.events(id).map(event => event.kind)
    const steps = kinds
      .slice(eventCount)
      .filter(kind => /^(standbyEnded|breadcrumbDeleted)$/.test(kind))
    expect(steps).toEqual(['standbyEnded', 'breadcrumbDeleted'])
    rig.startController(id)
    await rig.untilHeard(id, 'lockHeldByOther', kinds.length)
  }

  test.sequential('a controller that has lost its state file waits until the lock of its old session expires, and its NameNode stays active', async () => {
    const { fenced } = rig
    const before = await lockNow()
    await rig.controller('nn1').kill()
    rmSync(rig.stateDirectory('nn1'), { recursive: true })
    const eventCount = rig.events('nn1').length
    rig.startController('nn1')
    await until('the old lock expired', () => oldLockGone(before.czxid))
    const again = (): ReturnType<typeof rig.lock.read> => rig.lock.read()
    const taken = await until('the lock is taken again', again)
    expect(taken.czxid).toBeGreaterThan(before.czxid)
    const active = await rig.untilSettled()
    expect(rig.fenced).toEqual(fenced)
    expect(
      rig
        .events('nn1')
        .slice(eventCount)
        .some(e => e.kind === 'sessionReattach'),
    ).toBe(false)
    await until('the standby watches', () => inElection(otherThan(active)))
  })

  /** Returns whether the old lock is gone. While it exists, nn1 must be active. */
  async function oldLockGone(czxid: number): Promise<boolean> {
    const state = await rig.probe.state('nn1')
    // The lock is read after the state, so if it still exists, it also existed when the state was
    // read.
    if ((await rig.lock.read())?.czxid !== czxid) return true
    expect(state).toBe('active')
    return false
  }

  test.sequential("with baton.zkfc.on-stop=hand-over, SIGTERM to the active NameNode's controller causes a failover", async () => {
    const active = await rig.untilSettled()
    await restartKeepsRole(active, killed, ['-D', 'baton.zkfc.on-stop=hand-over'])
    await handsOver(active, 'SIGTERM')
  })

  test.sequential("when the active NameNode and its controller are killed together, the standby's controller fences that NameNode exactly once", async () => {
    const { fenced } = rig
    const active = await rig.untilSettled()
    rig.controller(active).signal('SIGKILL')
    await rig.nameNode(active).kill()
    await rig.untilActive(otherThan(active))
    expect(rig.fenced).toEqual([...fenced, active])
  })
})
