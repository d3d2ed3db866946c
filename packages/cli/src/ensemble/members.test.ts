import { readQuorumText } from '@baton/server'
import { expect, test } from 'vitest'
import { describeQuorum } from './members.ts'

test.each([
  [3, 3, 'any one of them'],
  [5, 5, 'any two of them'],
  [5, 4, 'any one of them'],
  [5, 3, 'If another one fails, nothing can be written'],
])('baton ensemble says how many failures %i servers survive if %i are up', (size, up, text) => {
  const ids = Array.from({ length: size }, (_, at) => at + 1)
  const list = readQuorumText(ids.map(id => `server.${id}=zk${id}:2888:3888`).join('\n'))
  expect(describeQuorum(list, new Set(ids.slice(0, up)))).toContain(text)
})
