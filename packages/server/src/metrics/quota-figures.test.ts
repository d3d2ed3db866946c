import { encode, ErrorCode, OpCode } from '@baton/jute'
import * as jute from '@baton/jute'
import { expect, test } from 'vitest'
import { createRecord, withServing } from '../../test/support/serving-world.ts'

test('mntr reports quota limits, usage and refused writes by namespace', () =>
  withServing(
    async world => {
      world.lead(2 ** 32, request => world.commit(request))
      const client = await world.session()
      const make = async (path, text = '') => {
        const record = { ...createRecord(path), data: Buffer.from(text) }
        return (await client.call(OpCode.create, encode(jute.CreateRequest, record))).err
      }
      await make('/app', 'four')
      await make('/zookeeper/quota/app')
      await make('/zookeeper/quota/app/zookeeper_limits', 'count=-1,bytes=-1=;countHardLimit=2')
      await make('/zookeeper/quota/app/zookeeper_stats', 'count=0,bytes=0')
      expect(await make('/app/a')).toBe(0)
      expect(await make('/app/b')).toBe(ErrorCode.quotaExceeded)
      const mntr = await world.word('mntr')
      expect(mntr.match(/(?<=^zk_app_quota_).+$/gm)).toEqual([
        'exceeded_error_per_namespace\t1',
        'count_limit_per_namespace\t2',
        'count_usage_per_namespace\t2',
        'bytes_limit_per_namespace\t-1',
        'bytes_usage_per_namespace\t4',
      ])
    },
    { config: 'enforceQuota=true' },
  ))
