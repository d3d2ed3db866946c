/**
 * Baton and Apache ZooKeeper read each other's compressed snapshots, also after the compression
 * setting has changed.
 */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { FileTxnSnapLog } from '../../../../packages/server/src/storage/file-txn-snap-log.ts'
import { Teardown } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { create, getData } from './differential/operations.ts'
import { Side } from './differential/side.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

function apache(directory: string, method: string): Promise<EnsembleServer> {
  const extra = ['snapCount=20', 'preAllocSize=64', `snapshot.compression.method=${method}`]
  return startCoordination('apache', { directory, teardown, extra })
}

test.each(['gz', 'snappy'] as const)(
  'Baton and ZooKeeper each read a snapshot that the other has compressed with %s',
  async method => {
    const { path, remove } = temporaryDirectory('snapshot-compression')
    teardown.add(remove)
    const dataDir = join(path, 'data')
    const files = join(dataDir, 'version-2')
    const server = await apache(path, method)
    const side = new Side(server.client.port)
    const link = await side.connect('a', { timeoutMs: 40_000 })
    const data = Buffer.alloc(100_000, 'some text, ')
    for (let i = 0; i < 40; i++) await link.do(create(`/n${i}`, { data }))
    await server.kill()
    link.destroy()
    side.end()

    const options = { dataDir, dataLogDir: dataDir, snapshotCompression: method }
    const { store, tree, sessions, snapshotPath } = await FileTxnSnapLog.open(
      createNodeRuntime(),
      options,
    )
    expect(snapshotPath).toMatch(new RegExp(`snapshot\\.[0-9a-f]+\\.${method}$`))
    expect(Buffer.from(tree.get('/n39')?.data ?? []).equals(data)).toBe(true)
    const ours = (await store.takeSnapshot(tree, sessions)).path
    await store.close()
    expect(ours).toMatch(new RegExp(`\\.${method}$`))

    // Only Baton's snapshot is left for ZooKeeper, which now has compression turned off.
    for (const name of readdirSync(files)) {
      const isOther = /^(snapshot|log)\./.test(name) && join(files, name) !== ours
      if (isOther) rmSync(join(files, name))
    }
    const again = new Side((await apache(path, '')).client.port)
    const reader = await again.connect('b', { timeoutMs: 40_000 })
    const found = await reader.do(getData('/n39'))
    expect([found?.err, found?.body.includes(data)]).toEqual([0, true])
    reader.destroy()
    again.end()
  },
)
