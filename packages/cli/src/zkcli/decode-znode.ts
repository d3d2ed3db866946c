/** Decodes the data that Hadoop, HBase and Kafka store in znodes. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { isText } from '../shared/zookeeper/show-text.ts'

/**
 * The schema of a protobuf message, which maps each field number to the field's name and type. A
 * field that is not in the schema is displayed with its number as its name.
 */
interface Message {
  readonly [number: number]: readonly [name: string, kind: Kind]
}
/**
 * The type of a protobuf field. An enum is described by an array of strings, in which each value is
 * the index of its name.
 */
type Kind = 'text' | 'number' | 'flag' | readonly string[] | Message

const flag = (name: string): Message => ({ 1: [name, 'flag'] })
const state = (...names: readonly string[]): Message => ({ 1: ['state', names] })

const SERVER: Message = {
  1: ['hostName', 'text'],
  2: ['port', 'number'],
  3: ['startCode', 'number'],
}
const MASTER: Message = {
  1: ['master', SERVER],
  2: ['rpcVersion', 'number'],
  3: ['infoPort', 'number'],
}
const REGION_STATES = [
  'OFFLINE',
  'PENDING_OPEN',
  'OPENING',
  'OPEN',
  'PENDING_CLOSE',
  'CLOSING',
  'CLOSED',
  'SPLITTING',
  'SPLIT',
  'FAILED_OPEN',
  'FAILED_CLOSE',
  'MERGING',
  'MERGED',
]

const NAME_NODE: Message = {
  1: ['nameserviceId', 'text'],
  2: ['namenodeId', 'text'],
  3: ['hostname', 'text'],
  4: ['port', 'number'],
  5: ['zkfcPort', 'number'],
}

/**
 * Maps the paths of Hadoop's election znodes to the protobuf message that they hold
 * (`ActiveRMInfoProto` or `ActiveNodeInfo`). The first matching pattern is used.
 */
const ELECTIONS: readonly (readonly [path: RegExp, Message])[] = [
  [
    /yarn-leader-election\/.*\/Active(BreadCrumb|StandbyElectorLock)$/,
    { 1: ['clusterId', 'text'], 2: ['rmId', 'text'] },
  ],
  [
    /\/Active(BreadCrumb|StandbyElectorLock)$/,
    // Baton's controllers add protobuf field 1000, which lists other NameNodes that may be active.
    { ...NAME_NODE, 1000: ['also', NAME_NODE] },
  ],
]

/**
 * Maps the paths of the znodes of HBase 1 and 2 to the protobuf messages that they hold (see
 * HBase's `ZooKeeper.proto` and related files). The patterns match under any parent znode.
 */
const HBASE: readonly (readonly [path: RegExp, Message])[] = [
  [/\/(master|backup-masters\/[^/]+)$/, MASTER],
  [
    /\/meta-region-server(-\d+)?$/,
    { 1: ['server', SERVER], 2: ['rpcVersion', 'number'], 3: ['state', REGION_STATES] },
  ],
  [/\/replication\/rs\/.+\/.+\/.+$/, { 1: ['position', 'number'] }],
  [/\/rs\/[^/]+$/, { 1: ['infoPort', 'number'], 2: ['version', { 1: ['version', 'text'] }] }],
  [/\/hbaseid$/, { 1: ['clusterId', 'text'] }],
  [/\/running$/, { 1: ['startDate', 'text'] }],
  [/\/balancer$/, flag('balancerOn')],
  [/\/normalizer$/, flag('normalizerOn')],
  [/\/switch\/[^/]+$/, flag('enabled')],
  [/\/snapshot-cleanup$/, flag('snapshotCleanupEnabled')],
  [/\/table\/[^/]+$/, state('ENABLED', 'DISABLED', 'DISABLING', 'ENABLING')],
  [/\/peer-state$/, state('ENABLED', 'DISABLED')],
  [/\/peers\/[^/]+$/, { 1: ['clusterKey', 'text'], 2: ['endpoint', 'text'] }],
  [
    /\/splitWAL\/[^/]+$/,
    {
      1: ['state', ['UNASSIGNED', 'OWNED', 'RESIGNED', 'DONE', 'ERR']],
      2: ['server', SERVER],
    },
  ],
  [/^/, {}],
]

/** Returns the decoded data, or undefined if the format is not recognized. */
export function decodeZnode(path: string, bytes: Buffer): unknown {
  const ofHBase = withoutHBaseHead(bytes)
  const [table, body] = ofHBase === undefined ? [ELECTIONS, bytes] : [HBASE, ofHBase]
  const message = table.find(([pattern]) => pattern.test(path))?.[1]
  try {
    // If no protobuf message is known for this path, try JSON, which Kafka and many others store.
    if (message === undefined) return JSON.parse(bytes.toString('utf8'))
    const found = readMessage(body, message)
    const names = Object.values(message).map(([name]) => name)
    return names.length === 0 || names.some(name => name in found) ? found : undefined
  } catch {
    return undefined // The data is not in the expected format.
  }
}

const WRITER_MARK = 0xff
const PROTOBUF_MARK = 'PBUF'

/**
 * Removes the header that HBase puts before the protobuf data of a znode. The header is an optional
 * id of the writing process (0xff, a length and a name), followed by the text `PBUF`. Returns
 * undefined if the data has no such header.
 */
function withoutHBaseHead(bytes: Buffer): Buffer | undefined {
  const isSigned = bytes[0] === WRITER_MARK && bytes.length > 5
  const body = isSigned ? bytes.subarray(5 + bytes.readUInt32BE(1)) : bytes
  const isMessage = body.toString('latin1', 0, PROTOBUF_MARK.length) === PROTOBUF_MARK
  return isMessage ? body.subarray(PROTOBUF_MARK.length) : undefined
}

function readMessage(bytes: Uint8Array, message: Message): object {
  const reader = new BinaryReader(bytes)
  const found: Record<string, unknown> = {}
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag()
    const [name, kind] = message[number] ?? [String(number), undefined]
    const value = readValue(reader, wireType, kind, number)
    const before = found[name]
    found[name] = before === undefined ? value : [before, value].flat()
  }
  return found
}

function readValue(
  reader: BinaryReader,
  wireType: WireType,
  kind: Kind | undefined,
  number: number,
): unknown {
  if (wireType === WireType.Varint) {
    const value = Number(reader.int64())
    if (kind === 'flag') return value !== 0
    return Array.isArray(kind) ? (kind[value] ?? value) : value
  }
  if (wireType !== WireType.LengthDelimited) {
    return Buffer.from(reader.skip(wireType, number)).toString('hex')
  }
  const bytes = Buffer.from(reader.bytes())
  if (typeof kind === 'object' && !Array.isArray(kind)) return readMessage(bytes, kind as Message)
  return isText(bytes) ? bytes.toString('utf8') : bytes.toString('base64')
}
