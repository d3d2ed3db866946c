/*
 * `crowd.ts datanodes|clients JSON` simulates thousands of DataNodes or clients in one process. Each has
 * connections of its own. The messages are those of Hadoop's `DatanodeProtocol.proto`.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ClientProtocol, IpcClient, IpcError, RemoteException } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { WireReader, WireWriter } from '../../../packages/hadoop/src/protocol/wire.ts'

const DATANODE_PROTOCOL = 'org.apache.hadoop.hdfs.server.protocol.DatanodeProtocol'
const REGISTER_COMMAND = 5
const HEARTBEAT_MS = 3000
const RETRY_MS = 5000
const READ_EVERY_MS = 60_000
const CONNECTING_MAX = 50
const FIRST_PORT = 10_000
const DISK_BYTES = 2 ** 44
/** `FormatWithFiles.java` gives file number n the block `firstId + n`. */
const BLOCKS = { firstId: 2 ** 30 + 1, bytes: 2 ** 27, generationStamp: 1001, replicas: 3 }

/** A protobuf message, by field number. */
interface Message {
  readonly [field: number]: number | string | Uint8Array | Message
}

function encode(message: Message): Uint8Array {
  const writer = new WireWriter()
  for (const [field, value] of Object.entries(message)) {
    writer.varint(8 * Number(field) + (typeof value === 'number' ? 0 : 2))
    if (typeof value === 'number') writer.varint(value)
    else if (typeof value === 'string') writer.text(value)
    else writer.bytes(value instanceof Uint8Array ? value : encode(value))
  }
  return writer.finish()
}

/** Decodes a protobuf message. A repeated field keeps only its last value. */
function decode(bytes: Uint8Array = new Uint8Array()): Message {
  const message = {}
  for (const reader = new WireReader(bytes); !reader.atEnd;) {
    const tag = reader.varint()
    message[tag >> 3] = tag % 8 === 0 ? reader.long() : reader.bytes()
  }
  return message
}

const runtime = createNodeRuntime()
const RAW = { encodeRequest: bytes => bytes, decodeResponse: bytes => Uint8Array.from(bytes) }

/** Returns a function that makes calls over one connection, which is opened again if it has ended. */
function callerOf(address: Address, protocol: string) {
  const client = new IpcClient(runtime, { user: 'root', maxIdleMs: 2 * READ_EVERY_MS })
  return (name: string, request: Uint8Array): Promise<Uint8Array> =>
    client.call(address, { protocol, name, ...RAW }, request, { rpcTimeoutMs: 60_000 })
}

const reported = new Set<string>()

/** Calls fail whenever a NameNode is down or a standby, so each kind of failure is logged only once. */
function logFailure(error: unknown): void {
  if (!(error instanceof IpcError || error instanceof RemoteException)) throw error
  const kind = error instanceof IpcError ? error.code : error.className
  if (!reported.has(kind)) process.stderr.write(`${error.message}\n`)
  reported.add(kind)
}

interface DataNodes {
  readonly count: number
  readonly files: number
  readonly ip: string
  readonly nameNodes: readonly Address[]
}

/** Returns the block list of a `StorageBlockReportProto`, in the format of `BlockListAsLongs`. */
function blocksOf(number: number, { count, files }: DataNodes): Message {
  const finalized = 0
  const writer = new WireWriter()
  let blockCount = 0
  for (let replica = 0; replica < BLOCKS.replicas; replica++) {
    for (let file = (number + replica) % count; file < files; file += count) {
      const zigzagId = 2 * (BLOCKS.firstId + file)
      for (const value of [zigzagId, BLOCKS.bytes, BLOCKS.generationStamp, finalized])
        writer.varint(value)
      blockCount += 1
    }
  }
  return { 3: blockCount, 4: writer.finish() }
}

async function runDataNode(number: number, nameNode: Address, all: DataNodes): Promise<never> {
  const call = callerOf(nameNode, DATANODE_PROTOCOL)
  const name = `datanode${number}`
  const id = { 1: all.ip, 2: name, 3: name, 4: FIRST_PORT + number, 5: 1, 6: 2 }
  const storage = { 1: `disk-of-${name}` }
  const usage = { ...storage, 3: DISK_BYTES, 4: DISK_BYTES / 2, 5: DISK_BYTES / 2, 7: storage }
  const noKeys = { 1: 0, 2: 0, 3: 0, 4: { 1: 0, 2: 0 } }

  /** Registers, reports all blocks, and sends heartbeats until the NameNode has forgotten it. */
  const serve = async (): Promise<void> => {
    const { 1: namespace } = decode(await call('versionRequest', encode({})))
    const { 3: blockPool, 4: storageInfo, 5: version } = decode(namespace)
    const registration = { 1: id, 2: storageInfo, 3: noKeys, 4: version }
    const heartbeat = encode({ 1: registration, 2: usage })
    await call('registerDatanode', encode({ 1: registration }))
    await call('sendHeartbeat', heartbeat)
    const report = { 1: storage, ...blocksOf(number, all) }
    const context = { 1: 1, 2: 0, 3: number + 1 }
    await call('blockReport', encode({ 1: registration, 2: blockPool, 3: report, 4: context }))
    for (;;) {
      await sleep(HEARTBEAT_MS)
      const { 1: command } = decode(await call('sendHeartbeat', heartbeat).catch(logFailure))
      if (decode(command)[1] === REGISTER_COMMAND) return
    }
  }

  for (;;) {
    await sleep(RETRY_MS * Math.random())
    await serve().catch(logFailure)
  }
}

function runDataNodes(all: DataNodes): void {
  for (let number = 0; number < all.count; number++) {
    for (const nameNode of all.nameNodes) void runDataNode(number, nameNode, all)
  }
}

/** Prints `connected` when every client has had its first answer. */
async function runClients({ count, nameNode }: { count: number; nameNode: Address }) {
  const root = encode({ 1: '/' })
  let leftCount = count
  const connectInTurn = async (): Promise<void> => {
    while (leftCount-- > 0) {
      const call = callerOf(nameNode, ClientProtocol.name)
      const read = () => call('getFileInfo', root).catch(logFailure)
      while ((await read()) === undefined) await sleep(RETRY_MS)
      const readAfter = (delayMs: number) =>
        setTimeout(() => void read().then(() => readAfter(READ_EVERY_MS)), delayMs)
      readAfter(READ_EVERY_MS * Math.random())
    }
  }
  await Promise.all(Array.from({ length: CONNECTING_MAX }, connectInTurn))
  process.stdout.write('connected\n')
}

const [role, options] = process.argv.slice(2)
await { datanodes: runDataNodes, clients: runClients }[role](JSON.parse(options))
