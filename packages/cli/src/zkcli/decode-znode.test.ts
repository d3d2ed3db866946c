import { encodeActiveNodeInfo } from '@baton/hadoop'
import { BinaryWriter } from '@bufbuild/protobuf/wire'
import { expect, test } from 'vitest'
import { decodeZnode } from './decode-znode.ts'

const info = {
  nameserviceId: 'mycluster',
  namenodeId: 'nn1',
  hostname: 'nn1.example.com',
  port: 8020,
  zkfcPort: 8019,
}

/** Builds data in HBase's format: the writer's id, eight random bytes, `PBUF`, and the message. */
function ofHBase(message: BinaryWriter): Buffer {
  const writer = Buffer.from('master:16000\u0001\u0002\u0003\u0004\u0005\u0006\u0007\u0008')
  const head = Buffer.from([0xff, 0, 0, 0, writer.length])
  return Buffer.concat([head, writer, Buffer.from('PBUF'), message.finish()])
}

const server = (writer: BinaryWriter, field: number): BinaryWriter => {
  writer.tag(field, 2).fork()
  writer.tag(1, 2).string('rs1').tag(2, 0).uint32(16020).tag(3, 0).uint64(1_700_000_000_000)
  return writer.join()
}
const SERVER = { hostName: 'rs1', port: 16020, startCode: 1_700_000_000_000 }

test.each<readonly [string, Buffer, unknown]>([
  ['/hadoop-ha/mycluster/ActiveBreadCrumb', Buffer.from(encodeActiveNodeInfo(info)), info],
  ['/mycluster/ActiveStandbyElectorLock', Buffer.from(encodeActiveNodeInfo(info)), info],
  [
    '/yarn-leader-election/yarn/ActiveBreadCrumb',
    Buffer.from('\n\u0004yarn\u0012\u0003rm1'),
    { clusterId: 'yarn', rmId: 'rm1' },
  ],
  [
    '/hbase/master',
    ofHBase(server(new BinaryWriter(), 1).tag(3, 0).uint32(16010)),
    { master: SERVER, infoPort: 16010 },
  ],
  [
    '/hbase-unsecure/meta-region-server',
    ofHBase(server(new BinaryWriter(), 1).tag(3, 0).uint32(3)),
    { server: SERVER, state: 'OPEN' },
  ],
  ['/hbase/balancer', ofHBase(new BinaryWriter().tag(1, 0).bool(true)), { balancerOn: true }],
  [
    '/hbase/something/new',
    ofHBase(new BinaryWriter().tag(4, 2).string('x').tag(4, 2).string('y')),
    { 4: ['x', 'y'] },
  ],
  ['/brokers/ids/1', Buffer.from('{"host":"k1","port":9092}'), { host: 'k1', port: 9092 }],
  ['/controller_epoch', Buffer.from('7'), 7],
  ['/app/config', Buffer.from('plain words'), undefined],
  ['/x/ActiveBreadCrumb', Buffer.from('plain words'), undefined],
  ['/app/binary', Buffer.from([0xff, 1, 2]), undefined],
])('the data of the znode %s is decoded into readable fields', (path, bytes, expected) => {
  expect(decodeZnode(path, bytes)).toEqual(expected)
})
