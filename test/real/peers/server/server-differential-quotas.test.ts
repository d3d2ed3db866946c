/** Compares with Apache ZooKeeper what quotas count and which writes they refuse. */
import { afterAll, beforeAll, test } from 'vitest'
import {
  create,
  createContainer,
  del,
  deleteContainer,
  getChildren2,
  getData,
  multi,
  setData,
} from './differential/operations.ts'
import { compare, startPair, type Pair } from './differential/pair.ts'

let pair: Pair

beforeAll(async () => {
  pair = await startPair('quotas', ['enforceQuota=true'])
})

afterAll(() => pair.stop())

const QUOTA = '/zookeeper/quota/q'
const LIMITS = `${QUOTA}/zookeeper_limits`
const STATS = getData(`${QUOTA}/zookeeper_stats`)
const text = (data: string) => ({ data: Buffer.from(data) })

test('the quota znode zookeeper_stats has the same counts as in ZooKeeper, and a hard quota refuses the same writes', async () => {
  await compare(pair, async side => {
    const a = await side.connect('a')
    await a.do(create('/q'), create('/q/a', text('five5')), create(QUOTA, { data: null }))
    await a.do(create(LIMITS, text('count=-1,bytes=-1=;byteHardLimit=12;countHardLimit=4')))
    await a.do(create(`${QUOTA}/zookeeper_stats`, text('count=0,bytes=0')), STATS)
    await a.do(create('/q/b', { data: null }), create('/q/b/e', { flags: 1 }), STATS)
    await a.do(create('/q/c'), createContainer('/q/c', { flags: 4 }), STATS)
    await a.do(
      setData('/q/a', 'sixsix'),
      setData('/q/a', 'much too long'),
      setData('/q', ''),
      STATS,
    )
    await a.do(setData('/q/a', 'much too long', 9), del('/q/b/e'), STATS, create('/q/c'), STATS)
    await a.do(multi(del('/q/c'), setData('/q', 'xx')), STATS, multi(create('/q/d'), del('/no')))
    await a.do(STATS, setData(LIMITS, 'count=2,bytes=-1'), create('/q/f'), create('/q/g'), STATS)
    await a.do(getChildren2(QUOTA), del(LIMITS), create('/q/h'), STATS)
  })
})

test('malformed quotas are refused as by ZooKeeper', async () => {
  await compare(pair, async side => {
    const a = await side.connect('a')
    const limits = '/zookeeper/quota/m/zookeeper_limits'
    await a.do(create('/m'), create('/zookeeper/quota/m'), create(limits, { data: null }))
    await a.do(
      create('/zookeeper/quota/zookeeper_stats', text('count=0')),
      create(limits, text('')),
    )
    const values = ['x', 'count=', 'count=1x', '=1', ',count=1', 'count=+1;', 'count==x', ';']
    for (const value of [...values, `count=${2n ** 63n}`, `count=${-(2n ** 63n)}`])
      await a.do(setData(limits, value))
  })
})

test('a client that sends deleteContainer is disconnected, as by ZooKeeper', async () => {
  await compare(pair, async side => {
    const [a, b] = [await side.connect('a'), await side.connect('b')]
    await a.do(create('/box'), deleteContainer('/box'))
    await b.do(getData('/box'))
  })
})
