import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatAddress } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { httpFetch, QuorumJournal, type JournalNode } from '../../index.ts'
import { nodeFigures } from '../../node/index.ts'
import { NAMESPACE, ops, segmentOps, startOp } from '../../../test/journal-world.ts'
import { loopbackConfig, startTestJournalNode } from '../../../test/test-journal-node.ts'

/* Tests the requests of NameNodes and monitoring tools against a real HTTP server. */
const runtime = createNodeRuntime()
let directory: string
let node: JournalNode
let base: string

async function start(): Promise<JournalNode> {
  const config = loopbackConfig(directory, [['dfs.image.transfer.bandwidthPerSec', '8m']])
  return startTestJournalNode({ runtime, config, version: '1.2', processFigures: nodeFigures() })
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'baton-journal-http-'))
  node = await start()
  base = `http://${formatAddress(node.httpAddress)}`
  const writer = new QuorumJournal({
    runtime,
    journalNodes: [node.rpcAddress],
    journalId: 'ns1',
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
  })
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  await writer.startLogSegment(1, -67)
  await writer.journal(1, 1, startOp(1))
  await writer.journal(2, 2, ops(2, 2))
  await writer.finalizeLogSegment(1, 3)
  await writer.startLogSegment(4, -67)
  await writer.journal(4, 1, startOp(4))
  writer.close()
})

afterAll(async () => {
  await node.stop()
  rmSync(directory, { recursive: true, force: true })
})

const STORAGE = encodeURIComponent('-67:7:0:c1')

describe('/getJournal', () => {
  test('/getJournal serves a finalized segment with the headers that NameNodes require', async () => {
    const answer = await fetch(
      `${base}/getJournal?jid=ns1&segmentTxId=1&storageInfo=${STORAGE}&inProgressOk=true`,
    )
    const name = 'edits_0000000000000000001-0000000000000000003'
    expect(answer.status).toBe(200)
    expect(answer.headers.get('content-length')).toBe(String(8 + segmentOps(1, 3).length))
    expect(answer.headers.get('content-disposition')).toBe(`attachment; filename=${name}`)
    expect(answer.headers.get('x-image-edits-name')).toBe(name)
    const body = Buffer.from(await answer.arrayBuffer())
    expect(body.subarray(0, 8).toString('hex')).toBe('ffffffbd00000000')
    expect(body.subarray(8).equals(segmentOps(1, 3))).toBe(true)
  })

  test('/getJournal serves an in-progress segment including its padding', async () => {
    const answer = await fetch(`${base}/getJournal?jid=ns1&segmentTxId=4`)
    expect(answer.headers.get('content-length')).toBe(String(1024 * 1024))
    const body = Buffer.from(await answer.arrayBuffer())
    expect(body.subarray(8, 8 + startOp(4).length).equals(startOp(4))).toBe(true)
    expect(body.at(-1)).toBe(0xff)
  })

  test('/getJournal does not serve an in-progress segment if inProgressOk is false', async () => {
    const query = (txid: number): string =>
      `jid=ns1&segmentTxId=${txid}&storageInfo=${STORAGE}&inProgressOk=false`
    expect((await fetch(`${base}/getJournal?${query(1)}`)).status).toBe(200)
    expect((await fetch(`${base}/getJournal?${query(4)}`)).status).toBe(404)
  })

  test.each([
    ['an unknown segment', 'jid=ns1&segmentTxId=9', 404, /No edit log found starting at txid 9/],
    ['a foreign cluster', 'jid=ns1&segmentTxId=1&storageInfo=-67%3A7%3A0%3Ac2', 403, /'c2'/],
    ['an unknown journal', `jid=nope&segmentTxId=1&storageInfo=${STORAGE}`, 403, /'0 and/],
    ['no journal id', 'segmentTxId=1', 500, /bad journal id: null/],
    ['a path as the journal id', 'jid=..%2Fx&segmentTxId=1', 500, /bad journal id: \.\.\/x/],
    ['an invalid txid', 'jid=ns1&segmentTxId=abc', 500, /segmentTxId &#34;abc&#34; is not a txid/],
  ])('/getJournal refuses a request with %s: %s', async (_, query, status, why) => {
    const info = query.includes('storageInfo') ? '' : `&storageInfo=${STORAGE}`
    const answer = await fetch(`${base}/getJournal?${query}${info}`)
    expect(answer.status).toBe(status)
    expect((await answer.text()).replaceAll('&#39;', "'")).toMatch(why)
  })

  test('/getJournal serves only GET and HEAD', async () => {
    expect((await fetch(`${base}/getJournal`, { method: 'POST', body: 'x' })).status).toBe(405)
    const head = await fetch(`${base}/getJournal?jid=ns1&segmentTxId=1`, { method: 'HEAD' })
    expect(head.status).toBe(200)
    expect(await head.text()).toBe('')
    expect((await fetch(`${base}/nothing`)).status).toBe(404)
  })
})

describe('monitoring endpoints', () => {
  test('/jmx has the journal bean with the same attribute names as Hadoop', async () => {
    const name = 'Hadoop:service=JournalNode,name=Journal-ns1'
    const answer = await fetch(`${base}/jmx?qry=${encodeURIComponent(name)}`)
    const { beans } = (await answer.json()) as { beans: Record<string, unknown>[] }
    expect(beans).toHaveLength(1)
    expect(beans[0]).toMatchObject({
      name,
      'tag.JournalId': 'ns1',
      BatchesWritten: 3,
      TxnsWritten: 4,
      LastWrittenTxId: 4,
      LastPromisedEpoch: 1,
      LastWriterEpoch: 1,
      CurrentLagTxns: 0,
      BytesWritten: segmentOps(1, 3).length + startOp(4).length,
    })
    expect(Object.keys(beans[0] ?? {})).toContain('Syncs60s99thPercentileLatencyMicros')
  })

  const SERVICE = 'Hadoop:service=JournalNode'
  const jmx = async (query: string, at = base): Promise<readonly [number, unknown]> => {
    const answer = await fetch(`${at}/jmx?${new URLSearchParams(query)}`)
    return [answer.status, await answer.json()]
  }

  test.each([
    ['Hadoop:*', 4],
    ['*:*', 4],
    ['Hadoop:service=JournalNode,name=J*', 3],
    ['Hadoop:service=JournalNode,name=*-ns1', 1],
    ['*:name=JournalNodeInfo,*', 1],
    ['Hadoop:name=JournalNodeInfo,service=JournalNode', 1],
    ['Hadoop:service=Journal*', 4],
    ['Hadoop:name=JournalNodeInfo', 0],
    ['java.lang:type=Memory', 0],
    ['Hadoop:service=??urnalNode,name=J*I*o', 1],
    // This pattern took minutes when it was matched by a regular expression.
    ['*:*?*?*?*?*?*?*?*?*?*!', 0],
  ])('/jmx?qry=%s finds %i beans', async (name, count) => {
    const [status, answer] = await jmx(`qry=${name}`)
    expect(status).toBe(200)
    const { beans } = answer as { beans: { name: string }[] }
    // An earlier test requested the journal "nope", which created its bean.
    expect(beans.filter(bean => !bean.name.endsWith('nope'))).toHaveLength(count)
  })

  test('/jmx?get= returns one attribute, or an error if it does not exist', async () => {
    const name = `${SERVICE},name=Journal-ns1`
    const bean = { name, modelerType: 'Journal-ns1' }
    const found = { beans: [{ ...bean, TxnsWritten: 4 }] }
    expect(await jmx(`get=${name}::TxnsWritten`)).toEqual([200, found])
    const message = 'No attribute with name Nothing was found.'
    const none = { beans: [{ ...bean, result: 'ERROR', message }] }
    expect(await jmx(`get=${name}::Nothing`)).toEqual([404, none])
    const wrong = { result: 'ERROR', message: 'query format is not as expected.' }
    expect(await jmx(`get=${name}`)).toEqual([400, wrong])
    expect((await jmx('qry=nonsense'))[0]).toBe(400)
  })

  test('/jmx lists stored journals that have not been opened since startup', async () => {
    const other = await start()
    const get = `get=${SERVICE},name=JournalNodeInfo::JournalsStatus`
    const [, answer] = await jmx(get, `http://${formatAddress(other.httpAddress)}`)
    await other.stop()
    const [{ JournalsStatus }] = (answer as { beans: [{ JournalsStatus: string }] }).beans
    expect(JSON.parse(JournalsStatus)).toEqual({ ns1: { Formatted: 'true' } })
  })

  test('/jmx has the JournalNodeInfo bean with the cluster ids, version and storage info', async () => {
    const { beans } = (await (await fetch(`${base}/jmx`)).json()) as { beans: object[] }
    expect(beans[0]).toMatchObject({
      name: 'Hadoop:service=JournalNode,name=JournalNodeInfo',
      ClusterIds: ['c1'],
      Version: '1.2',
      StorageInfos: expect.arrayContaining([
        '{ClusterId=c1, CreationTime=0, NamespaceId=7, LayoutVersion=-67}',
      ]),
    })
  })

  test('/jmx has the beans that every Hadoop daemon has', async () => {
    const service = 'Hadoop:service=JournalNode,name='
    const { port } = node.rpcAddress
    const { beans } = (await (await fetch(`${base}/jmx`)).json()) as {
      beans: Record<string, unknown>[]
    }
    const named = (name: string): Readonly<Record<string, unknown>> =>
      beans.find(bean => bean['name'] === service + name) ?? {}
    const memory = named('JvmMetrics')
    expect(memory['MemHeapUsedM']).toBeGreaterThan(1)
    expect(memory['MemHeapMaxM']).toBeGreaterThan(Number(memory['MemHeapCommittedM']))
    const rpc = named(`RpcActivityForPort${port}`)
    expect(rpc).toMatchObject({ 'tag.port': String(port), NumInProcessHandler: 0 })
    expect(rpc['RpcProcessingTimeNumOps']).toBeGreaterThan(6)
    expect(rpc['RpcProcessingTimeNumOps']).toBe(rpc['RpcCallSuccesses'])
  })

  test('/prom has one line for each metric, labeled by journal', async () => {
    const text = await (await fetch(`${base}/prom`)).text()
    expect(text).toContain('# TYPE journal_node_txns_written gauge\n')
    expect(text).toMatch(/\njournal_node_txns_written\{context="dfs",journalid="ns1",.*\} 4\n/)
    // The process and RPC metrics have the same labels as in Hadoop.
    const port = `port="${node.rpcAddress.port}",servername="QJournalProtocolService"`
    expect(text).toContain(`\nrpc_num_open_connections{${port},context="rpc",hostname="host"} `)
    const jvm = 'context="jvm",processname="JournalNode",sessionid="null",hostname="host"'
    expect(text).toContain(`\njvm_metrics_mem_heap_used_m{${jvm}} `)
    expect((await fetch(`${base}/metrics`)).status).toBe(200)
  })

  test('the health endpoints report liveness and readiness', async () => {
    for (const path of ['live', 'ready']) {
      expect(await (await fetch(`${base}/health/${path}`)).text()).toBe(`${path}\n`)
    }
  })

  test('the status page shows the journal and its state', async () => {
    const text = await (await fetch(`${base}/`)).text()
    expect(text).toContain('<td>ns1</td><td>yes</td><td>c1</td><td>4</td>')
  })
})
