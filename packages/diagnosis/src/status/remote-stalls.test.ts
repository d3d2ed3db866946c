import { Configuration, IpcError } from '@baton/hadoop'
import { NetworkError, sleep, silentLogger as logger } from '@baton/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RemoteStalls } from './remote-stalls.ts'

const clock = {
  now: () => Date.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms)
    return () => clearTimeout(timer)
  },
}
const DROPPED = new NetworkError('ETIMEDOUT', '')
const fails = (ms, error) => () => sleep(clock, ms).then(() => Promise.reject(error))
const rpc = ms => async () => ({ call: () => sleep(clock, ms), close() {}, destroy() {} })
const web = ms => async () => ({
  send() {
    clock.after(ms, () => this.onData(Buffer.from('HTTP/1.1 404 \r\nContent-Length: 0\r\n\r\n')))
  },
  resume() {},
  destroy() {},
})

test.each([
  ['all ports answer', rpc(1), web(1), 0],
  [
    "a firewall hides the clients' port",
    fails(2000, new IpcError('connectTimeout', {}, '', { cause: DROPPED })),
    web(1),
    2,
  ],
  ['a firewall hides the web port', rpc(1), fails(10_000, DROPPED), 2],
  ['calls are slow too, as between collections', rpc(600), fails(10_000, DROPPED), 10],
])('status waits no longer than it must if %s', async (_, open, connect, seconds) => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const stalls = new RemoteStalls({
    runtime: { clock, logger },
    ipc: { open },
    target: { conf: Configuration.fromEntries([]), address: { port: 8020 } },
    web: { access: { clock, network: { connect } }, url: 'http://nn1' },
  })
  const asked = stalls.ask(true, true).then(({ stall }) => [stall, Math.round(clock.now() / 1000)])
  await vi.advanceTimersByTimeAsync(30_000)
  stalls.close()
  expect(await asked).toEqual([null, seconds])
})
