import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import type { JournalNodeKind } from '../../../support/journal-node-process.ts'
import { lastTxidOf } from '../../../support/name-node-beans.ts'
import type { NameNodeProbe } from '../../../support/name-node-probe.ts'

/*
 * Real NameNodes with Baton's controllers write to quorums of Baton's and Java's JournalNodes,
 * while eight threads create, close and rename files. After each failure, all JournalNodes must
 * have identical segments, and the next active NameNode must have every acknowledged path.
 */
const IDS = ['nn1', 'nn2'] as const
const LOAD_MS = 60_000
/**
 * The pause of each thread. With a shorter one, the load would starve NameNodes that are starting.
 */
const LOAD_PAUSE_MS = 50
const FINALIZED = /^edits_\d+-(\d+)$/
/** How long two JournalNodes stay down. No edit may be acknowledged during that time. */
const DOWN_MS = 2_000

const QUORUMS: readonly (readonly JournalNodeKind[])[] = [
  ['baton', 'baton', 'baton'],
  ['baton', 'java', 'java'],
  ['baton', 'baton', 'java'],
]

describe.each(QUORUMS.map(kinds => ({ kinds, name: kinds.join(', ') })))(
  'NameNodes on JournalNodes $name',
  ({ kinds }) => {
    const teardown = new Teardown()
    let cluster: HadoopCluster
    let probe: NameNodeProbe
    let writer: EditWriter
    let seenCount = 0

    beforeAll(async () => {
      cluster = await HadoopCluster.start({
        teardown,
        journalNodes: kinds,
        hdfs: {
          'dfs.ha.log-roll.period': '5',
          'dfs.ha.tail-edits.period': '1',
          'dfs.journalnode.sync.interval': '1000',
        },
      })
      probe = cluster.probe
      await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
      const load = { threads: 8, edit: 'createAndRename', pauseMs: LOAD_PAUSE_MS } as const
      writer = new EditWriter(probe, IDS, 'journal', load)
      teardown.add(() => writer.stop())
      await edits(5)
    })

    afterAll(() => teardown.run())

    async function edits(count: number): Promise<void> {
      const before = writer.acknowledged.length
      const isDone = (): boolean => writer.acknowledged.length >= before + count
      await until(`${count} more acknowledged edits`, isDone)
    }

    function finalized(index: number): ReadonlyMap<string, string> {
      const current = join(cluster.journalDirectory(index), 'mycluster', 'current')
      // An empty disk has no `current` directory.
      const all = existsSync(current) ? readdirSync(current) : []
      const names = all.filter(name => FINALIZED.test(name))
      return new Map(names.map(name => [name, readFileSync(join(current, name)).toString('hex')]))
    }

    /** Checks that every segment finalized so far reaches all JournalNodes, with the same bytes. */
    async function expectAlike(): Promise<void> {
      const names = [...new Set([0, 1, 2].flatMap(index => [...finalized(index).keys()]))].sort()
      expect(names.length).toBeGreaterThan(0)
      const absent = (): string[] =>
        [0, 1, 2].flatMap(index => {
          const here = finalized(index)
          return names.filter(name => !here.has(name)).map(name => `${index}: ${name}`)
        })
      const areAll = (): void => expect(absent(), 'segments that are not on all').toEqual([])
      await vi.waitFor(areAll, { timeout: 90_000, interval: 100 })
      const [first = new Map<string, string>(), ...others] = [0, 1, 2].map(finalized)
      for (const other of others) {
        for (const name of names) {
          expect(other.get(name) === first.get(name), `${name} differs`).toBe(true)
        }
      }
    }

    /**
     * Waits until a majority has finalized another segment, and returns the last finalized txid.
     */
    async function rolled(): Promise<number> {
      const before = Math.max(...[0, 1, 2].map(index => finalized(index).size))
      await until(
        'a further finalized segment on a majority',
        () => [0, 1, 2].filter(index => finalized(index).size > before).length >= 2,
      )
      const names = [0, 1, 2].flatMap(index => [...finalized(index).keys()])
      return Math.max(...names.map(name => Number(FINALIZED.exec(name)?.[1])))
    }

    /**
     * Waits until acknowledgements stop. Edits that reached a majority before the failure may still
     * be acknowledged.
     */
    async function fallenSilent(): Promise<void> {
      const isSilent = async (): Promise<boolean> => {
        const before = writer.acknowledged.length
        await sleep(1_000)
        return writer.acknowledged.length === before
      }
      await until('no more acknowledged edits', isSilent)
    }

    /** Restarts the NameNodes that have exited, as a NameNode does when it loses its majority. */
    async function startEnded(): Promise<void> {
      for (const id of IDS) {
        if (cluster.nameNodes.get(id)?.exitCode !== undefined) await cluster.startNameNode(id)
      }
    }

    /**
     * Kills the active NameNode, checks that the other has every new acknowledged path, and
     * restarts the first.
     */
    async function failOver(): Promise<void> {
      const before = await cluster.active()
      await cluster.nameNodes.get(before)?.kill()
      const isOther = async (): Promise<boolean> => (await probe.active()).some(id => id !== before)
      await until('the other is active', isOther)
      const soFar = writer.acknowledged.length
      expect(await writer.missingOn(await cluster.active(), seenCount)).toEqual([])
      seenCount = soFar
      await cluster.startNameNode(before)
      await edits(20)
    }

    test('when the edit log is rolled, the standby applies the finalized segments, and all JournalNodes have identical copies of them', async () => {
      const lastTxid = await rolled()
      const standby = (await cluster.active()) === 'nn1' ? 'nn2' : 'nn1'
      const hasIt = async (): Promise<boolean> =>
        (await lastTxidOf(cluster.ports[standby].http)) >= lastTxid
      await until(`${standby} has txid ${lastTxid}`, hasIt)
      await edits(20)
      await expectAlike()
    })

    test('after a failover, the new active NameNode recovers the last segment', async () => {
      await failOver()
      await expectAlike()
    })

    test.each([0, 1, 2])(
      'no acknowledged edit is lost when JournalNode %i is killed with SIGKILL',
      async index => {
        await cluster.journalNodes.get(index)?.kill()
        await edits(20)
        await cluster.startJournalNode(index)
        await rolled()
        await expectAlike()
        await failOver()
      },
    )

    test('a Baton JournalNode that starts with an empty disk catches up with the other JournalNodes', async () => {
      await cluster.journalNodes.get(0)?.kill()
      rmSync(cluster.journalDirectory(0), { recursive: true, force: true })
      await edits(20)
      await cluster.startJournalNode(0)
      await rolled()
      await expectAlike()
      await failOver()
    })

    test('no edit is acknowledged while two JournalNodes are down, and writing resumes afterwards', async () => {
      await Promise.all([1, 2].map(index => cluster.journalNodes.get(index)?.kill()))
      await fallenSilent()
      const before = writer.acknowledged.length
      await sleep(DOWN_MS)
      expect(writer.acknowledged.slice(before)).toEqual([])
      await Promise.all([1, 2].map(index => cluster.startJournalNode(index)))
      const goesOn = async (): Promise<boolean> => {
        await startEnded()
        return writer.acknowledged.length >= before + 20
      }
      await until('writing goes on', goesOn)
      await startEnded()
      await rolled()
      await expectAlike()
      await failOver()
    })

    test('after the NameNodes are restarted, they have every path whose creation was acknowledged', async () => {
      const isLongEnough = (): boolean => writer.elapsedMs >= LOAD_MS
      await until('a minute of load', isLongEnough)
      await writer.stop()
      for (const id of IDS) await cluster.nameNodes.get(id)?.kill()
      for (const id of IDS) await cluster.startNameNode(id)
      const id = await cluster.active()
      expect(writer.acknowledged.length).toBeGreaterThan(1_000)
      expect(await writer.missingOn(id)).toEqual([])
    })
  },
)
