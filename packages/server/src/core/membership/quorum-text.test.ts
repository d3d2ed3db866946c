import { expect, test } from 'vitest'
import { readQuorumText } from './quorum-text.ts'

test.each([
  ['a majority', 'server.1=zk1:2888:3888:participant\nserver.2=10.0.0.2:2888:3888:observer'],
  ['clients', 'server.1=zk1:2888:3888:participant;0.0.0.0:2181'],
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

test('the TLS port that ZooKeeper 3.10 adds to a server line is ignored', () => {
  const read = readQuorumText('server.1=a:1:2:participant;0.0.0.0:2181;0.0.0.0:2281\nversion=0')
  expect(read?.text).toBe('server.1=a:1:2:participant;0.0.0.0:2181\nversion=0')
})

test.each([
  ['nothing', ''],
  ['observers alone', 'server.1=a:1:2:observer'],
  ['half a line', 'server.1=a:1'],
  ['one server twice', 'server.1=a:1:2\nserver.1=b:1:2'],
  ['a voter in no group', 'server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1'],
])('%s is not accepted as a configuration', (_, text) => {
  expect(readQuorumText(text)).toBeUndefined()
})
