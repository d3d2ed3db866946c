import { expect, test } from 'vitest'
import { jmxText } from './jmx-text.ts'

test('the JSON text of /jmx is formatted exactly as Hadoop formats it', () => {
  const beans = [
    { name: 'a', ClusterIds: ['c1', 'c2'], StorageInfos: [], OutOfUse: 0, RpcQueueTimeAvgTime: 0 },
    {
      name: 'b "c"',
      MemMaxM: 1.5,
      Threads: { Count: 1 },
      Nothing: {},
      Rows: [{ at: 1 }, { at: 2 }],
    },
  ]
  expect(jmxText({ beans })).toBe(`{
  "beans" : [ {
    "name" : "a",
    "ClusterIds" : [ "c1", "c2" ],
    "StorageInfos" : [ ],
    "OutOfUse" : 0,
    "RpcQueueTimeAvgTime" : 0.0
  }, {
    "name" : "b \\"c\\"",
    "MemMaxM" : 1.5,
    "Threads" : {
      "Count" : 1
    },
    "Nothing" : { },
    "Rows" : [ {
      "at" : 1
    }, {
      "at" : 2
    } ]
  } ]
}`)
  expect(jmxText({ beans: [] })).toBe('{\n  "beans" : [ ]\n}')
})
