import { expect, test } from 'vitest'
import { readQuorumRule, readQuorumText } from './quorum-text.ts'

test.each([
  ['a majority quorum', 'server.1=zk1:2888:3888:participant\nserver.2=10.0.0.2:2888:3888:observer'],
  ['a server with a client address', 'server.1=zk1:2888:3888:participant;0.0.0.0:2181'],
  ['an IPv6 address', 'server.1=[0:0:0:0:0:0:0:1]:2888:3888:participant;[0:0:0:0:0:0:0:0]:2181'],
  ['several addresses of one server', 'server.1=a:1:2|b:3:4:participant;0.0.0.0:2181'],
  [
    'groups and weights',
    'server.1=a:1:2:participant\nserver.2=b:1:2:participant\ngroup.5=1:2\nweight.1=1\nweight.2=0',
  ],
])('the quorum configuration that Java prints for %s is parsed correctly', (_, lines) => {
  const text = `${lines}\nversion=100000000`
  expect(readQuorumText(text)?.text).toBe(text)
})

test('the TLS port that ZooKeeper 3.10 adds to a server line is kept', () => {
  const read = readQuorumText('server.1=a:1:2:participant;0.0.0.0:2181;0.0.0.0:2281\nversion=0')
  expect(read?.text).toBe('server.1=a:1:2:participant;0.0.0.0:2181;0.0.0.0:2281\nversion=0')
})

test.each([
  ['an empty text', ''],
  ['a membership with only observers', 'server.1=a:1:2:observer'],
  ['an incomplete server line', 'server.1=a:1'],
  ['a membership with the same server id twice', 'server.1=a:1:2\nserver.1=b:1:2'],
  [
    'a membership with groups and a voter outside them',
    'server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1',
  ],
])('%s is not accepted as a quorum configuration', (_, text) => {
  expect(readQuorumText(text)).toBeUndefined()
})

test.each([
  ['an observer', 'server.3=c:1:2:observer\n'],
  ['a removed server', ''],
])('%s in a group is left out of the rule only if it has no weight', (_, third) => {
  const lines = `server.1=a:1:2\nserver.2=b:1:2\n${third}weight.2=3\n`
  expect(readQuorumRule(`${lines}group.1=1:2:3\nweight.3=0`).text).toBe(
    readQuorumText(`${lines}group.1=1:2`).text,
  )
  expect(readQuorumRule(`${lines}group.1=1:2:3\nweight.3=1`)).toBeUndefined()
})
