import { Reader, Writer } from '@baton/jute'
import { expect, test } from 'vitest'
import { TxnMaker } from '../../../test/tree/txn-maker.ts'
import { DataTree } from './data-tree.ts'

test('quota usage is recounted after a snapshot is loaded, whatever zookeeper_stats says', () => {
  const maker = new TxnMaker()
  const quota = '/zookeeper/quota/a'
  maker.create('/a', Buffer.from('xyz'))
  maker.create('/a/b', Buffer.from('x'))
  maker.create(quota)
  const tree = new DataTree()
  for (const path of ['/a', '/a/b', quota]) copy(maker.tree, tree, path)
  // The snapshot contains stale statistics.
  maker.create(`${quota}/zookeeper_stats`, Buffer.from('count=99,bytes=99'))
  copy(maker.tree, tree, `${quota}/zookeeper_stats`)
  maker.create(`${quota}/zookeeper_limits`, Buffer.from('count=5,bytes=5'))
  copy(maker.tree, tree, `${quota}/zookeeper_limits`)
  const shown = tree.get(`${quota}/zookeeper_stats`)?.data ?? []
  expect(String(Buffer.from(shown))).toBe('count=2,bytes=4')
})

function copy(from: DataTree, to: DataTree, path: string): void {
  const writer = new Writer()
  from.get(path)?.writeRecord(writer)
  to.restore(new Reader(writer.finish()))
}
