import { Configuration, IpcError } from '@baton/hadoop'
import { NetworkError, sleep, silentLogger as logger } from '@baton/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { isSuperuserAt, RemoteStalls } from './remote-stalls.ts'

const clock = {
  now: () => Date.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms)
    return () => clearTimeout(timer)
  },
}
const requests = []
const DROPPED = new NetworkError('ETIMEDOUT', '')
const fails = (ms, error) => () => sleep(clock, ms).then(() => Promise.reject(error))
const rpc = ms => async () => ({ call: () => sleep(clock, ms), close() {}, destroy() {} })
const web =
  (ms, bean = {}, properties = []) =>
  async () => ({
    send(request) {
      requests.push(String(Buffer.from(request)))
      const body = JSON.stringify({ beans: [bean], properties })
      const answer = `HTTP/1.1 200 \r\nContent-Length: ${body.length}\r\n\r\n${body}`
      clock.after(ms, () => this.onData(Buffer.from(answer)))
    },
    resume() {},
    destroy() {},
  })
const HIDDEN_RPC = fails(2000, new IpcError('connectTimeout', {}, '', { cause: DROPPED }))
const HIDDEN_WEB = fails(10_000, DROPPED)
const STUCK = rpc(600_000)

function observe(
  open,
  connect,
  { poll = fails(1000, new IpcError('timeout', {}, '')), ...more } = {},
) {
  vi.useFakeTimers({ now: 0 })
  requests.length = 0
  const [address, healthAddress] = [{ port: 8020 }, { port: 8021 }]
  const stalls = new RemoteStalls({
    runtime: { clock, logger },
    ipc: { open, poll },
    target: { conf: Configuration.fromEntries([]), address, healthAddress },
    web: { access: { clock, network: { connect } }, url: 'http://nn1' },
    ...more,
  })
  onTestFinished(() => {
    stalls.close()
    vi.useRealTimers()
  })
  return stalls
}

test.each([
  ['all ports answer', rpc(1), web(1), 0],
  ["a firewall hides the clients' port", HIDDEN_RPC, web(1), 2],
  ['a firewall hides the web port', rpc(1), HIDDEN_WEB, 2],
  ['calls are slow too, as between collections', rpc(600), HIDDEN_WEB, 10],
])('status waits no longer than it must if %s', async (_, open, connect, seconds) => {
  const stalls = observe(open, connect)
  const asked = stalls.ask(true, true).then(({ stall }) => [stall, Math.round(clock.now() / 1000)])
  await vi.advanceTimersByTimeAsync(30_000)
  expect(await asked).toEqual([null, seconds])
})

/** The first connection falls silent after one answer. Later ones come from `open`. */
function silentThen(open) {
  const call = vi.fn(() => new Promise(() => {})).mockResolvedValueOnce({})
  return vi.fn(open).mockResolvedValueOnce({ call, close() {}, destroy() {} })
}
const UNSYNCED = {
  JournalTransactionInfo: 'LastAppliedOrWrittenTxId: 8',
  NameJournalStatus: 'Written txid 7',
}
const unsynced = value => web(1, UNSYNCED, [{ key: 'dfs.namenode.edits.asynclogging', value }])

/** No client calls. `lengthAt` gives the length of the queue at the namespace lock. */
const queue = lengthAt =>
  web(1, {
    JournalTransactionInfo: 'LastAppliedOrWrittenTxId: 8',
    TopUserOpCounts: '{"windows":[]}',
    get FsLockQueueLength() {
      return lengthAt(clock.now())
    },
  })
const CONSTANT_QUEUE = queue(() => 13)
const MOVING_QUEUE = queue(ms => (ms % 6000 > 5000 ? 12 : 13))

test.each([
  ['none', 'a firewall drops the open connection', silentThen(rpc(1)), web(1)],
  ['none', 'a firewall begins to hide the port', silentThen(HIDDEN_RPC), web(1)],
  ['unknown', 'a second connection waits too', silentThen(STUCK), web(1)],
  ['unknown', 'the backlog is full', HIDDEN_RPC, web(1, { CallQueueLength: 1000 })],
  ['unknown', 'only the service port answers', STUCK, HIDDEN_WEB, { poll: async () => ({}) }],
  ['none', 'no port answers', STUCK, HIDDEN_WEB],
  ['namespaceLock', 'the queue at the lock never shrinks', rpc(1), CONSTANT_QUEUE],
  ['none', 'the queue shrinks only between the samples', rpc(1), MOVING_QUEUE],
  ['editLogSync', 'an edit stays unsynced', rpc(1), unsynced('true')],
  ['none', 'the NameNode does not sync every edit', rpc(1), unsynced('false')],
])('the stall after 15 s is "%s" if %s', async (cause, _, ...world) => {
  const stalls = observe(...world)
  await stalls.ask(true, false)
  await vi.advanceTimersByTimeAsync(15_000)
  expect((await stalls.ask(true, false)).stall?.cause ?? 'none').toBe(cause)
})

test('a NameNode whose last edit is confirmed is asked about its journal again only after a new edit', async () => {
  const bean = { ...UNSYNCED, NameJournalStatus: 'Written txid 8' }
  const stalls = observe(rpc(1), web(1, bean))
  await stalls.ask(true, false)
  await vi.advanceTimersByTimeAsync(15_000)
  expect(requests.filter(text => text.includes('NameJournalStatus'))).toHaveLength(1)
  bean.JournalTransactionInfo = 'LastAppliedOrWrittenTxId: 9'
  // An idle NameNode is read every 12 s, and the wait has to last for 10 s more.
  await vi.advanceTimersByTimeAsync(25_000)
  expect((await stalls.ask(true, false)).stall.cause).toBe('editLogSync')
})

test.each([1, 400])(
  'status waits for the verdict on one write if each request takes %i ms',
  async ms => {
    const bean = {
      ...UNSYNCED,
      NameJournalStatus: 'Written txid 8',
      TopUserOpCounts: '{"windows":[]}',
    }
    const poll = () => sleep(clock, ms).then(() => ({ eventsList: { syncTxid: 7 } }))
    const asked = observe(rpc(1), web(ms, bean), { poll }).ask(true, true, true)
    await vi.advanceTimersByTimeAsync(30_000)
    expect((await asked).stall?.cause).toBe('editLogSync')
  },
)

test.each([
  ['answered', 'silent', 1],
  ['silent', 'answered', 1],
  ['withheld', 'withheld', 0],
  ['withheld', 'answered', 0],
  ['silent', 'withheld', 0],
])(
  "a NameNode whose health check is %s, while its peer's is %s, gets %i calls that need a superuser",
  async (own, peer, count) => {
    const nodes = [own, peer].map(kind => ({ health: { kind } }))
    const poll = vi.fn(async () => ({ eventsList: { syncTxid: 8 } }))
    const bean = { ...UNSYNCED, NameJournalStatus: 'Written txid 8' }
    await observe(rpc(1), web(1, bean), { poll }).ask(true, false, isSuperuserAt(nodes[0], nodes))
    await vi.advanceTimersByTimeAsync(30_000)
    expect(poll).toHaveBeenCalledTimes(count)
  },
)
