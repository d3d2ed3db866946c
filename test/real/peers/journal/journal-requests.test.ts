import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { Configuration, IpcClient, QJournalProtocol, RemoteException } from '@baton/hadoop'
import type { Method } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { run } from '../../../../packages/cli/test/test-io.ts'
import { DelimitedReader } from '../../../../packages/hadoop/src/ipc/delimited.ts'
import { decodeResponseHeader } from '../../../../packages/hadoop/src/ipc/rpc-messages.ts'
import { CAPTURED_DIALOGUES } from '../../../../packages/hadoop/test/ipc/captured-dialogues.ts'
import { freePort, Teardown } from '../../../support/child.ts'
import { editOps, startOp } from '../../../support/edit-ops.ts'
import {
  JournalNodeProcess,
  LAYOUT_VERSION,
  NAMESPACE,
} from '../../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

/*
 * Sends the same requests to Java's and Baton's JournalNode, and compares the answers and the
 * files.
 */
const teardown = new Teardown()
const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
let java: JournalNodeProcess
let baton: JournalNodeProcess

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('journal-requests')
  teardown.add(remove)
  teardown.add(() => client.close())
  const start = async (kind: 'java' | 'baton'): Promise<JournalNodeProcess> => {
    const hdfs = {
      'dfs.ha.tail-edits.in-progress': 'true',
      'dfs.journalnode.edits.dir.own': join(path, kind, 'edits-own'),
    }
    const options = { kind, directory: join(path, kind), teardown, hdfs }
    const node = await JournalNodeProcess.create(options)
    await node.start()
    return node
  }
  ;[java, baton] = await Promise.all([start('java'), start('baton')])
})

afterAll(() => teardown.run())

/**
 * Sends the bytes and returns the server's frames, until it closes or has sent `framesCount` of
 * them.
 */
function heard(port: number, bytes: Buffer, framesCount: number): Promise<readonly string[]> {
  return new Promise(resolve => {
    const socket = connect({ host: '127.0.0.1', port })
    let received = Buffer.alloc(0)
    const done = (): void => {
      socket.destroy()
      resolve(framesOf(received))
    }
    socket.on('data', (piece: Buffer) => {
      received = Buffer.concat([received, piece])
      if (framesOf(received).length >= framesCount) done()
    })
    socket.on('close', done)
    // A reset also ends the connection.
    socket.on('error', done)
    socket.write(bytes)
  })
}

/**
 * Returns the header of each complete frame, without Java's stack traces. Other bytes are returned
 * unchanged.
 */
function framesOf(bytes: Buffer): readonly string[] {
  const frames: string[] = []
  for (let at = 0; at < bytes.length;) {
    const length = bytes.length < at + 4 ? -1 : bytes.readInt32BE(at)
    const end = at + 4 + length
    if (length < 0 || end > bytes.length) return [...frames, bytes.toString('latin1', at)]
    const reader = new DelimitedReader(bytes.subarray(at + 4, end))
    const { errorMsg = '', clientId, ...header } = decodeResponseHeader(reader.next('header'))
    const client = Buffer.from(clientId).toString('hex')
    frames.push(JSON.stringify({ ...header, client, message: errorMsg.split('\n')[0] }))
    at = end
  }
  return frames
}

test.each(CAPTURED_DIALOGUES)(
  "Baton's JournalNode answers recorded Hadoop RPC requests as Java's does (case: $name)",
  async ({ client: pieces, server, serverEnds }) => {
    const bytes = Buffer.from(pieces.join(''), 'hex')
    const count = serverEnds
      ? Number.POSITIVE_INFINITY
      : framesOf(Buffer.from(server, 'hex')).length
    // Java's handler threads may answer in any order.
    const ask = async (node: JournalNodeProcess): Promise<readonly string[]> =>
      (await heard(node.rpc.port, bytes, count)).toSorted()
    expect(await ask(baton)).toEqual(await ask(java))
  },
)

const JOURNAL = 'ns1'
const jid = { identifier: JOURNAL }
let serial = 0
const info = (epoch: number, committed: object = {}): object => ({
  journalId: jid,
  epoch,
  ipcSerialNumber: serial++,
  ...committed,
})
const other = (changed: object): object => ({
  ...NAMESPACE,
  storageInfo: { ...NAMESPACE.storageInfo, ...changed },
})
const edits = (
  epoch: number,
  segmentTxnId: number,
  firstTxnId: number,
  numTxns: number,
): object => ({
  reqInfo: info(epoch),
  segmentTxnId,
  firstTxnId,
  numTxns,
  records: firstTxnId === segmentTxnId ? startOp(firstTxnId) : editOps(firstTxnId, numTxns),
})
const begin = (epoch: number, txid: number): object => ({
  reqInfo: info(epoch),
  txid,
  layoutVersion: LAYOUT_VERSION,
})

const CALLS: readonly (readonly [method: string, request: object])[] = [
  ['isFormatted', { jid }],
  ['getJournalState', { jid }],
  ['getEditLogManifest', { jid, sinceTxId: 1 }],
  ['newEpoch', { jid, nsInfo: NAMESPACE, epoch: 1 }],
  ['format', { jid, nsInfo: NAMESPACE }],
  ['format', { jid, nsInfo: NAMESPACE }],
  ['isFormatted', { jid }],
  ['getJournalCTime', { jid }],
  ['newEpoch', { jid, nsInfo: other({ namespceID: 8 }), epoch: 1 }],
  ['newEpoch', { jid, nsInfo: other({ clusterID: 'c2' }), epoch: 1 }],
  ['newEpoch', { jid, nsInfo: NAMESPACE, epoch: 1 }],
  ['newEpoch', { jid, nsInfo: NAMESPACE, epoch: 1 }],
  ['journal', edits(1, 1, 1, 1)],
  ['startLogSegment', begin(0, 1)],
  ['startLogSegment', begin(1, 1)],
  ['journal', edits(1, 1, 1, 1)],
  ['journal', edits(1, 1, 2, 4)],
  ['journal', edits(1, 1, 9, 1)],
  ['journal', edits(1, 3, 6, 1)],
  ['heartbeat', { reqInfo: info(1, { committedTxId: 5 }) }],
  ['heartbeat', { reqInfo: info(1, { committedTxId: 3 }) }],
  ['getJournaledEdits', { jid, sinceTxId: 2, maxTxns: 2 }],
  ['getJournaledEdits', { jid, sinceTxId: 9, maxTxns: 2 }],
  ['getEditLogManifest', { jid, sinceTxId: 1 }],
  ['getEditLogManifest', { jid, sinceTxId: 1, inProgressOk: true }],
  ['finalizeLogSegment', { reqInfo: info(1), startTxId: 1, endTxId: 4 }],
  ['finalizeLogSegment', { reqInfo: info(1), startTxId: 1, endTxId: 5 }],
  ['finalizeLogSegment', { reqInfo: info(1), startTxId: 1, endTxId: 5 }],
  ['finalizeLogSegment', { reqInfo: info(1), startTxId: 7, endTxId: 9 }],
  ['startLogSegment', begin(1, 6)],
  ['journal', edits(1, 6, 6, 1)],
  ['journal', edits(1, 6, 7, 2)],
  ['newEpoch', { jid, nsInfo: NAMESPACE, epoch: 5 }],
  ['journal', edits(1, 6, 9, 1)],
  ['prepareRecovery', { reqInfo: info(5), segmentTxId: 6 }],
  ['prepareRecovery', { reqInfo: info(5), segmentTxId: 100 }],
  [
    'acceptRecovery',
    {
      reqInfo: info(5),
      stateToAccept: { startTxId: 6, endTxId: 8, isInProgress: true },
      fromURL: 'http://127.0.0.1:1/',
    },
  ],
  ['prepareRecovery', { reqInfo: info(5), segmentTxId: 6 }],
  ['finalizeLogSegment', { reqInfo: info(5), startTxId: 6, endTxId: 8 }],
  ['startLogSegment', begin(5, 6)],
  ['startLogSegment', begin(5, 9)],
  ['getJournalState', { jid }],
  ['getEditLogManifest', { jid, sinceTxId: 1, inProgressOk: true }],
  ['getEditLogManifest', { jid, sinceTxId: 4 }],
  [
    'canRollBack',
    {
      jid,
      storage: NAMESPACE.storageInfo,
      prevStorage: NAMESPACE.storageInfo,
      targetLayoutVersion: LAYOUT_VERSION,
    },
  ],
  ['purgeLogs', { reqInfo: info(5), minTxIdToKeep: 6 }],
  ['getEditLogManifest', { jid, sinceTxId: 1 }],
]

/** Returns the answer, or the exception's class and first line, without ports and file names. */
async function answer(node: JournalNodeProcess, name: string, request: object): Promise<string> {
  const method = (QJournalProtocol as unknown as Record<string, Method<object, object>>)[name]
  if (method === undefined) throw new Error(`no method ${name}`)
  const text = await client.call(node.rpc, method, request, { rpcTimeoutMs: 60_000 }).then(
    value => JSON.stringify(value),
    (error: unknown) => {
      if (!(error instanceof RemoteException)) throw error
      return `${error.className}: ${error.shortMessage}`
    },
  )
  return text
    .replace(/http:\/\/[\w.]+/, 'http://HOST')
    .replaceAll(String(node.http.port), 'PORT')
    .replaceAll(node.edits, 'EDITS')
    .replace(/ (EDITS\/ns1\/current\/\S+|EditLogFile\(.*?\)|\d+-\d+) /, ' ')
    .replace(` ; journal id: ${JOURNAL}`, '')
}

/** Returns all files of the journal, with the date removed from VERSION. */
function readJournalFiles(node: JournalNodeProcess): readonly (readonly [string, string])[] {
  const version = readFileSync(join(node.directoryOf(JOURNAL), 'current/VERSION'), 'utf8')
  const files = new Map(node.files(JOURNAL))
  files.set('current/VERSION', version.replace(/^#.*$/m, ''))
  return [...files]
}

test("Baton's JournalNode gives the same answers and writes the same files as Java's, for all calls from format to purge", async () => {
  const theirs: string[] = []
  const ours: string[] = []
  for (const [name, request] of CALLS) {
    theirs.push(`${name}: ${await answer(java, name, request)}`)
    ours.push(`${name}: ${await answer(baton, name, request)}`)
  }
  expect(ours).toEqual(theirs)
  // Baton's JournalNode removes purged files in the background.
  await expect.poll(() => readJournalFiles(baton)).toEqual(readJournalFiles(java))
})

test('neither JournalNode offers the edits that a recovery abandons, although its download fails', async () => {
  const own = { identifier: 'late' }
  for (const node of [java, baton]) {
    const ask = (name, { reqInfo, ...rest }) =>
      answer(node, name, { ...rest, jid: own, reqInfo: { ...reqInfo, journalId: own } })
    const listLater = () => ask('getEditLogManifest', { sinceTxId: 4, inProgressOk: true })
    await ask('format', { nsInfo: NAMESPACE })
    await ask('newEpoch', { nsInfo: NAMESPACE, epoch: 1 })
    await ask('startLogSegment', begin(1, 1))
    await ask('journal', edits(1, 1, 1, 1))
    await ask('journal', edits(1, 1, 2, 4))
    await ask('newEpoch', { nsInfo: NAMESPACE, epoch: 2 })
    expect(await listLater()).toContain('"endTxId":5')

    const source = createServer()
    await once(source.listen(0, '127.0.0.1'), 'listening')
    const fromURL = `http://127.0.0.1:${source.address().port}/`
    const stateToAccept = { startTxId: 1, endTxId: 3, isInProgress: true }
    const accepted = ask('acceptRecovery', { reqInfo: info(2), stateToAccept, fromURL })
    const [download] = await once(source, 'connection')
    const meanwhile = listLater()
    source.close()
    download.destroy()
    expect(await accepted).toContain('Exception')
    expect(await meanwhile).toContain('"logs":[]')
    expect(await listLater()).toContain('"logs":[]')
  }
})

const runWith = (site, ...command) =>
  run([...site.flatMap(entry => ['-D', entry.join('=')]), ...command])
const READERS = {
  controller: async site => {
    const { network } = createNodeRuntime()
    const journal = await JournalEpochs.open(Configuration.fromEntries(site), 'own', network)
    await journal.readProbeAges(client, { limitMs: 60_000 })
  },
  status: async site => expect((await runWith(site, 'status')).stdout).toContain('Rename the key'),
  ls: async site => {
    expect((await runWith(site, 'journal', 'ls')).stderr).toContain('or use -ns')
    expect((await runWith(site, 'journal', 'ls', '-ns', 'own')).stdout).toContain('not formatted')
  },
}

test.each(Object.keys(READERS))(
  "Java's JournalNode uses the directory of the nameservice also if Baton's %s asks before the NameNode",
  async identifier => {
    await READERS[identifier]([
      ['dfs.nameservices', 'own,remote'],
      ['dfs.ha.namenodes.own', 'nn1,nn2'],
      ['dfs.namenode.rpc-address.own.nn1', `127.0.0.1:${await freePort()}`],
      ['dfs.namenode.rpc-address.own.nn2', `127.0.0.1:${await freePort()}`],
      ['dfs.namenode.http-address', `127.0.0.1:${await freePort()}`],
      ['dfs.namenode.shared.edits.dir', `qjournal://127.0.0.1:${java.rpc.port}/${identifier}`],
      ['dfs.journalnode.edits.dir.own', `${java.edits}-own`],
    ])
    await answer(java, 'format', { jid: { identifier }, nsInfo: NAMESPACE, nameServiceId: 'own' })
    expect(existsSync(`${java.edits}-own/${identifier}/current/VERSION`)).toBe(true)
  },
)
