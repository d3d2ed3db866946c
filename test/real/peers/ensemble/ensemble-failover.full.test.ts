import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import type { ControllerKind } from '../../../support/hadoop-cluster.ts'
import type { NameNodeProbe } from '../../../support/name-node-probe.ts'
import { startLedBy } from './stage.ts'

/*
 * Runs real NameNodes with Baton's or Hadoop's controllers on a mixed ensemble. A failure in the
 * ensemble must not cause a failover, and the failure of a NameNode must.
 */
const IDS = ['nn1', 'nn2'] as const
const LEADER = 3

const CASES: readonly { readonly controllers: ControllerKind; readonly word: string }[] = [
  { controllers: 'baton', word: 'jjb' },
  { controllers: 'java', word: 'bbj' },
]

describe.each(CASES)(
  '$controllers controllers on the mixed ensemble $word (j is a Java server, b is a Baton server)',
  ({ controllers, word }) => {
    const teardown = new Teardown()
    let ensemble: Ensemble
    let cluster: HadoopCluster
    let probe: NameNodeProbe
    let writer: EditWriter

    beforeAll(async () => {
      ensemble = await startLedBy(word, LEADER, teardown)
      const { connectString } = ensemble
      cluster = await HadoopCluster.start({ teardown, connectString })
      probe = cluster.probe
      await cluster.startControllers({ nn1: controllers, nn2: controllers })
      writer = new EditWriter(probe, IDS, `edits-${controllers}`)
      teardown.add(() => writer.stop())
      await edits(3)
    })

    afterAll(() => teardown.run())

    async function edits(count: number): Promise<void> {
      const before = writer.acknowledged.length
      const enough = (): boolean => writer.acknowledged.length >= before + count
      await until(`${count} more acknowledged edits`, enough)
    }

    test('no failover happens while the servers of the ensemble are killed one at a time', async () => {
      const active = await cluster.active()
      const first = (await ensemble.leader()).sid
      for (const sid of [first, ...ensemble.others(first).map(server => server.sid)]) {
        const server = ensemble.server(sid)
        await server.kill()
        // The server stays down long enough for the controllers to notice, but for much less than
        // their session timeout.
        await sleep(2_000)
        expect(await probe.active(), `server ${sid} is down`).toEqual([active])
        server.start()
        await ensemble.serving()
        await edits(3)
      }
      expect(await probe.active()).toEqual([active])
    })

    test('the standby replaces a killed NameNode, whichever server leads the ensemble', async () => {
      for (let round = 0; round < 2; round++) {
        const old = await cluster.active()
        const other = otherThan(old)
        await cluster.nameNodes.get(old)?.kill()
        await cluster.untilActive(other)
        await edits(5)
        await cluster.startNameNode(old)
        await cluster.untilStandby(old)
        const leader = await ensemble.leader()
        await leader.kill()
        await ensemble.leader()
        leader.start()
        await ensemble.serving()
      }
    })

    test('no acknowledged edit is lost when ensemble servers and the active NameNode are killed', async () => {
      await writer.stop()
      const active = await cluster.active()
      expect(writer.acknowledged.length).toBeGreaterThan(20)
      expect(await writer.missingOn(active)).toEqual([])
    })
  },
)
