import { encode, MultiRequest, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import * as jute from '@baton/jute'
import { expect, test } from 'vitest'
import { create, PipelineWorld, remove, setData } from '../../../test/support/pipeline-world.ts'
import { Auditor } from './audit.ts'

function audited() {
  const lines: string[] = []
  const audit = new Auditor(line => lines.push(line), 'zk')
  const world = new PipelineWorld({ extendedTypes: true, audit })
  const cnxn = world.cnxn()
  return { world, cnxn, take: () => lines.splice(0).map(line => line.replaceAll('\t', ' ')) }
}

const WHO = 'session=0x100 user=127.0.0.1 ip=127.0.0.1'

test('the audit log has one line per change, with the user and the result', () => {
  const { world, cnxn, take } = audited()
  world.create(cnxn, '/a')
  world.create(cnxn, '/a')
  world.create(cnxn, '/a/s-', 2)
  world.call(cnxn, OpCode.setData, setData('/a', 'y'))
  world.call(cnxn, OpCode.delete, remove('/none'))
  world.call(cnxn, OpCode.getData, encode(jute.PathAndWatchRequest, { path: '/a', watch: false }))
  expect(take()).toEqual([
    `${WHO} operation=create znode=/a znode_type=persistent result=success`,
    `${WHO} operation=create znode=/a znode_type=persistent result=failure`,
    `${WHO} operation=create znode=/a/s-0000000000 znode_type=persistent_sequential result=success`,
    `${WHO} operation=setData znode=/a result=success`,
    `${WHO} operation=delete znode=/none result=failure`,
  ])
})

test('the audit log records the creation of a TTL znode and its deletion by the server', () => {
  const { world, cnxn, take } = audited()
  const request = { path: '/t', data: null, acl: OPEN_ACL_UNSAFE, flags: 5, ttl: 10 }
  world.call(cnxn, OpCode.createTTL, encode(jute.CreateTTLRequest, request))
  world.pipeline.deleteContainer('/t', world.time())
  world.sync()
  expect(take()).toEqual([
    `${WHO} operation=create znode=/t znode_type=persistent_with_ttl result=success`,
    'user=zk operation=delete znode=/t result=success',
  ])
})

test('the audit log has one line per change of a multi, or a single line if the multi fails', () => {
  const { world, cnxn, take } = audited()
  const part = (path: string) => ({
    type: OpCode.create,
    body: { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 1 },
  })
  world.call(cnxn, OpCode.multi, encode(MultiRequest, [part('/a'), part('/b')]))
  world.call(cnxn, OpCode.multi, encode(MultiRequest, [part('/c'), part('/a')]))
  expect(take()).toEqual([
    `${WHO} operation=create znode=/a znode_type=ephemeral result=success`,
    `${WHO} operation=create znode=/b znode_type=ephemeral result=success`,
    `${WHO} operation=multiOperation result=failure`,
  ])
})

test("the audit log attributes the deletion of a closed session's ephemeral znodes to the server's user", () => {
  const { world, cnxn, take } = audited()
  world.create(cnxn, '/e', 1)
  take()
  world.request(cnxn, 9, OpCode.closeSession)
  world.sync()
  expect(take()).toEqual([
    'session=0x100 user=zk operation=ephemeralZNodeDeletionOnSessionCloseOrExpire znode=/e' +
      ' result=success',
  ])
})

test('the audit log contains no password hash, and a user name cannot insert a line break into it', () => {
  const { world, cnxn, take } = audited()
  cnxn.ids.push({ scheme: 'digest', id: 'ann:secrethash' })
  world.create(cnxn, '/a')
  const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }]
  const named = [{ perms: 3, id: { scheme: 'digest', id: 'bob:otherhash' } }]
  const set = (list: readonly jute.ACL[]) =>
    world.call(
      cnxn,
      OpCode.setACL,
      encode(jute.SetACLRequest, { path: '/a', acl: list, version: -1 }),
    )
  set(acl)
  set([...acl, ...named])
  world.request(cnxn, 9, OpCode.create, create('/x\nsession=0x1'))
  world.sync()
  const who = 'session=0x100 user=127.0.0.1,ann ip=127.0.0.1'
  expect(take().slice(1)).toEqual([
    `${who} operation=setAcl znode=/a acl=auth::cdrwa result=success`,
    `${who} operation=setAcl znode=/a acl=auth::cdrwa,digest:bob:x:rw result=success`,
    `${who} operation=create znode=/x session=0x1 znode_type=persistent result=failure`,
  ])
})
