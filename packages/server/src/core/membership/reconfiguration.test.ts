import { expect, test } from 'vitest'
import { ensemble } from '../../../test/zab/packets.ts'
import { changedMembership } from './reconfiguration.ts'

const RULES = { version: 0x200000005, standaloneEnabled: true }
const LINES = 'server.1=s1:2888:3888,server.2=s2:2888:3888'

test('a bulk reconfig accepts the text of /zookeeper/config, including its version', () => {
  const { membership } = changedMembership(ensemble(3), { members: ensemble(2).text }, RULES)
  expect(membership).toMatchObject({ voters: new Set([1, 2]), version: RULES.version })
})

test.each([
  [{ joining: '4=s4:2888:3888;2181' }, [1, 2, 3, 4], []],
  [
    { leaving: '2,3', joining: 'server.5=h:2111:2112;2113,6=h:2114:2115:observer;2116' },
    [1, 5],
    [6],
  ],
  [{ leaving: ' 3 , ', joining: ' 4 = s4:2888:3888:PARTICIPANT;s4:2181 ,' }, [1, 2, 4], []],
  [{ joining: '3=s3:2888:3888:observer;2181' }, [1, 2], [3]],
  [{ joining: '4=s4:2888:3888;2181,4=s4:2888:3888:observer;2181' }, [1, 2, 3], [4]],
  [{ joining: '4=a:1:2:observer|[::1]:1:2:observer;2181' }, [1, 2, 3], [4]],
  [{ members: 'server.1=1111:1234:1235;1236,server.3=1114:1240:1241;1242' }, [1, 3], []],
  [{ members: `${LINES},group.1=1:2,weight.1=3` }, [1, 2], []],
])('the reconfig request %j is accepted, as in ZooKeeper', (request, voters, observers) => {
  const { membership } = changedMembership(ensemble(3), request, RULES)
  expect([...membership.voters]).toEqual(voters)
  expect([...membership.servers.keys()].filter(sid => !membership.voters.has(sid))).toEqual(
    observers,
  )
})

test.each([
  { members: `${LINES},sever.3=s3:2888:3888` },
  { joining: 'server4=s4:2888:3888;2181', leaving: '3' },
  { joining: '4=s4:2888:3888' },
  { joining: '4=a:1:2:observer|b:1:2:participant;2181' },
  { leaving: '0x3' },
  { joining: 'weight.1=5' },
  { leaving: '1.5' },
])('the invalid reconfig request %j is refused as a whole', asked => {
  expect(changedMembership(ensemble(3), asked, RULES)).toEqual({
    ok: false,
    problem: expect.any(String),
  })
})

test('a reconfig is refused if its version would be older than the current version', () => {
  const copied = { ...ensemble(3), version: 0x500000007 }
  expect(changedMembership(copied, { leaving: '3' }, RULES).problem).toMatch(/version 500000007/)
})

test('a reconfig keeps the TLS port of a server line, and refuses to change it', () => {
  const join = (list, ports) =>
    changedMembership(list, { joining: `4=s4:1:2${ports}` }, { version: 0 })
  const { membership } = join(ensemble(3), ';2181;2281')
  expect(changedMembership(membership, { leaving: '1' }, RULES).membership.text).toContain(
    'server.4=s4:1:2:participant;0.0.0.0:2181;0.0.0.0:2281\n',
  )
  expect(join(membership, ';2182;2281').ok).toBe(true)
  for (const ports of [';2181', ';;2281', ';2181;2282'])
    expect(join(membership, ports).problem).toContain('cannot change its use of TLS')
})
