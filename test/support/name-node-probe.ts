import { HAServiceProtocol, IpcClient } from '@baton/hadoop'
import type { LogIn, Method, ServiceState } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { userInfo } from 'node:os'

const CLIENT_PROTOCOL = 'org.apache.hadoop.hdfs.protocol.ClientProtocol'

/**
 * The NameNode call `mkdirs`. Its request is MkdirsRequestProto {src = 1, masked = 2 {perm = 1},
 * createParent = 3}, where the numbers are protobuf field numbers. The reply is a boolean.
 */
export const mkdirs = clientCall<{ readonly path: string }>('mkdirs', ({ path }) => [
  field(1, Buffer.from(path)),
  field(2, Buffer.from([8, 0xed, 3])),
  flag(3),
])

/**
 * The NameNode call `create`. Its request is CreateRequestProto {src = 1, masked = 2, clientName =
 * 3, createFlag = 4, createParent = 5, replication = 6, blockSize = 7}, where the numbers are
 * protobuf field numbers. The call sends the flag CREATE (1) and a block size of 128 MiB.
 */
const create = clientCall<ClientPath>('create', ({ path, clientName }) => [
  field(1, Buffer.from(path)),
  field(2, Buffer.from([8, 0xa4, 3])),
  field(3, Buffer.from(clientName)),
  flag(4),
  flag(5),
  flag(6),
  Buffer.from([7 << 3, 0x80, 0x80, 0x80, 0x40]),
])

/**
 * The NameNode call `complete`, for a file without blocks. Its request is CompleteRequestProto with
 * the protobuf fields {src = 1, clientName = 2}. The reply is a boolean.
 */
const complete = clientCall<ClientPath>('complete', ({ path, clientName }) => [
  field(1, Buffer.from(path)),
  field(2, Buffer.from(clientName)),
])

/**
 * The NameNode call `rename`. Its request is RenameRequestProto with the protobuf fields {src = 1,
 * dst = 2}. The reply is a boolean.
 */
const rename = clientCall<{ readonly from: string; readonly to: string }>(
  'rename',
  ({ from, to }) => [field(1, Buffer.from(from)), field(2, Buffer.from(to))],
)

/**
 * The NameNode call `getFileInfo`. Its request is GetFileInfoRequestProto with the protobuf field
 * {src = 1}. The reply has field 1 only if the path exists.
 */
export const getFileInfo = clientCall<{ readonly path: string }>('getFileInfo', ({ path }) => [
  field(1, Buffer.from(path)),
])

/**
 * The NameNode call `setSafeMode`. Its request is SetSafeModeRequestProto, whose field 1 is the
 * action: the value 1 leaves safe mode, and 2 enters it.
 */
const setSafeMode = clientCall<'enter' | 'leave'>('setSafeMode', action => [
  Buffer.from([1 << 3, action === 'enter' ? 2 : 1]),
])

/** The NameNode call `delete`, with DeleteRequestProto {src = 1, recursive = 2}. */
const remove = clientCall<string>('delete', path => [field(1, Buffer.from(path)), flag(2)])

const saveNamespace = clientCall<undefined>('saveNamespace', () => [])
const rollEdits = clientCall<undefined>('rollEdits', () => [])

/** The default time limit of a request. Only a NameNode that hangs should reach it. */
const PATIENCE_MS = 120_000

interface ClientPath {
  readonly path: string
  readonly clientName: string
}

/**
 * Defines a method of HDFS's ClientProtocol. The tests act only as a client, so the definition has
 * no decoder for requests.
 */
function clientCall<Request>(
  name: string,
  encode: (request: Request) => readonly Uint8Array[],
): Method<Request, Uint8Array> {
  return {
    protocol: CLIENT_PROTOCOL,
    name,
    encodeRequest: request => Buffer.concat(encode(request)),
    decodeRequest: () => {
      throw new Error(`${name} is asked for, not served`)
    },
    encodeResponse: bytes => bytes,
    decodeResponse: bytes => bytes.slice(),
  }
}

/** Encodes a protobuf field with the value true or 1. */
function flag(number: number): Buffer {
  return Buffer.from([number << 3, 1])
}

function field(number: number, bytes: Uint8Array): Buffer {
  if (bytes.byteLength > 127) throw new RangeError('a short field only')
  return Buffer.concat([Buffer.from([(number << 3) | 2, bytes.byteLength]), bytes])
}

const runtime = createNodeRuntime()

/** A small RPC client that asks NameNodes for their state, and reads and writes paths. */
export class NameNodeProbe {
  readonly #client: IpcClient
  readonly #addresses: ReadonlyMap<string, Address>

  /** Pass `logIn` for a cluster with Kerberos. */
  constructor(
    ports: Readonly<Record<string, { readonly host?: string; readonly rpc: number }>>,
    logIn?: LogIn,
  ) {
    this.#client = new IpcClient(runtime, { user: userInfo().username, ...(logIn && { logIn }) })
    this.#addresses = new Map(
      Object.entries(ports).map(([id, { host = '127.0.0.1', rpc: port }]) => [id, { host, port }]),
    )
  }

  #address(id: string): Address {
    const address = this.#addresses.get(id)
    if (address === undefined) throw new Error(`no NameNode ${id}`)
    return address
  }

  /** Returns the NameNode's HA state, or undefined if it does not answer within `rpcTimeoutMs`. */
  async state(id: string, rpcTimeoutMs = 1_000): Promise<ServiceState | undefined> {
    const method = HAServiceProtocol.getServiceStatus
    const options = { rpcTimeoutMs, connectTimeoutMs: rpcTimeoutMs }
    return this.#client.call(this.#address(id), method, {}, options).then(
      status => status.state,
      () => undefined,
    )
  }

  /** Returns the ids of the NameNodes that answer within `rpcTimeoutMs` that they are active. */
  async active(rpcTimeoutMs?: number): Promise<readonly string[]> {
    const found = await this.#answerActive(rpcTimeoutMs)
    // Two NameNodes can both report `active` if a failover happened between their answers, so in
    // that case they are asked again.
    return found.length > 1 ? this.#answerActive(rpcTimeoutMs) : found
  }

  async #answerActive(rpcTimeoutMs?: number): Promise<readonly string[]> {
    const ids = [...this.#addresses.keys()]
    const states = await Promise.all(ids.map(id => this.state(id, rpcTimeoutMs)))
    return ids.filter((_, index) => states[index] === 'active')
  }

  /** Returns whether the NameNode acknowledged the new directory. */
  async makeDirectory(id: string, path: string, timeoutMs?: number): Promise<boolean> {
    return this.#ask(id, mkdirs, { path }, timeoutMs).then(isTrue, () => false)
  }

  /**
   * Creates an empty file under another name, closes it and renames it. Returns whether all steps
   * succeeded.
   */
  async createAndRename(id: string, path: string, timeoutMs?: number): Promise<boolean> {
    const part = `${path}.part`
    const named = { path: part, clientName: `client of ${path}` }
    try {
      await this.#ask(id, create, named, timeoutMs)
      if (!isTrue(await this.#ask(id, complete, named, timeoutMs))) return false
      return isTrue(await this.#ask(id, rename, { from: part, to: path }, timeoutMs))
    } catch {
      return false // The request was refused or timed out.
    }
  }

  /** Returns whether the NameNode acknowledged the deletion. */
  async delete(id: string, path: string, timeoutMs?: number): Promise<boolean> {
    return this.#ask(id, remove, path, timeoutMs).then(isTrue, () => false)
  }

  async exists(id: string, path: string, timeoutMs?: number): Promise<boolean> {
    const reply = await this.#ask(id, getFileInfo, { path }, timeoutMs)
    return reply.byteLength > 0
  }

  async setSafeMode(id: string, action: 'enter' | 'leave'): Promise<void> {
    await this.#ask(id, setSafeMode, action)
  }

  async saveNamespace(id: string): Promise<void> {
    await this.#ask(id, saveNamespace, undefined)
  }

  async rollEdits(id: string): Promise<void> {
    await this.#ask(id, rollEdits, undefined)
  }

  /** Does what `haadmin -transitionToActive --forcemanual` does. */
  async forceActive(id: string): Promise<void> {
    await this.#ask(id, HAServiceProtocol.transitionToActive, { source: 'userForced' })
  }

  /** Does what `haadmin -transitionToStandby --forcemanual` does. */
  async forceStandby(id: string): Promise<void> {
    await this.#ask(id, HAServiceProtocol.transitionToStandby, { source: 'userForced' })
  }

  /** Does what `haadmin -transitionToObserver --forcemanual` does. */
  async forceObserver(id: string): Promise<void> {
    await this.#ask(id, HAServiceProtocol.transitionToObserver, { source: 'userForced' })
  }

  #ask<Request, Response>(
    id: string,
    method: Method<Request, Response>,
    request: Request,
    rpcTimeoutMs = PATIENCE_MS,
  ) {
    const options = { rpcTimeoutMs, connectTimeoutMs: 1_000 }
    return this.#client.call(this.#address(id), method, request, options)
  }

  close(): void {
    this.#client.close()
  }
}

/** Returns the value of a protobuf reply whose only field is the boolean `result` (field 1). */
function isTrue(reply: Uint8Array): boolean {
  return reply[1] === 1
}
