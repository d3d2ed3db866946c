import { expect, test } from 'vitest'
import { Lane } from './lanes.ts'
import { Calls } from './libgssapi-calls.ts'

const FAILURE = 0x000d_0000
const KDC_UNREACHABLE = -1_765_328_228 >>> 0
const native = {
  display_status: () => 0,
  release_buffer: () => 0,
  hungKdcs: { watch: run => run() },
}

test('a KDC whose name gets no answer from a name server counts as silent', () => {
  const failWithEagain = minor => minor.fill(11) && FAILURE
  expect(() => new Calls(native, new Lane(1)).run(failWithEagain)).toThrow(
    expect.objectContaining({ isKdcSilent: true, message: expect.stringMatching(/name servers/) }),
  )
})

test('if one GSSAPI call finds the KDC unreachable, the calls already queued fail too, but new calls try the KDC again', async () => {
  const calls = new Calls(native, new Lane(1))
  let askedCount = 0
  const ask = {
    async: (minor: [number], done: (error: null, major: number) => void) => {
      askedCount += 1
      minor[0] = KDC_UNREACHABLE
      setImmediate(() => done(null, FAILURE))
    },
  }
  const found = await Promise.allSettled([1, 2, 3].map(() => calls.runOnThread(ask)))
  expect(found.map(({ reason }) => reason.isKdcSilent)).toEqual([true, true, true])
  expect(askedCount).toBe(1)
  await expect(calls.runOnThread(ask)).rejects.toMatchObject({ isKdcSilent: true })
  expect(askedCount).toBe(2)
})

test('a call that is given up while it waits for a thread never asks the KDC', async () => {
  const calls = new Calls(native, new Lane(1))
  const asked = []
  const ask = {
    async: (_minor, service, done) => setImmediate(() => asked.push(service) && done(null, 0)),
  }
  const ended = new AbortController()
  const first = calls.runOnThread(ask, 'first')
  const second = calls.until(ended.signal).runOnThread(ask, 'second')
  ended.abort()
  await expect(second).rejects.toThrow('given up')
  await first
  expect(asked).toEqual(['first'])
})
