import { RemoteException } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import { describe, expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { FetchError } from '../../edit-log/http-get.ts'
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import { askPeer, wholeManifest } from './journal-peers.ts'

const details = { errorDetail: undefined, fatal: false }

describe('reading the namespace of a peer', () => {
  const storage = { namespceID: 7, clusterID: 'c1', cTime: 5 }
  const logs = [3, 6, 9].map(txid => ({ startTxId: txid, endTxId: txid + 2 }))
  const lacks = (kind: string): RemoteException =>
    new RemoteException(`org.apache.hadoop.ipc.RpcNoSuch${kind}Exception`, 'no', details)

  /**
   * Builds a fake RPC client that looks up the answer to each call in `answers` by method name. If
   * the answer is an error, the call fails with that error.
   */
  function clientOf(answers: Readonly<Record<string, object>>): IpcClient {
    const call = (_: unknown, { name }: { name: string }): Promise<object> => {
      const answer = answers[name] ?? lacks('Method')
      return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)
    }
    return { call } as unknown as IpcClient
  }

  const ANSWERS = {
    getJournalState: { lastPromisedEpoch: 4, httpPort: 8480 },
    getEditLogManifest: { manifest: { logs, committedTxnId: 9 }, httpPort: 8480 },
    getJournalCTime: { resultCTime: 5 },
  }

  const fetch: SegmentFetch = async (url, { signal }, onBytes) => {
    if (url.includes('/jmx')) return onBytes(Buffer.from('{"beans":[{"LastWriterEpoch" : 3}]}'))
    if (url.includes('storageInfo=0')) {
      const words = "This node has namespaceId '7 and clusterId 'c1' but the requesting node"
      throw new FetchError(`403 ${words}`, 403)
    }
    // Hadoop refuses this segment because two of its files start at that txid.
    if (url.endsWith('segmentTxId=9')) throw new FetchError('500', 500)
    expect(url).toMatch(/getJournal\?jid=ns1&segmentTxId=6$/)
    await onBytes(encodeHeader(-66).slice(0, 3))
    await onBytes(Buffer.concat([encodeHeader(-66).slice(3), Buffer.alloc(99)]))
    if (signal.aborted) throw new FetchError('given up')
  }

  test.each([
    [
      'Hadoop 3.5 answers getStorageInfo',
      { getStorageInfo: { ...storage, layoutVersion: -67 } },
      -67,
    ],
    ['Hadoop 3.3 reveals them in an error message and a segment header', {}, -66],
    [
      'the peer is Hadoop 2.10, which lacks InterQJournalProtocol',
      { getStorageInfo: lacks('Protocol') },
      -66,
    ],
  ])(
    'askPeer finds the namespace and layout version of a peer: %s',
    async (_, answers, layoutVersion) => {
      const client = clientOf({ ...ANSWERS, ...answers })
      const tools = { client, fetch, signal: new AbortController().signal }
      const journal = { journalId: 'ns1', nameServiceId: undefined }
      const found = await askPeer(tools, { host: 'jn1', port: 8485 }, journal)
      expect(found).toMatchObject({ info: { ...storage, layoutVersion }, writerEpoch: 3 })
    },
  )

  test('askPeer reads the state of a peer from /jmx if Kerberos authorization denies the RPC calls', async () => {
    const told = {
      getEditLogManifestFromJournal: { manifest: { logs, committedTxnId: 9 }, httpPort: 8480 },
    }
    const refused = new RemoteException(
      'org.apache.hadoop.security.authorize.AuthorizationException',
      'User jn/jn0@R is not authorized',
      { errorDetail: 15, fatal: true },
    )
    const names = ['getJournalState', 'getEditLogManifest', 'getJournalCTime']
    const client = clientOf({ ...told, ...Object.fromEntries(names.map(name => [name, refused])) })
    const metrics =
      '{"beans":[{"LastWriterEpoch" : 3, "LastPromisedEpoch" : 4, "StorageInfos" : ' +
      '[ "{ClusterId=c1, CreationTime=5, NamespaceId=7, LayoutVersion=-66}" ]}]}'
    const spoken: SegmentFetch = (url, limits, onBytes) =>
      url.includes('/jmx') ? onBytes(Buffer.from(metrics)) : fetch(url, limits, onBytes)
    const tools = { client, fetch: spoken, signal: new AbortController().signal }
    const journal = { journalId: 'ns1', nameServiceId: undefined }
    expect(await askPeer(tools, { host: 'jn1', port: 8485 }, journal)).toMatchObject({
      ...{ info: { ...storage, layoutVersion: -66 }, writerEpoch: 3, promisedEpoch: 4 },
    })
  })
})

describe('listing the segments of a Hadoop JournalNode that has leftover in-progress segments', () => {
  const finalized = [{ startTxId: 1, endTxId: 4 }]
  const refusal = (text: string): RemoteException =>
    new RemoteException(
      'java.lang.IllegalStateException',
      `Invalid log manifest (log ${text})\n[]`,
      details,
    )

  test.each([
    {
      // The errors are Hadoop's: a leftover covers txids 5 to 12, and later segments start at 8.
      name: 'a single leftover segment',
      refusals: [
        '[5-? (in-progress)] overlaps [8,14]',
        '[5-? (in-progress)] overlaps [15-? (in-progress)]',
      ],
      since: [8, 15],
    },
    {
      // Hadoop copes with only one in-progress segment when it builds a manifest. It reports a
      // second one as overlapping the finalized copy of the same segment.
      name: 'one of several leftover segments',
      refusals: [
        '[5,9] overlaps [5-? (in-progress)]',
        '[12-? (in-progress)] overlaps [20-? (in-progress)]',
      ],
      since: [10, 20],
    },
  ])('wholeManifest skips $name by asking again from a later txid', async ({ refusals, since }) => {
    const begun = { startTxId: 20, endTxId: 25, isInProgress: true }
    const next = [...refusals]
    const asked: string[] = []
    const manifest = await wholeManifest((sinceTxid, inProgressOk) => {
      asked.push(`${sinceTxid} ${inProgressOk}`)
      if (!inProgressOk) return Promise.resolve({ manifest: { logs: finalized } })
      const text = next.shift()
      if (text !== undefined) return Promise.reject(refusal(text))
      return Promise.resolve({ manifest: { logs: [begun] } })
    })
    expect(manifest.logs).toEqual([...finalized, begun])
    expect(asked).toEqual(['0 true', ...since.map(txid => `${txid} true`), '0 false'])
  })

  test('wholeManifest fails if an error is not about overlapping segments, or if the same overlap is reported again', async () => {
    const same = refusal('[5-? (in-progress)] overlaps [20-? (in-progress)]')
    await expect(wholeManifest(() => Promise.reject(same))).rejects.toThrow('overlaps')
    const other = new Error('no')
    await expect(wholeManifest(() => Promise.reject(other))).rejects.toBe(other)
  })
})
