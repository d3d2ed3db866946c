import { IpcError, RemoteException } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { askJournalEnds } from './journal-ends.ts'

const address = { host: 'jn1', port: 8485 }
const failure = (code, cause) => new IpcError(code, address, code, { cause })
const remote = className => new RemoteException(className, 'no', { fatal: false })
const ending = (endTxId, committedTxnId) => ({ logs: [{ endTxId }], committedTxnId })

/** Asks one JournalNode, which gives these answers in turn. Time passes only between the tries. */
async function ask(...answers) {
  let nowMs = 0
  const clock = {
    now: () => nowMs,
    after: (delayMs, act) => {
      const timer = setImmediate(() => {
        if (delayMs >= 1000) return
        nowMs += delayMs
        act()
      })
      return () => clearImmediate(timer)
    },
  }
  const scans = []
  const askManifest = async (_ipc, _address, { inProgressOk }) => {
    scans.push(inProgressOk)
    const answer = answers[Math.min(scans.length, answers.length) - 1]
    if (answer instanceof Error) throw answer
    return answer
  }
  const journal = { journalNodes: [address], askManifest }
  const query = { sinceTxid: 10, wantedTxid: 20, limitMs: 1000 }
  const [end] = await askJournalEnds({ clock, journal }, query)
  return { ...end, scans }
}

test.each([
  ['needs no scan if a finalized segment is enough', [ending(20)], 20, [false]],
  ['includes the open segment otherwise', [ending(12), ending(15)], 15, [false, true]],
  ['includes a txid that it knows to be committed', [ending(12, 25)], 25, [false]],
  ['lies before the question if it has nothing newer', [{ logs: [] }], 9, [false, true]],
  ['is asked for again after a reset', [failure('reset'), ending(20)], 20, [false, false]],
  ['is asked for again while it refuses', [failure('refused'), ending(20)], 20, [false, false]],
])("a JournalNode's last txid %s", async (_, answers, lastTxid, scans) => {
  expect(await ask(...answers)).toEqual({ name: 'jn1:8485', lastTxid, scans })
})

test.each([
  ['refuses connections', failure('refused'), true],
  ['is silent', failure('timeout'), true],
  ['accepts no connection', failure('connectTimeout'), true],
  ['closes the connection', failure('closed'), true],
  ['keeps resetting connections', failure('reset'), true],
  ['has no route', failure('unreachable', new NetworkError('EHOSTUNREACH', address, '')), true],
  ['is not formatted', remote('qjournal.protocol.JournalNotFormattedException'), true],
  ['denies the controller', remote('security.AccessControlException'), false],
  ['has a name that does not resolve', failure('unknownHost'), false],
  ['cannot be logged in to', failure('login'), false],
  [
    'meets a lack of descriptors',
    failure('unreachable', new NetworkError('EMFILE', address, '')),
    false,
  ],
])('whether a JournalNode that %s counts as absent', async (_, error, isAbsent) => {
  expect((await ask(error)).isAbsent === true).toBe(isAbsent)
})

test('a JournalNode that returns while a slow one completes the majority is asked again', async () => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const clock = {
    now: () => Date.now(),
    after: (delayMs, act) => {
      const timer = setTimeout(act, delayMs)
      return () => clearTimeout(timer)
    },
  }
  const journalNodes = [
    { host: 'current', port: 1, opensMs: 0, callMs: 0, txid: 20 },
    { host: 'slow', port: 1, opensMs: 0, callMs: 1500, txid: 15 },
    { host: 'late', port: 1, opensMs: 1200, callMs: 0, txid: 15 },
  ]
  const askManifest = async (_ipc, { opensMs, callMs, txid }) => {
    if (clock.now() < opensMs) throw failure('refused')
    await new Promise(resolve => clock.after(callMs, resolve))
    return ending(txid)
  }
  const query = { sinceTxid: 10, wantedTxid: 20, limitMs: 1000 }
  const asked = askJournalEnds({ clock, journal: { journalNodes, askManifest } }, query)
  await vi.advanceTimersByTimeAsync(10_000)
  expect((await asked)[2].lastTxid).toBe(15)
})
