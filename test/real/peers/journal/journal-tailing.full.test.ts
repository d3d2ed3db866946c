import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import type { NameNodeId } from '../../../support/hadoop-cluster.ts'
import { lastTxidOf, nameNodeBean } from '../../../support/name-node-beans.ts'
import type { NameNodeProbe } from '../../../support/name-node-probe.ts'

/*
 * A real NameNode, as a standby and as an observer, tails the in-progress segment
 * (`dfs.ha.tail-edits.in-progress`) from three of Baton's JournalNodes. The log is never rolled.
 */

const teardown = new Teardown()
let cluster: HadoopCluster
let probe: NameNodeProbe

beforeAll(async () => {
  cluster = await HadoopCluster.start({
    teardown,
    journalNodes: ['baton', 'baton', 'baton'],
    hdfs: {
      'dfs.ha.tail-edits.in-progress': 'true',
      'dfs.ha.tail-edits.period': '200ms',
      'dfs.ha.log-roll.period': '-1',
    },
  })
  probe = cluster.probe
  await change('-transitionToActive', 'nn1', ['--forceactive'])
})

afterAll(() => teardown.run())

async function change(word: string, id: NameNodeId, more: readonly string[] = []): Promise<void> {
  const args = [word, ...more, '--forcemanual', id]
  const { exitCode, stderr, stdout } = await cluster.java('haadmin', id, args, false, 'Y\n')
  expect(exitCode, stdout + stderr).toBe(0)
}

const lastTxid = (id: NameNodeId): Promise<number> => lastTxidOf(cluster.ports[id].http)

/** Returns the current number of files. The bean FSNamesystem could be ten seconds out of date. */
async function fileCount(id: NameNodeId): Promise<unknown> {
  return (await nameNodeBean(cluster.ports[id].http, 'FSNamesystemState'))['FilesTotal']
}

async function write(id: NameNodeId, prefix: string): Promise<readonly string[]> {
  const names = Array.from({ length: 30 }, (_, at) => `/${prefix}-${at}`)
  for (const name of names) expect(await probe.makeDirectory(id, name), name).toBe(true)
  return names
}

function segments(): readonly (readonly string[])[] {
  return [0, 1, 2].map(index => {
    const current = join(cluster.journalDirectory(index), 'mycluster', 'current')
    return readdirSync(current).filter(name => name.startsWith('edits_'))
  })
}

/** Writes on nn1, waits until nn2 has applied it, and checks that no segment was rolled. */
async function expectTailed(prefix: string): Promise<void> {
  const before = segments()
  await write('nn1', prefix)
  const written = await lastTxid('nn1')
  await until('nn2 has every edit', async () => (await lastTxid('nn2')) >= written)
  expect(segments()).toEqual(before)
  expect(await fileCount('nn2')).toBe(await fileCount('nn1'))
}

test('a standby tails the edits of the active NameNode before the edit log is rolled', async () => {
  await expectTailed('standby')
})

test('a majority of the JournalNodes serve the tailed edits from memory', async () => {
  const served = await Promise.all(
    [0, 1, 2].map(async index => {
      const port = cluster.journalHttpPort(index)
      const name = 'Hadoop:service=JournalNode,name=Journal-mycluster'
      const answer = await fetch(`http://127.0.0.1:${port}/jmx?qry=${encodeURIComponent(name)}`)
      const { beans } = (await answer.json()) as { beans: Record<string, unknown>[] }
      return Number(beans[0]?.['TxnsServedViaRpc'])
    }),
  )
  expect(served.filter(count => count >= 30).length, served.join(' ')).toBeGreaterThanOrEqual(2)
})

test('an observer NameNode tails the edits before the edit log is rolled', async () => {
  await change('-transitionToObserver', 'nn2')
  await expectTailed('observer')
  await change('-transitionToStandby', 'nn2')
})

test('a NameNode keeps tailing the edit log while one JournalNode is down', async () => {
  await cluster.journalNodes.get(1)?.kill()
  await write('nn1', 'two-of-three')
  const written = await lastTxid('nn1')
  await until('nn2 has every edit', async () => (await lastTxid('nn2')) >= written)
  await cluster.startJournalNode(1)
})

test('after a failover, the new active NameNode has every path whose creation was acknowledged, and accepts new writes', async () => {
  const names = await write('nn1', 'last')
  await cluster.nameNodes.get('nn1')?.kill()
  await change('-transitionToActive', 'nn2', ['--forceactive'])
  for (const name of names) expect(await probe.exists('nn2', name), name).toBe(true)
  for (const prefix of ['standby', 'observer', 'two-of-three']) {
    expect(await probe.exists('nn2', `/${prefix}-29`), prefix).toBe(true)
  }
  await write('nn2', 'afterwards')
})
