import { expect, test } from 'vitest'
import { readSrvr } from './four-letter-word.ts'

const line = full => `Zookeeper version: ${full}, built on 2026-02-11 20:18 UTC\nMode: leader\n`

test.each([
  [line('3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2'), 'java', '3.9.5'],
  [line('3.4.5-cdh5.16.2--1'), 'java', '3.4.5-cdh5.16.2'],
  [line('3.8.0-${mvngit.commit.id}'), 'java', '3.8.0'],
  [line('3.9.5-baton-0.3.0'), 'baton', '0.3.0'],
  ['This ZooKeeper instance is not currently serving requests\n', null, null],
])('the answer %j to srvr shows the software %s %s', (text, implementation, version) => {
  expect(readSrvr(text).software).toEqual({ implementation, version })
})
