import { expect, test } from 'vitest'
import { ZooKeeper } from './index.ts'

test('a list of servers is refused with an example of the right form', () => {
  expect(() => new ZooKeeper(['zk1:2181'])).toThrow("pass one text with commas, such as 'zk1:2181,")
})
