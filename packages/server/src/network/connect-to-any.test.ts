import { NetworkError } from '@baton/runtime'
import type { Address, Connection, Network } from '@baton/runtime'
import { expect, test } from 'vitest'
import { connectToAny } from './connect-to-any.ts'

const WAYS = ['a', 'b', 'c'].map(host => ({ host, port: 2888 }))

/** Connects with the given outcome per host. A host without an outcome never answers. */
function connect(answers: Readonly<Record<string, string>>): Promise<Connection> {
  const network = {
    connect: ({ host, port }: Address): Promise<Connection> => {
      const answer = answers[host]
      if (answer === undefined) return new Promise(() => {})
      if (answer === 'open') return Promise.resolve({ remote: { host, port } } as Connection)
      return Promise.reject(new NetworkError(answer, { host, port }, answer))
    },
  } as Network
  const clock = {
    after: (_: number, run: () => void) => {
      const timer = setTimeout(run, 1)
      return () => clearTimeout(timer)
    },
  }
  return connectToAny({ network, clock }, WAYS, { timeoutMs: 5_000 })
}

test.each([
  [{ a: 'open', b: 'open' }, 'a'],
  [{ a: 'ECONNREFUSED', b: 'open' }, 'b'],
  [{ b: 'ENOTFOUND', c: 'open' }, 'c'],
])(
  'if the addresses of a server respond with %j, the connection to %s is used',
  async (answers, host) => {
    expect((await connect(answers)).remote.host).toBe(host)
  },
)

test('connecting to a server with several addresses fails with ECONNREFUSED only if every address refuses', async () => {
  const gone = { a: 'ECONNREFUSED', b: 'ECONNREFUSED', c: 'ECONNREFUSED' }
  await expect(connect(gone)).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  const cut = { ...gone, b: 'ETIMEDOUT' }
  await expect(connect(cut)).rejects.toMatchObject({ code: 'ETIMEDOUT' })
})
