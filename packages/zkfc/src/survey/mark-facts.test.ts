import { Configuration, IpcError, RemoteException } from '@baton/hadoop'
import { NetworkError, sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { describe, expect, test } from 'vitest'
import { judgeMark } from '../core/edit-log/mark.ts'
import { askPresence } from './journal-ends.ts'
import { fetchFinalizedChange, fetchHistory, fetchMarkFacts } from './mark-facts.ts'

const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
const OWN_LIST = 'qjournal://jn0;jn1;jn2/c'
const MARK = { txid: 50, namespace: 'CID/1/7' }
const SILENT = { afterMs: Infinity }
const REFUSED = { error: new IpcError('refused', {}, 'refused') }
const DENIED = { error: new RemoteException('AccessControlException', 'denied', {}) }
const NAME_NODE = { clusterID: 'CID', namespceID: 1, cTime: 7, lastTxid: 30, list: OWN_LIST }

/**
 * Runs `fetch` against scripted daemons, and returns its result and its duration. A JournalNode is its
 * last txid, or has `segments`, an `error`, a delay `afterMs`, or a port that opens at `startsMs`.
 * With `resets`, its first call fails.
 */
async function run(fetch, { journalNodes = [], nameNode: changes, limitMs = 1000, ...site } = {}) {
  const nameNode = { ...NAME_NODE, ...changes }
  const scripts = journalNodes.map(one =>
    typeof one === 'number' ? { segments: [[1, one]] } : one,
  )
  const sim = new Simulation({ seed: 1 })
  const calls = []
  let outcome
  sim.host('nn1').spawn('zkfc', async ({ clock, network }) => {
    await network.listen({ host: 'nn1', port: 9870 }, link => serveWeb(link, nameNode))
    const answer = async (host, { afterMs = 0, startsMs = 0, resets, error }, { rpcTimeoutMs }) => {
      calls.push(host)
      if (resets && calls.indexOf(host) === calls.length - 1) throw new IpcError('reset', {}, '')
      if (sim.now < startsMs) throw REFUSED.error
      await sleep(clock, Math.min(afterMs, rpcTimeoutMs))
      if (afterMs > rpcTimeoutMs) throw new IpcError('timeout', {}, 'no answer')
      if (error !== undefined) throw error
    }
    const journal = {
      journalNodes: scripts.map((_, at) => ({ host: `jn${at}`, port: 8485 })),
      configured: [{ host: 'all', port: 8485 }],
      async askManifest(_ipc, { host }, { sinceTxId, inProgressOk }, limits) {
        const { segments = [], open = [], ...script } = scripts[Number(host.slice(2))]
        await answer(host, script, limits)
        const listed = [...segments, ...(inProgressOk ? open : [])]
        const logs = listed.map(([startTxId, endTxId]) => ({ startTxId, endTxId }))
        return { logs: logs.filter(({ endTxId }) => endTxId >= sinceTxId) }
      },
      survey: async (_ipc, _web, limits) =>
        scripts.map(script => (script.error || !(limits.limitMs > 0) ? undefined : script)),
    }
    const resolve = async host => {
      if (site.ips?.[host] === undefined) throw new NetworkError('ENOTFOUND', { host }, 'unknown')
      return site.ips[host]
    }
    const keys = { [SHARED_EDITS]: OWN_LIST, ...site.keys }
    const sources = {
      clock,
      journal,
      network: { resolve },
      ipc: {
        poll: (_address, _method, _request, limits) =>
          answer('nn1', nameNode, limits).then(() => ({ info: { storageInfo: nameNode } })),
      },
      local: { conf: Configuration.fromEntries(Object.entries(keys)) },
      web: { url: 'http://nn1:9870', access: { clock, network } },
      readMark: site.readMark ?? (async () => MARK),
    }
    const result = await fetch(sources, limitMs)
    outcome = { result, tookMs: Math.round(sim.now / 100) * 100, calls }
  })
  await sim.runUntil(() => outcome !== undefined, { limitMs: 60_000 })
  await sim.runFor(10_000)
  return outcome
}

function serveWeb(
  link,
  { list, lastTxid, segmentTxid, upgrade = null, command, lacks = 'nothing' },
) {
  const bean = {
    JournalTransactionInfo: `{"LastAppliedOrWrittenTxId":"${lastTxid}","MostRecentCheckpointTxId":"${lastTxid}"}`,
    NameJournalStatus: `Writing segment beginning at txid ${segmentTxid}. Written txid ${lastTxid}`,
    RollingUpgradeStatus: upgrade,
    SystemProperties: [{ key: 'sun.java.command', value: command }],
  }
  link.onData = bytes => {
    const request = new TextDecoder().decode(bytes)
    const properties = list === undefined ? [] : [{ key: SHARED_EDITS, value: list }]
    const body = JSON.stringify({ beans: [bean], properties })
    const status = request.includes(lacks) ? 403 : 200
    link.send(Buffer.from(`HTTP/1.1 ${status} -\r\nContent-Length: ${body.length}\r\n\r\n${body}`))
    link.close()
  }
}

async function check(site) {
  const { result, ...rest } = await run(fetchMarkFacts, site)
  return { ...judgeMark(result), ...rest }
}

describe('the check of the mark', () => {
  test.each([
    ['all have the mark', [50, 50, 50], 'intact', 0],
    ['a host is lost', [50, SILENT, 50], 'intact', 0],
    ['one lags and one denies the controller', [50, 30, DENIED], 'intact', 0],
    ['one lags, and one is down', [50, 30, REFUSED], 'intact', 0],
    ['one lags, and one is silent', [50, 30, SILENT], 'intact', 1000],
    ['the mark is in an open segment', [{ open: [[41, 50]] }], 'intact', 0],
    ['most deny the controller', [50, DENIED, DENIED], 'unknown', 0],
    [
      'one opens its port late',
      [50, REFUSED, { segments: [[1, 50]], startsMs: 400 }],
      'intact',
      500,
    ],
    [
      'one starts while another is silent',
      [50, SILENT, { segments: [[1, 50]], startsMs: 2200 }],
      'intact',
      2500,
    ],
    ['one answers slowly', [50, SILENT, { segments: [[1, 30]], afterMs: 1500 }], 'intact', 4000],
  ])('does not ask the NameNode if %s', async (_, journalNodes, kind, tookMs) => {
    const outcome = await check({ journalNodes })
    expect([outcome.kind, outcome.tookMs]).toEqual([kind, tookMs])
    expect(outcome.calls).not.toContain('nn1')
  })

  test.each([
    ['there is no mark', async () => 'none', 'intact', 0],
    ['the coordination service is silent', () => new Promise(() => {}), 'unanswered', 5000],
  ])('asks no JournalNode if %s', async (_, readMark, kind, tookMs) => {
    expect(await check({ journalNodes: [30], readMark })).toEqual({ kind, tookMs, calls: [] })
  })

  test.each([
    ['start', { startsMs: 300 }, { startsMs: 300, afterMs: 20 }],
    ['answer', { afterMs: 3000 }, { afterMs: 3020 }],
  ])('hears both of two old copies that %s together', async (_, first, second) => {
    const old = { segments: [[1, 30]] }
    const journalNodes = [{ ...old, ...first }, { ...old, ...second }, 50]
    expect((await check({ journalNodes })).kind).toBe('missing')
  })

  test('stops asking once it has its answer', async () => {
    expect((await check({ journalNodes: [50, REFUSED, 50] })).calls).toEqual(['jn0', 'jn1', 'jn2'])
  })

  test.each([
    ['refuse connections', REFUSED, 1000],
    ['are silent', SILENT, 5000],
  ])('does not pass if most JournalNodes %s', async (_, absent, tookMs) => {
    const outcome = await check({ journalNodes: [50, absent, absent] })
    expect(outcome).toMatchObject({ kind: 'noMajority', tookMs })
    expect(outcome.calls.filter(host => host === 'jn0')).toHaveLength(1)
  })

  test('finds the old files of JournalNodes that start late, and where their edits end', async () => {
    const late = { segments: [[1, 31]], startsMs: 2200 }
    const { text } = await check({ journalNodes: [REFUSED, late, late], limitMs: 5000 })
    expect(text).toContain('edits 32 to 50 are missing on jn1:8485, jn2:8485')
  })

  test('does not miss a restored host, which resets the old connection', async () => {
    const restored = { segments: [[1, 30]], resets: true }
    expect((await check({ journalNodes: [50, 30, restored] })).kind).toBe('missing')
  })

  test('names a JournalNode that may have the missing edits, but denies the controller', async () => {
    const { text } = await check({ journalNodes: [30, 30, DENIED] })
    expect(text).toContain('They may be on jn2:8485')
  })

  test('gives a slow JournalNode time to say that it has the missing edits', async () => {
    const slow = { segments: [[1, 50]], afterMs: 3000 }
    const { text } = await check({ journalNodes: [20, 20, slow] })
    expect(text).toMatch(/edits 31 to 50 .* They are on jn2:8485/)
  })
})

describe('if most JournalNodes lack the mark', () => {
  const journalNodes = [30, 30, 30]

  test.each([
    ['is behind too', {}, 'missing'],
    ['has a new cluster id', { clusterID: 'NEW' }, 'intact'],
    ['was formatted again', { namespceID: 2 }, 'intact'],
    ['has rolled an upgrade back', { cTime: 6 }, 'intact'],
    [
      'has rolled a rolling upgrade back',
      { command: 'NameNode -rollingUpgrade rollback' },
      'intact',
    ],
    ['runs with other JournalNodes', { list: 'qjournal://new/c' }, 'intact'],
    ['does not name its JournalNodes', { lacks: '/conf' }, 'missing'],
    ['is busy', SILENT, 'unanswered'],
    ['accepts no connection', { error: new IpcError('connectTimeout', {}, '') }, 'unanswered'],
    ['is down', REFUSED, 'unknown'],
    ['denies the controller', DENIED, 'unknown'],
  ])('the NameNode decides: it %s', async (_, nameNode, kind) => {
    expect((await check({ journalNodes, nameNode })).kind).toBe(kind)
  })

  test.each([
    ['has the edits in its image', { lastTxid: 50 }, 'intact'],
    ['does not name its txid', { lacks: 'JournalTransactionInfo' }, 'unknown'],
  ])('they are not asked again if the NameNode %s', async (_, nameNode, kind) => {
    const outcome = await check({ journalNodes: [30], nameNode })
    expect([outcome.kind, outcome.calls]).toEqual([kind, ['jn0', 'jn0', 'nn1']])
  })

  const LEFT = { segments: [[1, 30]], hasLeftSegment: true }

  test.each([
    ['the others have the mark', [LEFT, 30, 50], 'intact'],
    ['the others lack it', [LEFT, 30, 30], 'missing'],
    ['no majority is left', [LEFT, LEFT, 50], 'unknown'],
    ['the NameNode would wait for an absent one', [LEFT, 30, REFUSED], 'missing'],
    ['the NameNode need not wait for an absent one', [LEFT, 30, 30, 50, REFUSED], 'intact'],
  ])('one that knows of its loss stays out of the recovery: %s', async (_, ends, kind) => {
    expect((await check({ journalNodes: ends })).kind).toBe(kind)
  })
})

describe('absent JournalNodes hold back only a NameNode that is known to use them', () => {
  const journalNodes = [REFUSED, REFUSED]
  const keys = { 'dfs.namenode.edits.qjournals.resolution-enabled': 'true' }
  const ips = { jn0: ['192.0.2.1', '2001:db8::1'], jn1: ['192.0.2.2'] }

  test.each([
    ['another list', { nameNode: { list: 'qjournal://new/c' } }, 'intact'],
    ['a list without the key', { nameNode: { list: undefined } }, 'unknown'],
    ['a closed web page', { nameNode: { lacks: '/conf' } }, 'unknown'],
    [
      'a name with a new address',
      { keys, ips: { ...ips, all: ['192.0.2.1', '192.0.2.9'] } },
      'unknown',
    ],
    ['a name that does not resolve', { keys, ips }, 'unknown'],
    [
      'a name with the same addresses',
      { keys, ips: { ...ips, all: ['192.0.2.1', '192.0.2.2'] } },
      'noMajority',
    ],
  ])('the verdict with %s', async (_, site, kind) => {
    expect((await check({ journalNodes, ...site })).kind).toBe(kind)
  })
})

test('the wait for absent JournalNodes ends as soon as a majority is back, whatever they have', async () => {
  const journalNodes = [30, SILENT, { startsMs: 7200 }]
  const { result, tookMs } = await run(askPresence, { journalNodes, limitMs: 20_000 })
  expect([result.map(({ isAbsent }) => isAbsent), tookMs]).toEqual([
    [undefined, true, undefined],
    7500,
  ])
})

describe('the history of the NameNode', () => {
  const { namespace } = MARK

  test.each([
    [{ segmentTxid: 21 }, { namespace, isRollingUpgrade: false, segmentTxid: 21 }],
    [{ upgrade: { finalizeTime: 0 } }, { namespace, isRollingUpgrade: true }],
    [{ lacks: 'NameJournalStatus' }, { namespace, isRollingUpgrade: false }],
    [{ lacks: 'RollingUpgradeStatus' }, undefined],
    [SILENT, undefined],
  ])('with %j is %j', async (nameNode, history) => {
    expect((await run(fetchHistory, { nameNode })).result).toEqual(history)
  })
})

describe('the last change in a finalized segment', () => {
  const having = (...ends) => ({ segments: ends.map((end, at) => [(ends[at - 1] ?? 0) + 1, end]) })

  test.each([
    ['comes before the edit that closes the segment', [having(60)], 59],
    ['is in no segment that was only opened and closed', [having(60, 62, 64)], 59],
    ['is the only one of a segment', [having(60, 63)], 62],
    ['is the newest that any JournalNode has', [having(60), having(60, 70), REFUSED, SILENT], 69],
    ['is not in the open segment', [{ open: [[41, 60]] }], 0],
    ['is not sought up to the mark', [having(50)], 0],
    ['is unknown without an answer', [REFUSED, SILENT], undefined],
  ])('%s', async (_, journalNodes, txid) => {
    expect((await run(fetchFinalizedChange, { journalNodes })).result).toBe(txid)
  })

  test.each([
    ['none', 9],
    [undefined, undefined],
  ])('with the mark %s is %s', async (mark, txid) => {
    const site = { journalNodes: [having(10)], readMark: async () => mark }
    expect((await run(fetchFinalizedChange, site)).result).toBe(txid)
  })
})
