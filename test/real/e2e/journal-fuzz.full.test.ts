import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { IpcClient, QJournalProtocol, RemoteException } from '@baton/hadoop'
import type { Method } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import fc from 'fast-check'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import {
  encodeCall,
  encodeConnectionContext,
  encodeConnectionHeader,
} from '../../../packages/hadoop/src/ipc/rpc-messages.ts'
import { CAPTURED_CALLS } from '../../../packages/hadoop/test/protocol/captured-qjournal-calls.ts'
import { Teardown, until } from '../../support/child.ts'
import { editOps } from '../../support/edit-ops.ts'
import {
  JournalNodeProcess,
  journalWriter,
  writeSegment,
} from '../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { firstCalls, fuzzedCall, methodOf, withSerial } from './journal-fuzz-calls.ts'

/*
 * Sends invalid input to both ports of a JournalNode. After each test the same process must still
 * serve, and an unrelated journal must be unchanged. At the end, a writer continues that journal.
 */
const PROTOCOL = QJournalProtocol.name
const LEDGER = 'ledger'
const CALL = { rpcTimeoutMs: 10_000 }
/** How long the JournalNode may take to exit after SIGTERM. After this time the test kills it. */
const STOP_MS = 30_000
/** The number of stalled connections. It exceeds the connection limit of the web port. */
const LORIS_COUNT = 300
/** This exceeds the number of unformatted journal ids that the JournalNode remembers. */
const UNKNOWN_JOURNALS_COUNT = 150

const teardown = new Teardown()
const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
let node: JournalNodeProcess
let before: ReadonlyMap<string, string>
let epoch = 1

beforeAll(async () => {
  const directory = temporaryDirectory('journal-fuzz')
  teardown.add(directory.remove)
  teardown.add(() => client.close())
  const hdfs = { 'dfs.ha.tail-edits.in-progress': 'true' }
  node = await JournalNodeProcess.create({ directory: directory.path, teardown, hdfs })
  await node.start()
  const writer = journalWriter([node.rpc], LEDGER, { updateCommittedTxid: true })
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  await writeSegment(writer, 1, 5)
  await writer.finalizeLogSegment(1, 5)
  await writeSegment(writer, 6, 3)
  await until('the committed txid on disk', () => committedOnDisk() === 8)
  writer.close()
  before = node.files(LEDGER)
})

afterAll(() => teardown.run())

afterEach(async () => {
  expect(node.child.exitCode, node.child.log.slice(-2_000)).toBeUndefined()
  const jid = { identifier: LEDGER }
  const state = await client.call(node.rpc, QJournalProtocol.getJournalState, { jid }, CALL)
  expect(state.lastPromisedEpoch).toBe(epoch)
  expect(await fetchHttpStatus(get('/jmx'))).toBe(200)
  expect(node.files(LEDGER)).toEqual(before)
  expect(node.child.log).not.toContain('an RPC handler failed')
})

function committedOnDisk(): number {
  const hex = node.files(LEDGER).get('current/committed-txid') ?? ''
  return Number(`0x${hex.padStart(16, '0')}`)
}

async function open(port: number): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port })
  socket.on('error', () => socket.destroy())
  socket.resume()
  await once(socket, 'connect')
  return socket
}

/** Waits until the socket is closed, normally or by a reset. */
function closed(socket: Socket): Promise<void> {
  return new Promise(resolve => {
    if (socket.closed) resolve()
    else socket.on('close', () => resolve())
  })
}

/**
 * Sends the bytes, ends the output, and waits briefly for the JournalNode to close the connection.
 */
async function send(port: number, bytes: Uint8Array): Promise<void> {
  const socket = await open(port)
  socket.setTimeout(50, () => socket.destroy())
  socket.end(bytes)
  await closed(socket)
}

/** Sends each input on its own connection, 20 at a time. */
async function sendAll(port: number, all: readonly Uint8Array[]): Promise<void> {
  for (let at = 0; at < all.length; at += 20) {
    await Promise.all(all.slice(at, at + 20).map(bytes => send(port, bytes)))
  }
}

const CLIENT_ID = new Uint8Array(16).fill(7)

/** Encodes the connection header, the context and one recorded call, as a NameNode sends them. */
function frames(call: { readonly method: string; readonly request: string }): Buffer {
  const ids = { clientId: CLIENT_ID, callerContext: undefined, protocol: PROTOCOL }
  const parts = { ...ids, callId: 3, retryCount: 0 }
  const request = Buffer.from(call.request, 'hex')
  return Buffer.concat([
    encodeConnectionHeader(),
    encodeConnectionContext({ ...ids, user: 'hdfs' }),
    encodeCall({ ...parts, methodName: call.method, request }),
  ])
}

const flips = fc.array(fc.tuple(fc.nat(), fc.nat(7)), { minLength: 1, maxLength: 4 })

function flipped(bytes: Uint8Array, where: readonly (readonly [number, number])[]): Uint8Array {
  const copy = Uint8Array.from(bytes)
  for (const [at, bit] of where) {
    const index = at % copy.length
    copy[index] = (copy[index] ?? 0) ^ (1 << bit)
  }
  return copy
}

/** Returns a method whose request and response are raw bytes. */
function raw(method: string): Method<Uint8Array, Uint8Array> {
  const same = (bytes: Uint8Array): Uint8Array => bytes
  const protocol = methodOf(method).protocol
  const codec = { encodeRequest: same, decodeRequest: same }
  return { protocol, name: method, ...codec, encodeResponse: same, decodeResponse: same }
}

/** Accepts an answer or a Java exception class. Any other failure fails the test. */
async function answered(work: Promise<unknown>): Promise<void> {
  try {
    await work
  } catch (error) {
    if (!(error instanceof RemoteException)) throw error
    expect(error.className).toMatch(/^[a-z]+(\.[a-z]+)+\.[A-Z][\w$]+$/)
  }
}

describe('the RPC port', () => {
  test('the JournalNode keeps serving after random bytes on its RPC port', async () => {
    const bytes = fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 20, maxLength: 20 })
    await fc.assert(
      fc.asyncProperty(bytes, all => sendAll(node.rpc.port, all)),
      { numRuns: 10 },
    )
  })

  test('the JournalNode keeps serving after RPC frames that are cut off at any byte', async () => {
    const [first] = CAPTURED_CALLS
    if (first === undefined) throw new Error('nothing was recorded')
    const whole = frames(first)
    const cuts = Array.from(whole, (_, at) => whole.subarray(0, at))
    await sendAll(node.rpc.port, cuts)
  })

  test('the JournalNode allocates no memory for an RPC frame that claims an absurd length', async () => {
    const residentBytes = node.child.residentBytes()
    const lengths = [0, 1, -1, -(2 ** 31), 2 ** 31 - 1, 128 << 20, (128 << 20) + 1]
    const all = lengths.flatMap(length => {
      const frame = Buffer.alloc(4 + 100, 0xff)
      frame.writeInt32BE(length)
      return Array.from({ length: 10 }, () => Buffer.concat([encodeConnectionHeader(), frame]))
    })
    await sendAll(node.rpc.port, all)
    expect(node.child.residentBytes() - residentBytes).toBeLessThan(128 << 20)
  })

  test('the JournalNode keeps serving after recorded RPC frames with flipped bits', async () => {
    const call = fc.constantFrom(...CAPTURED_CALLS)
    const batch = fc.array(fc.tuple(call, flips), { minLength: 20, maxLength: 20 })
    await fc.assert(
      fc.asyncProperty(batch, all =>
        sendAll(
          node.rpc.port,
          all.map(([one, where]) => flipped(frames(one), where)),
        ),
      ),
      { numRuns: 15 },
    )
  })

  test('the JournalNode either answers a request in which bits were flipped, or refuses it with the name of a Java exception', async () => {
    const call = fc.constantFrom(...CAPTURED_CALLS)
    await fc.assert(
      fc.asyncProperty(call, flips, ({ method, request }, where) => {
        const bytes = Buffer.from(request, 'hex')
        const body = bytes.length === 0 ? bytes : flipped(bytes, where)
        return answered(client.call(node.rpc, raw(method), body, CALL))
      }),
      { numRuns: 600 },
    )
  })

  test('the JournalNode either answers a call with absurd argument values, or refuses it with the name of a Java exception', async () => {
    let serial = 0
    const calls = fc.array(fuzzedCall(), { minLength: 1, maxLength: 12 })
    await fc.assert(
      fc.asyncProperty(calls, async all => {
        for (const { method, request } of [...firstCalls(), ...all]) {
          const numbered = withSerial(request, () => serial++)
          await answered(client.call(node.rpc, methodOf(method), numbered, CALL))
        }
      }),
      { numRuns: 300 },
    )
  })

  test('the JournalNode keeps serving while many connections send nothing or half a frame', async () => {
    const sockets = await Promise.all(
      Array.from({ length: LORIS_COUNT }, () => open(node.rpc.port)),
    )
    for (const [at, socket] of sockets.entries()) {
      if (at % 2 === 0) socket.write(frames({ method: 'heartbeat', request: '' }).subarray(0, at))
    }
    const jid = { identifier: LEDGER }
    await client.call(node.rpc, QJournalProtocol.getJournalState, { jid }, CALL)
    for (const socket of sockets) socket.destroy()
  })
})

/** Sends a raw HTTP request and returns its status, or undefined if the connection was closed. */
async function fetchHttpStatus(request: Uint8Array | string): Promise<number | undefined> {
  const socket = await open(node.http.port)
  let answer = ''
  socket.on('data', (bytes: Buffer) => {
    answer += bytes.toString('latin1')
    if (answer.includes('\r\n')) socket.destroy()
  })
  socket.write(request)
  await closed(socket)
  const found = /^HTTP\/1\.1 (\d{3}) /.exec(answer)?.[1]
  return found === undefined ? undefined : Number(found)
}

const get = (target: string): string => `GET ${target} HTTP/1.1\r\nHost: x\r\n\r\n`

describe('the web port', () => {
  test('the JournalNode keeps serving after random bytes on its web port', async () => {
    const bytes = fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 20, maxLength: 20 })
    await fc.assert(
      fc.asyncProperty(bytes, all => sendAll(node.http.port, all)),
      { numRuns: 10 },
    )
  })

  test.each([
    ['a POST request', `POST /getJournal HTTP/1.1\r\nHost: x\r\n\r\n`, 405],
    ['an unknown HTTP method', `EAT /getJournal HTTP/1.1\r\nHost: x\r\n\r\n`, 400],
    ['a header of a megabyte', `GET / HTTP/1.1\r\nX: ${'a'.repeat(1 << 20)}\r\n\r\n`, 431],
    ['a path of a megabyte', get(`/${'a'.repeat(1 << 20)}`), 431],
    [
      'a request with a hundred thousand headers',
      `GET / HTTP/1.1\r\n${'a: b\r\n'.repeat(100_000)}\r\n`,
      431,
    ],
    ['an unknown HTTP version', 'GET / HTTP/9.9\r\n\r\n', 400],
    [
      'a request for the URL of another host',
      get('http://other/getJournal?jid=ledger&segmentTxId=99'),
      404,
    ],
    ['a path that leads out of its directory', get('/../../etc/passwd'), 404],
    [
      'a journal id that leads out of its directory',
      get('/getJournal?jid=..%2f..&segmentTxId=1'),
      500,
    ],
    ['a journal id that contains a NUL byte', get('/getJournal?jid=%00&segmentTxId=1'), 500],
    ['a journal id that contains a line break', get('/getJournal?jid=a%0ab&segmentTxId=1'), 500],
    ['a very long journal id', get(`/getJournal?jid=${'j'.repeat(5_000)}&segmentTxId=1`), 500],
    ['a URL with invalid percent-encoding', get('/getJournal?jid=ledger&segmentTxId=%zz%'), 500],
    ['a negative txid', get('/getJournal?jid=ledger&segmentTxId=-1'), 500],
    ['a huge txid', get('/getJournal?jid=ledger&segmentTxId=9999999999999999'), 404],
    ['a request without a txid', get('/getJournal?jid=ledger'), 500],
    [
      'a request with the id of another cluster',
      get('/getJournal?jid=ledger&segmentTxId=1&storageInfo=-67:7:0:c2'),
      403,
    ],
    ['invalid storage info', get('/getJournal?jid=ledger&segmentTxId=1&storageInfo=::::'), 403],
  ])('the JournalNode answers %s with an HTTP error status', async (_, request, status) => {
    expect(await fetchHttpStatus(request)).toBe(status)
  })

  test('the JournalNode answers requests for random URLs, and serves no files except edit log segments', async () => {
    const word = fc.oneof(
      fc.constantFrom('jid', 'segmentTxId', 'storageInfo', LEDGER, '1', '%', '..', '%2f', '%00'),
      fc.string({ maxLength: 8 }).map(encodeURIComponent),
    )
    const path = fc.constantFrom('/getJournal', '/jmx', '/prom', '/', '//', '/%2e%2e/', '/x')
    const query = fc.array(fc.tuple(word, word), { maxLength: 4 })
    await fc.assert(
      fc.asyncProperty(path, query, async (start, pairs) => {
        const target = `${start}?${pairs.map(pair => pair.join('=')).join('&')}`
        const answer = await fetch(`http://127.0.0.1:${node.http.port}${target}`)
        const name = answer.headers.get('x-image-edits-name')
        expect([200, 400, 403, 404, 500]).toContain(answer.status)
        if (name !== null) expect(name).toMatch(/^edits_(\d+-\d+|inprogress_\d+)$/)
        await answer.arrayBuffer()
      }),
      { numRuns: 150 },
    )
  })

  test('the JournalNode escapes journal ids in its metrics and on its web page', async () => {
    // The restart clears the remembered journal ids, which earlier tests may have filled up.
    expect(await node.child.stop(STOP_MS), node.child.log.slice(-2_000)).toBe(0)
    await node.start()
    const jid = { identifier: 'x"} 1<b>' }
    await answered(client.call(node.rpc, methodOf('isFormatted'), { jid }, CALL))
    const prom = await (await node.get('/prom')).text()
    for (const line of prom.trim().split('\n')) {
      expect(line).toMatch(/^(# TYPE \w+ gauge|\w+\{(\w+="([^"\\\n]|\\.)*",?)+\} -?[\d.e+]+)$/)
    }
    expect(await (await node.get('/')).text()).not.toContain('<b>')
  })

  test('the JournalNode keeps serving while many connections send half an HTTP header', async () => {
    const sockets = await Promise.all(
      Array.from({ length: LORIS_COUNT }, () => open(node.http.port)),
    )
    for (const socket of sockets) socket.write('GET /getJournal?jid=ledger HTTP/1.1\r\nX: ')
    // This uses a new connection, because an idle keep-alive connection may have been closed.
    expect(await fetchHttpStatus(get('/getJournal?jid=ledger&segmentTxId=1'))).toBe(200)
    for (const socket of sockets) socket.destroy()
  })
})

test('requests for many unknown journals do not block an existing journal', async () => {
  const state = methodOf('isFormatted')
  const names = Array.from({ length: UNKNOWN_JOURNALS_COUNT }, (_, at) => `unknown-${at}`)
  const asked = names.map(identifier =>
    answered(client.call(node.rpc, state, { jid: { identifier } }, CALL)),
  )
  await Promise.all(asked)
  expect(await node.child.stop(STOP_MS), node.child.log.slice(-2_000)).toBe(0)
  await node.start()
  await Promise.all(
    names.map(identifier => answered(client.call(node.rpc, state, { jid: { identifier } }, CALL))),
  )
  const one = client.call(node.rpc, state, { jid: { identifier: 'one-more' } }, CALL)
  await expect(one).rejects.toThrow(/was asked for 100 journals that are not formatted/)
  const found = await client.call(node.rpc, state, { jid: { identifier: LEDGER } }, CALL)
  expect(found).toEqual({ isFormatted: true })
})

test('after a JournalNode has received the invalid input of the earlier tests, a new writer takes over its journal and finds every edit', async () => {
  const writer = journalWriter([node.rpc], LEDGER)
  try {
    await writer.recoverUnfinalizedSegments()
    await writeSegment(writer, 9, 3)
    const found: Buffer[] = []
    const options = { inProgressOk: true, onlyDurable: false }
    const last = await writer.readEdits(2, options, ({ records }) => {
      found.push(Buffer.from(records))
    })
    expect(last).toBe(11)
    expect(Buffer.concat(found).subarray(0, 80).equals(editOps(2, 4))).toBe(true)
    await writer.finalizeLogSegment(9, 11)
  } finally {
    writer.close()
  }
  await until('the committed txid on disk', () => committedOnDisk() === 11)
  epoch = 2
  before = node.files(LEDGER)
})

test('SIGTERM stops the JournalNode cleanly in the middle of a segment', async () => {
  const writer = journalWriter([node.rpc], LEDGER)
  await writer.recoverUnfinalizedSegments()
  await writeSegment(writer, 12, 3)
  expect(await node.child.stop(STOP_MS), node.child.log.slice(-2_000)).toBe(0)
  writer.close()
  await node.start()
  const ask = { jid: { identifier: LEDGER }, sinceTxId: 12, inProgressOk: true }
  const { manifest } = await client.call(node.rpc, QJournalProtocol.getEditLogManifest, ask, CALL)
  expect(manifest.logs).toEqual([{ startTxId: 12, endTxId: 14, isInProgress: true }])
  epoch = 3
  before = node.files(LEDGER)
})
