import { encode, ErrorCode, MultiRequest, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import * as jute from '@baton/jute'
import { expect, test } from 'vitest'
import { create, PipelineWorld, remove, setData } from '../../../test/support/pipeline-world.ts'
import type { FakeCnxn } from '../../../test/support/pipeline-world.ts'

function withQuotas(quotas: Readonly<Record<string, string>>, enforceQuota = true) {
  const world = new PipelineWorld({ enforceQuota })
  const cnxn = world.cnxn()
  for (const [path, limits] of Object.entries(quotas)) {
    let at = ''
    for (const name of path.slice(1).split('/')) {
      at += `/${name}`
      world.create(cnxn, at)
      world.create(cnxn, `/zookeeper/quota${at}`)
    }
    put(world, cnxn, `/zookeeper/quota${path}/zookeeper_limits`, limits)
    put(world, cnxn, `/zookeeper/quota${path}/zookeeper_stats`, 'count=0,bytes=0')
  }
  const stats = (path: string) => {
    const request = { path: `/zookeeper/quota${path}/zookeeper_stats`, watch: false }
    const { body } = world.call(cnxn, OpCode.getData, encode(jute.PathAndWatchRequest, request))
    const { data, stat } = jute.decode(jute.GetDataResponse, body)
    expect(stat.dataLength).toBe(data?.length)
    expect([stat.version, stat.mzxid]).toEqual([0, stat.czxid])
    return String(data)
  }
  return { world, cnxn, stats }
}

function put(world: PipelineWorld, cnxn: FakeCnxn, path: string, data: string): void {
  const request = { path, data: Buffer.from(data), acl: OPEN_ACL_UNSAFE, flags: 0 }
  expect(world.call(cnxn, OpCode.create, encode(jute.CreateRequest, request)).err).toBe(0)
}

test('zookeeper_stats counts a znode toward every quota above it', () => {
  const { world, cnxn, stats } = withQuotas({
    '/a': 'count=9,bytes=-1',
    '/a/b': 'count=9,bytes=-1',
  })
  expect([stats('/a'), stats('/a/b')]).toEqual(['count=2,bytes=2', 'count=1,bytes=1'])
  world.create(cnxn, '/a/b/e', 1)
  world.create(cnxn, '/a/c')
  world.create(cnxn, '/ab')
  world.call(cnxn, OpCode.setData, setData('/a/b', 'long'))
  expect([stats('/a'), stats('/a/b')]).toEqual(['count=4,bytes=7', 'count=2,bytes=5'])
  world.call(cnxn, OpCode.delete, remove('/a/c'))
  world.request(cnxn, 9, OpCode.closeSession)
  world.sync()
  const nodes = [...world.tree.nodes()].filter(({ path }) => path.endsWith('zookeeper_stats'))
  expect(nodes.map(({ data }) => String(Buffer.from(data ?? [])))).toEqual([
    'count=2,bytes=5',
    'count=1,bytes=4',
  ])
})

test('pipelined writes cannot exceed a hard quota', () => {
  const hard = 'count=-1,bytes=-1=;byteHardLimit=6;countHardLimit=3'
  const { world, cnxn, stats } = withQuotas({ '/a': hard })
  for (const [xid, name] of ['b', 'c', 'd'].entries()) {
    world.request(cnxn, xid, OpCode.create, create(`/a/${name}`))
  }
  world.request(cnxn, 3, OpCode.setData, setData('/a', 'four'))
  world.request(cnxn, 4, OpCode.setData, setData('/a', 'fives'))
  world.request(cnxn, 5, OpCode.delete, remove('/a/b'))
  world.request(cnxn, 6, OpCode.create, create('/a/e'))
  world.sync()
  expect(cnxn.words()).toEqual(['0:0', '1:0', '2:-125', '3:0', '4:-125', '5:0', '6:0'])
  expect(stats('/a')).toBe('count=3,bytes=6')
})

test('a multi that exceeds a quota changes nothing and uses none of the quota', () => {
  const { world, cnxn, stats } = withQuotas({ '/a': 'count=-1,bytes=-1=;countHardLimit=2' })
  const parts = ['/a/b', '/a/c'].map(path => ({
    type: OpCode.create,
    body: { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 },
  }))
  const { body } = world.call(cnxn, OpCode.multi, encode(MultiRequest, parts))
  const codes = jute
    .decode(jute.MultiResponse, body)
    .map(part => (part.body as jute.ErrorResponse).err)
  expect(codes).toEqual([ErrorCode.ok, ErrorCode.quotaExceeded])
  expect(world.create(cnxn, '/a/b')).toBe('/a/b')
  expect(stats('/a')).toBe('count=2,bytes=2')
})

test('a write above a soft quota, or above a hard quota that is not enforced, succeeds and is reported', () => {
  const soft = withQuotas({ '/a': 'count=1,bytes=-1' })
  expect(soft.world.create(soft.cnxn, '/a/b')).toBe('/a/b')
  const told = { path: '/a', unit: 'znodes', wanted: 2, max: 1, isRefused: false }
  expect(soft.world.exceeded).toEqual([told])
  const hard = withQuotas({ '/a': 'count=-1,bytes=-1=;countHardLimit=1' }, false)
  expect(hard.world.create(hard.cnxn, '/a/b')).toBe('/a/b')
  expect(hard.world.exceeded).toEqual([told])
})

test('data above a hard quota may shrink only to within that quota, and a changed quota applies at once', () => {
  const { world, cnxn } = withQuotas({ '/a': 'count=-1,bytes=-1' })
  const set = (path: string, data: string) =>
    world.call(cnxn, OpCode.setData, setData(path, data)).err
  expect(set('/a', 'longer')).toBe(0)
  expect(set('/zookeeper/quota/a/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=2')).toBe(0)
  expect([set('/a', 'less'), set('/a', 'ok')]).toEqual([ErrorCode.quotaExceeded, 0])
  world.call(cnxn, OpCode.delete, remove('/zookeeper/quota/a/zookeeper_limits'))
  expect(set('/a', 'longest')).toBe(0)
})
