import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { eventsIn } from '../../../support/controller-events.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import type { ControllerKind, NameNodeId } from '../../../support/hadoop-cluster.ts'
import { LockWatch } from '../../../support/lock-watch.ts'
import type { LockState } from '../../../support/lock-watch.ts'
import type { NameNodeProbe } from '../../../support/name-node-probe.ts'
import { transitionsOf } from '../../../support/name-node-transitions.ts'
import type { Transitions } from '../../../support/name-node-transitions.ts'
import { ZnodeTree } from '../../../support/znode-tree.ts'
import type { CoordinationKind } from '../../../support/zookeeper.ts'

const IDS = ['nn1', 'nn2'] as const
const TOOLS: readonly ControllerKind[] = ['java', 'baton']
const PARENT = '/hadoop-ha/mycluster'
const LOCK = `${PARENT}/ActiveStandbyElectorLock`
const CRUMB = `${PARENT}/ActiveBreadCrumb`
const KEPT_MS = 30_000

describe.each<CoordinationKind>(['baton', 'apache'])(
  'real NameNodes, two Baton controllers, %s coordination',
  kind => {
    const teardown = new Teardown()
    let cluster: HadoopCluster
    let probe: NameNodeProbe
    let writer: EditWriter
    let lock: LockWatch
    let tree: ZnodeTree

    beforeAll(async () => {
      cluster = await HadoopCluster.start({
        teardown,
        coordination: kind,
        core: {
          'ha.health-monitor.rpc-timeout.ms': '5000',
          'ha.failover-controller.graceful-fence.rpc-timeout.ms': '1000',
        },
      })
      probe = cluster.probe
      await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
      lock = new LockWatch(cluster.connectString, cluster.nameservice)
      teardown.add(() => lock.close())
      tree = new ZnodeTree(cluster.connectString)
      teardown.add(() => tree.close())
      writer = new EditWriter(probe, IDS, `edits-${kind}`)
      teardown.add(() => writer.stop())
      await edits(3)
    })

    afterAll(() => teardown.run())

    async function edits(count: number): Promise<void> {
      const before = writer.acknowledged.length
      await until(
        `${count} more acknowledged edits`,
        () => writer.acknowledged.length >= before + count,
      )
    }

    async function restartNameNode(id: NameNodeId): Promise<void> {
      await cluster.nameNodes.get(id)?.kill()
      await cluster.startNameNode(id)
      await cluster.untilStandby(id)
    }

    const transitions = async (id: NameNodeId): Promise<Transitions> => {
      const nameNode = cluster.nameNodes.get(id)
      if (nameNode === undefined) throw new Error(`no NameNode ${id}`)
      // These calls make the RPC counts change even if no controller is asking the NameNode.
      const use = setInterval(() => void probe.state(id), 1_000)
      return transitionsOf(nameNode, cluster.ports[id]).finally(() => clearInterval(use))
    }

    /** Checks that `active` is active and that the other NameNode is standby. */
    async function look(active: NameNodeId): Promise<void> {
      const states = IDS.map(id => (id === active ? 'active' : 'standby'))
      expect(await Promise.all(IDS.map(id => probe.state(id, 10_000)))).toEqual(states)
    }

    /**
     * Applies `restart` to the controller of the active NameNode. Then checks for 30 s that the
     * lock and both states stay the same, that no edit is refused, and that no NameNode got a
     * transition call.
     */
    async function nothingMoves(restart: (active: NameNodeId) => Promise<void>): Promise<void> {
      const active = await cluster.active()
      const before = await lock.read()
      const called = await Promise.all(IDS.map(transitions))
      expect(called[IDS.indexOf(active)]?.calls['TransitionToActive']).toBeGreaterThan(0)
      const { refusedCount } = writer
      await restart(active)
      const endsAt = performance.now() + KEPT_MS
      let lookCount = 0
      for (; performance.now() < endsAt; lookCount++) {
        await look(active)
        expect(await lock.read()).toEqual(before)
        await sleep(50)
      }
      await edits(1)
      expect(writer.refusedCount, 'edits that were not taken').toBe(refusedCount)
      expect(await Promise.all(IDS.map(transitions))).toEqual(called)
      process.stdout.write(`${kind}: ${lookCount} looks, ${JSON.stringify(called)}\n`)
    }

    test('the standby takes over when the active NameNode is killed', async () => {
      const old = await cluster.active()
      cluster.nameNodes.get(old)?.signal('SIGKILL')
      await cluster.untilActive(otherThan(old))
      await edits(5)
      await restartNameNode(old)
    })

    test('the standby takes over when the active NameNode hangs', async () => {
      const old = await cluster.active()
      cluster.nameNodes.get(old)?.signal('SIGSTOP')
      await cluster.untilActive(otherThan(old))
      await edits(5)
      cluster.nameNodes.get(old)?.signal('SIGCONT')
      await edits(5)
      await until(`${old} no longer active`, async () => (await probe.state(old)) !== 'active')
      await restartNameNode(old)
    })

    test('a NameNode stays active when its controller is killed and started again', async () => {
      await nothingMoves(async active => {
        await cluster.controllers.get(active)?.kill()
        cluster.startController('baton', active)
      })
    })

    test('a NameNode stays active when its controller is stopped with SIGTERM and started again', async () => {
      await nothingMoves(async active => {
        expect(await cluster.controllers.get(active)?.stop()).toBe(0)
        cluster.startController('baton', active)
      })
    })

    test('a controller that lost its state file waits until the lock of its old session expires, and then takes the lock again', async () => {
      const active = await cluster.active()
      const before = await lock.read()
      const called = await Promise.all(IDS.map(transitions))
      const { refusedCount } = writer
      // The other controller is killed, because it might win the lock when the old session expires.
      await cluster.controllers.get(otherThan(active))?.kill()
      await cluster.controllers.get(active)?.kill()
      cluster.clearControllerState(active)
      const controller = cluster.startController('baton', active)
      let heldAt = 0
      const taken = await until(
        `the controller of ${active} has the lock and finds its NameNode active`,
        async () => {
          await look(active)
          const askedAt = Date.now()
          if ((await lock.read())?.czxid === before?.czxid) heldAt = askedAt
          if (!controller.log.includes('is active already: it is not told again')) return undefined
          return eventsIn(controller.log).find(({ kind }) => kind === 'lockAcquired')
        },
        { everyMs: 50, watch: [controller] },
      )
      expect((await lock.read())?.data).toBe(before?.data)
      expect(taken.at, 'not before the old lock ended').toBeGreaterThanOrEqual(heldAt)
      await edits(1)
      expect(writer.refusedCount, 'edits that were not taken').toBe(refusedCount)
      expect(await Promise.all(IDS.map(transitions)), 'no transition call').toEqual(called)
      cluster.startController('baton', otherThan(active))
    })

    test("the standby takes over when the active NameNode's controller is killed and stays down", async () => {
      const old = await cluster.active()
      await cluster.controllers.get(old)?.kill()
      await cluster.untilActive(otherThan(old))
      await edits(5)
      expect(await probe.state(old)).toBe('standby')
      cluster.startController('baton', old)
    })

    test('a graceful failover makes the standby active, and a second graceful failover makes the first NameNode active again', async () => {
      for (let round = 0; round < 2; round++) {
        await cluster.failOver('baton', otherThan(await cluster.active()))
        await edits(5)
      }
    })

    const format = (tool: ControllerKind, ...args: string[]): Promise<Ended> => {
      const all = ['-formatZK', ...args]
      if (tool === 'java') return cluster.java('zkfc', 'nn1', all, false)
      return cluster.baton('zkfc', ['-D', 'dfs.ha.namenode.id=nn1', ...all])
    }

    /**
     * Lists the paths without Baton's lease znodes, whose number depends on which NameNodes have
     * been active.
     */
    const hadoopsOf = (znodes: object): string[] =>
      Object.keys(znodes).filter(path => !/\/Baton(Lease|StepDown)-nn[12]$/.test(path))

    test('formatZK is refused while the election znode exists', async () => {
      await cluster.active()
      const before = await tree.below('/hadoop-ha')
      expect(hadoopsOf(before)).toEqual(['/hadoop-ha', PARENT, CRUMB, LOCK])
      for (const tool of TOOLS) {
        const refused = await format(tool, '-nonInteractive')
        expect([tool, refused.exitCode]).toEqual([tool, 2])
      }
      // Only Baton is tried without an answer, because Java's tool would wait for ever.
      const unanswered = await format('baton')
      expect(unanswered.exitCode).toBe(2)
      expect(unanswered.stderr).toContain(`Proceed formatting ${PARENT}? (Y or N)`)
      expect(await tree.below('/hadoop-ha')).toEqual(before)
    })

    /**
     * Returns whether a new lock has replaced `before`. If the parent znode was missing for a
     * moment, the controller exits with 1, like Hadoop's. This function then restarts it, as
     * systemd would.
     */
    async function isTakenAgain(id: NameNodeId, before?: LockState): Promise<boolean> {
      const controller = cluster.controllers.get(id)
      if (controller !== undefined && controller.exitCode !== undefined) {
        expect(controller.exitCode, controller.log).toBe(1)
        expect(controller.log).toContain('ZK Failover Controller failed')
        cluster.startController('baton', id)
      }
      const now = await lock.read()
      return now !== undefined && now.czxid !== before?.czxid
    }

    test.each(TOOLS)(
      'a running controller takes the lock again after the %s version of zkfc runs -formatZK -force',
      async tool => {
        const active = await cluster.active()
        await cluster.controllers.get(otherThan(active))?.kill()
        const before = await lock.read()
        const crumb = await lock.breadcrumb()
        const { exitCode, stderr } = await format(tool, '-force')
        // The format fails if the controller retakes its lock in between. Java's tool does the same.
        if (exitCode !== 0) expect(stderr).toContain('Unable to clear zk parent znode')
        expect(exitCode, stderr).toBeLessThan(2)
        if (tool === 'baton') expect(stderr).toContain(`controller of ${active}`)
        // Java's tool deletes one znode after the other. It may delete the breadcrumb that the
        // controller has just written again, and only then fail. `baton status` must report that.
        const isBack = async (): Promise<boolean> => (await lock.breadcrumb()) === crumb
        // The controller may also exit after it has retaken the lock once.
        await until(
          `lock and breadcrumb are back, after exit code ${exitCode} of the tool`,
          async () => (await isTakenAgain(active, before)) && isBack(),
        )
        expect((await lock.read())?.data).toBe(before?.data)
        await cluster.untilActive(active)
        await edits(5)
        cluster.startController('baton', otherThan(active))
      },
    )

    test("Baton's formatZK -force creates the same znodes as Java's, and does not delete the znodes of other nameservices", async () => {
      const active = await cluster.active()
      for (const id of IDS) await cluster.controllers.get(id)?.kill()
      const foreign = '/hadoop-ha/theirs'
      await tree.client.create(foreign, new Uint8Array(0))
      await tree.client.create(`${foreign}/ActiveBreadCrumb`, Uint8Array.of(1))
      const theirs = await tree.below(foreign)
      const left: unknown[] = []
      // The lock remains until its session expires.
      expect(hadoopsOf(await tree.below(PARENT))).toEqual([PARENT, CRUMB, LOCK])
      for (const tool of TOOLS) {
        await tree.client.create(`${PARENT}/x`, Uint8Array.of(1))
        await tree.client.create(`${PARENT}/x/deep`, Uint8Array.of(2))
        expect(Object.keys(await tree.below(PARENT)).length).toBeGreaterThan(2)
        const { exitCode, stderr } = await format(tool, '-force', '-nonInteractive')
        expect(exitCode, stderr).toBe(0)
        expect(stderr).toContain(`Successfully created ${PARENT} in ZK.`)
        left.push(await tree.below(PARENT))
        expect(await tree.below(foreign)).toEqual(theirs)
      }
      const acl = ['world:anyone:31']
      const empty = { data: '', acl, isEphemeral: false, versions: [0, 0, 0] }
      expect(left).toEqual([{ [PARENT]: empty }, { [PARENT]: empty }])
      expect(await probe.active()).toEqual([active])
      // There is no breadcrumb now, so the active NameNode's controller must start first, as after
      // any format.
      cluster.startController('baton', active)
      await until('it holds the lock', () => lock.read())
      cluster.startController('baton', otherThan(active))
      await cluster.untilActive(active)
      await edits(5)
    })

    test('no acknowledged edit is lost during all the failovers and controller restarts', async () => {
      await writer.stop()
      const active = await cluster.active()
      expect(writer.acknowledged.length).toBeGreaterThan(50)
      expect(await writer.missingOn(active)).toEqual([])
    })
  },
)
