import { expect, test } from 'vitest'
import { admit, logIn } from './login-exchange.ts'
import { ReadAhead } from './read-ahead.ts'

/** Logs in with one token of this size, and returns the result of the accepting server. */
async function logInWith(sizeKib) {
  const ends = [1, 0].map(peer => ({
    send: bytes => ends[peer].onData(bytes),
    pause() {},
    resume() {},
  }))
  const [learner, server] = ends.map(end => new ReadAhead(end))
  const tokens = [new Uint8Array(sizeKib * 1024)]
  const [admitted] = await Promise.allSettled([
    admit(server, { user: 'zk', evaluate: async () => undefined }, () => true),
    logIn(learner, { evaluate: async () => tokens.pop() }),
  ])
  return admitted
}

test('the quorum login admits a ticket of 64 KiB with its authenticator, and refuses a far larger token', async () => {
  expect((await logInWith(65)).value).toBe('zk')
  expect((await logInWith(100)).reason.message).toContain('invalid login packet')
})
