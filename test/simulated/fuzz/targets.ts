/** The parsers of bytes from the network or the disk, each with valid samples. */
import { readFileSync } from 'node:fs'
import * as hadoop from '@baton/hadoop'
import * as jute from '@baton/jute'
import { encode, JuteError, OpCode } from '@baton/jute'
import { bestKey, KeyStoreError, readKeyStore } from '@baton/security'
import CRC32 from 'crc-32'
import fc from 'fast-check'
import { expect } from 'vitest'
import { ClientConnection } from '../../../packages/hadoop/src/ipc/client-connection.ts'
import { encodeError, encodeSuccess } from '../../../packages/hadoop/src/ipc/rpc-messages.ts'
import { CAPTURED_DIALOGUES } from '../../../packages/hadoop/test/ipc/captured-dialogues.ts'
import {
  FakeLink,
  fromHex,
  ManualClock,
  settled,
} from '../../../packages/hadoop/test/ipc/fake-link.ts'
import { registerRecorded, serve } from '../../../packages/hadoop/test/ipc/serve-link.ts'
import { CAPTURED_CALLS } from '../../../packages/hadoop/test/protocol/captured-qjournal-calls.ts'
import { checkOps, HEADER_BYTES } from '../../../packages/journal/src/core/edit-log/edit-log-ops.ts'
import {
  EditLogError,
  EditLogReader,
} from '../../../packages/journal/src/core/edit-log/edit-log-reader.ts'
import { SegmentScanner } from '../../../packages/journal/src/edit-log/segment-scanner.ts'
import { javaFile } from '../../../packages/journal/test/java-files.ts'
import {
  allRecords,
  multiRequests,
  multiResponses,
  valuesOf,
} from '../../../packages/jute/test/arbitrary.ts'
import * as election from '../../../packages/server/src/election/election-message.ts'
import { ADLER32_START, adler32 } from '../../../packages/server/src/storage/files/adler32.ts'
import { PersistenceError } from '../../../packages/server/src/storage/files/persistence-error.ts'
import { writeCompressed } from '../../../packages/server/src/storage/files/snapshot-compression.ts'
import { readSnapshot } from '../../../packages/server/src/storage/snapshots/snapshot-reader.ts'
import { SnapshotStreamReader } from '../../../packages/server/src/storage/snapshots/snapshot-stream.ts'
import {
  LOG_HEADER_BYTES,
  RECORD_HEAD_BYTES,
} from '../../../packages/server/src/storage/txn-log/file-txn-log.ts'
import { MemoryDisk } from '../../../packages/server/test/storage/memory-disk.ts'
import { DIRECTORY, open } from '../../../packages/server/test/storage/store.ts'
import {
  create,
  multi,
  read,
  remove,
  setData,
} from '../../../packages/server/test/support/pipeline-world.ts'
import { withServer } from '../../../packages/server/test/support/server-world.ts'
import { methodOf } from '../../real/e2e/journal-fuzz-calls.ts'

interface Target {
  /** The number of inputs in CI, where each target may take about half a second. */
  readonly runs: number
  /** Valid inputs, each with the second argument of `parse`. */
  samples(): readonly [Uint8Array, unknown?][] | Promise<readonly [Uint8Array, unknown?][]>
  /** Refuses the input by returning false, or by throwing one of `refusals`. */
  parse(bytes: Buffer, context): unknown
  readonly refusals?: readonly (new (...args: never[]) => Error)[]
  /** Corrects the checksums in place. */
  repair?(bytes: Buffer): void
}

const file = path => readFileSync(new URL(`../../../packages/${path}`, import.meta.url))
const ofZooKeeper = name => file(`server/test/fixtures/zookeeper-3.9.5/${name}`)
const keyStore = name => file(`security/test/key-stores/${name}`)

/** Cuts the input as a network might. The size of the pieces varies with its length. */
function* piecesOf(bytes: Buffer) {
  const size = [7, 61, 1e6][bytes.length % 3]
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

function diskWith(files) {
  const disk = new MemoryDisk()
  for (const [name, bytes] of Object.entries(files)) disk.files.set(`${DIRECTORY}/${name}`, bytes)
  return disk
}

const { HAServiceProtocol, ZKFCProtocol } = hadoop
const CALL = { callId: 0, clientId: new Uint8Array(16), retryCount: 0 }
const NODE = { nameserviceId: 'ns', namenodeId: 'nn1', hostname: 'h', port: 8020, zkfcPort: 8019 }
const ACLS = [
  ...jute.OPEN_ACL_UNSAFE,
  { perms: 1, id: { scheme: 'ip', id: '192.0.2.0/24' } },
  { perms: 2, id: { scheme: 'digest', id: 'user:aGFzaA==' } },
]
const NEW_NODE = { path: '/a/b', data: Buffer.from('x'), acl: ACLS, flags: 2 }
const WATCHES = { relativeZxid: 1, dataWatches: ['/a'], existWatches: ['/b'], childWatches: ['/'] }
const REQUESTS = [
  [OpCode.create2, encode(jute.CreateRequest, NEW_NODE)],
  [OpCode.createContainer, create('/c', 4)],
  [OpCode.createTTL, encode(jute.CreateTTLRequest, { ...NEW_NODE, flags: 6, ttl: 50 })],
  [OpCode.setData, setData('/a', 'data')],
  [OpCode.setACL, encode(jute.SetACLRequest, { path: '/a', acl: ACLS, version: -1 })],
  [OpCode.delete, remove('/a')],
  [OpCode.getChildren2, read('/a', true)],
  [OpCode.addWatch, encode(jute.AddWatchRequest, { path: '/a', mode: 1 })],
  [OpCode.removeWatches, encode(jute.WatcherTypeRequest, { path: '/a', type: 3 })],
  [OpCode.setWatches, encode(jute.SetWatches, WATCHES)],
  [OpCode.auth, encode(jute.AuthPacket, { type: 0, scheme: 'digest', auth: Buffer.from('u:p') })],
  [OpCode.multiRead, multi({ type: OpCode.getData, body: { path: '/a', watch: false } })],
  [
    OpCode.multi,
    multi(
      { type: OpCode.create, body: NEW_NODE },
      { type: OpCode.check, body: { path: '/a', version: 0 } },
    ),
  ],
]

export const TARGETS: Readonly<Record<string, Target>> = {
  'Hadoop IPC, at the server': {
    runs: 600,
    samples: () =>
      CAPTURED_DIALOGUES.filter(({ serverEnds }) => !serverEnds).map(({ client }) => [
        fromHex(client.join('')),
      ]),
    async parse(bytes) {
      const { server, link: connect } = await serve()
      registerRecorded(server, [HAServiceProtocol.name, ZKFCProtocol.name])
      const link = connect()
      for (const piece of piecesOf(bytes)) if (link.closed === undefined) link.onData(piece)
      await settled()
      const isOpen = link.closed === undefined
      link.end({ kind: 'reset' })
      expect(server.connectionCount).toBe(0)
      return isOpen
    },
  },
  'Hadoop IPC, at the client': {
    runs: 600,
    samples: () => [
      [encodeSuccess(CALL, fromHex('08021001'))],
      [encodeError(CALL, 1, { className: 'java.io.IOException', message: 'no', detail: 1 })],
    ],
    refusals: [hadoop.IpcError],
    async parse(bytes) {
      const link = new FakeLink()
      const connection = new ClientConnection(link, {
        ...{ clock: new ManualClock(), clientId: CALL.clientId, nextCallId: () => 0 },
        ...{ user: 'hdfs', protocol: HAServiceProtocol.name, pingIntervalMs: 60_000 },
        ...{ responseBytesMax: 2 ** 27, requestBytesMax: 2 ** 27 },
      })
      const answer = connection.call(HAServiceProtocol.getServiceStatus, {}, { rpcTimeoutMs: 0 })
      await settled()
      for (const piece of piecesOf(bytes)) if (link.closed === undefined) link.onData(piece)
      link.end({ kind: 'end' })
      await answer.catch(error => {
        if (!(error instanceof hadoop.RemoteException)) throw error
      })
    },
  },
  "Hadoop's messages": {
    runs: 3000,
    samples: () => [
      [hadoop.encodeActiveNodeInfo(NODE), hadoop.decodeActiveNodeInfo],
      ...CAPTURED_CALLS.flatMap(({ method, request, response }) => [
        [fromHex(request), methodOf(method).decodeRequest],
        [fromHex(response), methodOf(method).decodeResponse],
      ]),
    ],
    refusals: [hadoop.ProtocolError],
    parse: (bytes, decode) => decode(bytes),
  },
  'jute records': {
    runs: 5000,
    samples: () =>
      [
        ...allRecords.map(type => [type, valuesOf(type), 3]),
        [jute.MultiRequest, multiRequests, 20],
        [jute.MultiResponse, multiResponses, 20],
      ].flatMap(([type, values, numRuns]) =>
        fc.sample(values, { numRuns, seed: 1 }).map(value => [encode(type, value), type]),
      ),
    refusals: [JuteError],
    parse: (bytes, type) => jute.decode(type, bytes),
  },
  'messages between coordination servers': {
    runs: 2000,
    samples() {
      const packets = new jute.Writer()
      jute.writeQuorumPacket(packets, jute.PacketType.request, 7, create('/a'), [ACLS[1].id])
      jute.writeQuorumPacket(packets, jute.PacketType.commit, 7)
      const readPackets = bytes => {
        const decoder = new jute.QuorumPacketDecoder(jute.FRAME_BYTES_MAX)
        for (const piece of piecesOf(bytes)) decoder.push(piece, () => {})
      }
      const vote = { state: 'looking', leader: 1, zxid: 7, electionEpoch: 2, peerEpoch: 1 }
      const notification = election.encodeNotification({ ...vote, version: 2, config: 'version=0' })
      const addresses = ['h1', '::1'].map(host => ({ host, port: 3888 }))
      return [
        [packets.finish(), readPackets],
        [election.encodeElectionHeader(1, ...addresses), election.decodeElectionHeader],
        [notification.subarray(4), election.decodeNotification],
      ]
    },
    refusals: [JuteError],
    parse: (bytes, decode) => decode(bytes),
  },
  'requests to a coordination server, which must serve and restart afterwards': {
    runs: 60,
    samples: () => REQUESTS.map(([type, body]) => [body, type]),
    async parse(bytes, type) {
      let reply
      const talk = async world => {
        const [client, other] = [await world.session(), await world.session()]
        await client.call(OpCode.create, create('/a'))
        client.send(type, bytes)
        reply = await client.replyOrEnd()
        expect((await other.call(OpCode.create, create('/other'))).err).toBe(0)
        world.kill()
        await world.start()
        expect(world.startError).toBeUndefined()
      }
      await withServer(talk, { config: 'extendedTypesEnabled=true\n' })
      return reply !== undefined && reply.err !== jute.ErrorCode.marshallingError
    },
  },
  'edit log': {
    runs: 2000,
    samples: () => [[javaFile('edits_0000000000000000006-0000000000000000012').subarray(0, 560)]],
    repair(bytes) {
      for (let at = HEADER_BYTES; at + 5 <= bytes.length;) {
        const checksumAt = at + 1 + bytes.readUInt32BE(at + 1)
        if (checksumAt + 4 > bytes.length) return
        at = bytes.writeInt32BE(CRC32.buf(bytes.subarray(at, checksumAt)), checksumAt)
      }
    },
    refusals: [EditLogError],
    parse(bytes) {
      const [scanner, reader] = [new SegmentScanner(6), new EditLogReader(6, 12)]
      for (const piece of piecesOf(bytes)) scanner.push(piece)
      const { lastTxid, endBytes } = scanner.finish()
      expect(checkOps(bytes.subarray(HEADER_BYTES, endBytes), 6, lastTxid - 5)).toBeUndefined()
      for (const piece of piecesOf(bytes)) reader.push(piece)
      return reader.lastTxid === 12
    },
  },
  'txn log': {
    runs: 300,
    samples: () => [[ofZooKeeper('log.1')]],
    repair(bytes) {
      for (let at = LOG_HEADER_BYTES; at + RECORD_HEAD_BYTES <= bytes.length;) {
        const from = at + RECORD_HEAD_BYTES
        const end = from + bytes.readUInt32BE(from - 4)
        if (end === from || end > bytes.length) return
        bytes.writeBigUInt64BE(BigInt(adler32(ADLER32_START, bytes, from, end)), at)
        at = end + 1
      }
    },
    refusals: [PersistenceError],
    parse: bytes => open(diskWith({ 'snapshot.0': ofZooKeeper('snapshot.0'), 'log.1': bytes })),
  },
  'snapshot file': {
    runs: 500,
    async samples() {
      const [plain, pieces] = [ofZooKeeper('snapshot.21'), []]
      await writeCompressed({ append: piece => pieces.push(piece) }, 'snappy', to =>
        to.append(plain),
      )
      return [[plain], [ofZooKeeper('snapshot.18.gz')], [Buffer.concat(pieces)]]
    },
    refusals: [PersistenceError],
    parse: bytes => readSnapshot(diskWith({ s: bytes }), { path: `${DIRECTORY}/s`, zxid: 1 }, {}),
  },
  'snapshot from a leader': {
    runs: 500,
    samples: () => [[ofZooKeeper('stream.21')]],
    refusals: [JuteError],
    parse(bytes) {
      const reader = new SnapshotStreamReader()
      return [...piecesOf(bytes)].some(piece => reader.push(piece).done)
    },
  },
  'key store': {
    runs: 400,
    // The `quick` stores have the lowest iteration counts that OpenSSL and keytool allow. Without
    // a store password, the digest at the end of a Java store is not checked.
    samples: () => [
      ...['quick.p12', 'quick-java8.p12', 'quick-plain.p12', 'key.pem'].map(name => [
        keyStore(name),
        { store: 'secret' },
      ]),
      [keyStore('trust.jks'), { store: '' }],
      [keyStore('key.jks'), { store: '', key: 'other12' }],
      [keyStore('quick.jceks'), { store: '', key: 'secret' }],
    ],
    refusals: [KeyStoreError],
    async parse(bytes, passwords) {
      const store = await readKeyStore(bytes, passwords)
      for (const decrypt of store.secrets.values()) decrypt()
      bestKey(store)
    },
  },
}
