/** Tests each entry of `WANTED_DIFFERENCES` that a client's requests can show. */
import { OpCode } from '@baton/jute'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  create,
  createContainer,
  createTtl,
  getData,
  multi,
  multiRead,
  ping,
  sasl,
} from './differential/operations.ts'
import { run, startPair, type Pair, type Script } from './differential/pair.ts'

let pair: Pair

beforeAll(async () => {
  pair = await startPair('on-purpose')
})

afterAll(() => pair.stop())

/** Runs the script on both servers, and returns the lines of each transcript that match `about`. */
async function answers(
  about: RegExp,
  script: Script,
): Promise<{ apache: string[]; baton: string[] }> {
  const [apache, baton] = await Promise.all([
    run(pair.apache.client.port, script),
    run(pair.baton.client.port, script),
  ])
  const pick = (lines: readonly string[]): string[] => lines.filter(line => about.test(line))
  return { apache: pick(apache.lines), baton: pick(baton.lines) }
}

describe('unlike in ZooKeeper', () => {
  it('a reconnect with a wrong session password does not close the connection that owns the session', async () => {
    const found = await answers(/^owner < (?!version)/, async side => {
      const owner = await side.connect('owner')
      const thief = await side.connect('thief', { session: owner.sessionId })
      await thief.untilClosed()
      await owner.do(ping())
    })
    expect(found).toEqual({ apache: ['owner < closed'], baton: ['owner < reply -2 zxid +1 err 0'] })
  })

  it('Baton refuses a createSession operation that a client sends as an ordinary request', async () => {
    const found = await answers(/^a </, async side => {
      const a = await side.connect('a')
      a.sendRaw(OpCode.createSession, Buffer.from('00001388', 'hex'))
      await a.receive()
    })
    expect(found.baton[1]).toBe('a < reply 1 zxid -1 err -6')
    expect(found.apache[1]).not.toBe(found.baton[1])
  })

  it('Baton answers a multiRead that contains a write with an error reply that has no body', async () => {
    const found = await answers(/^a < reply 1 /, async side => {
      const a = await side.connect('a')
      await a.do(multiRead(create('/no')), ping())
    })
    expect(found.baton).toEqual(['a < reply 1 zxid +1 err -5'])
    expect(found.apache[0]).toMatch(/^a < reply 1 zxid \+1 err -5/)
  })

  it('a multi whose create has no ACL list is refused and uses up a zxid, like any refused write', async () => {
    const found = await answers(/^a < reply 1 /, async side => {
      await (await side.connect('a')).do(multi(create('/no', { acl: null })))
    })
    expect(found).toEqual({
      apache: ['a < reply 1 zxid +1 err -5'],
      baton: ['a < reply 1 zxid +2 err -5'],
    })
  })

  it('a SASL packet without a token is treated as an empty token', async () => {
    const found = await answers(/^a < (?!version)/, async side => {
      await (await side.connect('a')).do(sasl(null))
    })
    expect(found).toEqual({
      apache: ['a < closed'],
      baton: ['a < reply 1 zxid 0 err 0 {"token":null}'],
    })
  })

  it('a container znode that was created with the ephemeral flag accepts children immediately after its creation', async () => {
    const found = await answers(/^a < reply 1 /, async side => {
      const a = await side.connect('a')
      await a.do(multi(createContainer('/box', { flags: 1 }), create('/box/a')))
    })
    expect(found.apache[0]).toContain('"err":-108')
    expect(found.baton[0]).toContain('"path":"/box/a"')
  })

  it('Baton refuses a createTTL request that has neither a TTL mode nor a TTL value, and keeps serving', async () => {
    const found = await answers(/^a < /, async side => {
      const a = await side.connect('a')
      await a.do(createTtl('/no', { flags: 0, ttl: -1 }), getData('/no'), ping())
    })
    expect(found.baton.slice(1)).toEqual([
      'a < reply 1 zxid +2 err -8',
      'a < reply 2 zxid +2 err -101',
      'a < reply -2 zxid +2 err 0',
    ])
    // ZooKeeper logs a txn that it cannot apply and stops serving, so this test must be the last.
    expect(found.apache.slice(1).join()).toMatch(/^a < (closed|silent)$/)
  })
})
