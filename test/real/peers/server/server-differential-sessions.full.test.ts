/** Compares sessions, invalid bytes and four-letter words with Apache ZooKeeper. */
import { CreateMode, frame } from '@baton/jute'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  bytes,
  closeSession,
  create,
  exists,
  getChildren,
  getData,
  getEphemerals,
  ping,
  setData,
  sync,
  whoAmI,
} from './differential/operations.ts'
import { compare, startPair, type Pair } from './differential/pair.ts'
import { Side } from './differential/side.ts'

const TICK_MS = 300

let pair: Pair

beforeAll(async () => {
  pair = await startPair('sessions', [`tickTime=${TICK_MS}`])
})

afterAll(() => pair.stop())

describe('a connect request', () => {
  it('Baton limits the requested session timeout, and handles the protocol version and flags of a connect request, as ZooKeeper does', async () => {
    await compare(pair, async side => {
      for (const timeoutMs of [
        -1,
        0,
        1,
        599,
        600,
        601,
        3_599_999,
        3_600_000,
        3_600_001,
        2 ** 31 - 1,
      ]) {
        const a = await side.connect('a', { timeoutMs })
        await a.do(ping(), closeSession())
        await a.untilClosed()
      }
      for (const protocolVersion of [-1, 1, 77]) {
        await (await side.connect('v', { protocolVersion })).do(ping(), closeSession())
      }
      for (const readOnly of [true, false, 'absent'] as const) {
        await (await side.connect('r', { readOnly })).do(ping(), closeSession())
      }
      for (const trailing of [bytes('x'), Buffer.alloc(5000)]) {
        await (await side.connect('t', { trailing })).do(ping(), closeSession())
      }
      for (const password of [null, Buffer.alloc(0), Buffer.alloc(5, 1), Buffer.alloc(40)]) {
        await (await side.connect('p', { password })).do(ping(), closeSession())
      }
    })
  })

  it('the server answers requests that arrive in the same TCP write as the connect request', async () => {
    await compare(pair, async side => {
      const early = [create('/early'), getData('/early', true), setData('/early'), ping()]
      const a = await side.connect('a', { early })
      await a.do(whoAmI(), closeSession())
      await a.untilClosed()
    })
  })

  it('the server does not answer a connect request from a client that has seen a newer zxid than the server has', async () => {
    await compare(pair, async side => {
      const first = await side.connect('first')
      await first.do(create('/seen'), ping())
      await side.connect('same', { lastZxidSeen: first.lastZxid })
      await side.connect('ahead', { lastZxidSeen: first.lastZxid + 100 })
      const { sessionId: session, password } = first
      await side.connect('again', { session, password, lastZxidSeen: 2 ** 40 })
      await first.do(ping(), closeSession())
    })
  })

  it('a connect request resumes a session only with the right password', async () => {
    await compare(pair, async side => {
      const a = await side.connect('a')
      await a.do(create('/again', { flags: 1 }), getData('/again', true))
      const { sessionId: session, password } = a
      a.destroy()
      const b = await side.connect('b', { session, password, timeoutMs: 7777 })
      await b.do(getEphemerals('/'), setData('/again'), ping(), getData('/again', true))
      const c = await side.connect('c', { session, password, readOnly: 'absent' })
      await b.untilClosed()
      await c.do(setData('/again'), ping(), exists('/again'))
      c.destroy()
      for (const wrong of [Buffer.alloc(16), Buffer.alloc(16, 7), Buffer.alloc(3), null]) {
        await (await side.connect('wrong', { session, password: wrong })).untilClosed()
      }
      await (await side.connect('none', { session: 12345n, password })).untilClosed()
      await (await side.connect('minus', { session: -5n, readOnly: 'absent' })).untilClosed()
      const d = await side.connect('d', { session, password })
      await d.do(getEphemerals('/'), closeSession())
      await d.untilClosed()
      await (await side.connect('late', { session, password })).untilClosed()
    })
  })

  it('the server refuses to resume an expired session, and has deleted its ephemeral znodes', async () => {
    await compare(pair, async side => {
      const other = await side.connect('other')
      const a = await side.connect('a', { timeoutMs: 2 * TICK_MS })
      await a.do(create('/short', { flags: 1 }))
      await other.do(exists('/short', true), getChildren('/', true))
      const { sessionId: session, password } = a
      a.destroy()
      // Pings until the watch event arrives. Pings without an event are removed from the
      // transcript.
      for (let i = 0; i < 40 && !side.lines.some(line => line.includes('event')); i++) {
        await sleep(TICK_MS / 3)
        const count = side.lines.length
        await other.do(ping())
        const quiet = !side.lines.slice(count).some(line => line.includes('event'))
        if (quiet) side.lines.length = count
      }
      await (await side.connect('b', { session, password })).untilClosed()
      await other.do(exists('/short'), closeSession())
    })
  })
})

describe('a session', () => {
  it('closeSession ends the session, and the server drops the requests that follow it', async () => {
    await compare(pair, async side => {
      const a = await side.connect('a')
      await a.do(create('/last', { flags: 1 }))
      const begin = side.lines.length
      a.send(closeSession())
      a.send(create('/behind'))
      a.send(ping())
      await a.untilClosed()
      // If requests follow, ZooKeeper's reply races with its close, so only the close is certain.
      expect(side.lines.splice(begin).at(-1)).toBe('a < closed')
    })
    // A dropped request may or may not have used a zxid in ZooKeeper, so a new comparison starts
    // here.
    await compare(pair, async side => {
      const b = await side.connect('b')
      await b.do(exists('/last'), exists('/behind'), sync('/'), sync('bad'), sync(''))
      b.send(closeSession(), 4711)
      await b.untilClosed()
    })
  })

  it('each reply has the xid of its request, even if that xid is unusual or repeated', async () => {
    await compare(pair, async side => {
      const a = await side.connect('a')
      for (const xid of [0, 7, 7, 6, -3, 2 ** 31 - 1, -(2 ** 31)]) {
        a.send(exists('/zookeeper'), xid)
        await a.receive()
        a.send(create('/zookeeper'), xid)
        await a.receive()
      }
      a.send(ping(), 12)
      await a.receive()
      await a.do(ping())
    })
  })
})

/** Sends one frame and a ping, and records the replies or the close. */
async function probe(side: Side, type: number, body: Uint8Array): Promise<void> {
  const a = await side.connect('a')
  a.sendRaw(type, body)
  a.send(ping())
  for (let i = 0; i < 2; i++) if ((await a.receive()) === undefined) break
  a.destroy()
}

const KNOWN_READS = [3, 4, 6, 8, 12, 17, 18, 22, 101, 103, 104, 105, 106]
const KNOWN_WRITES = [1, 2, 5, 7, 14, 15, 19, 20, 21]

describe('operations that do not exist or are not for clients', () => {
  it.each([0, 10, 13, 23, 99, 108, 1000, -1, -2, -12, -(2 ** 31)])(
    'the server closes the connection after a request with opcode %d, as ZooKeeper does',
    async type => {
      for (const body of [Buffer.alloc(0), bytes('\0\0\0\u0002/x\0\0\0\0')]) {
        await compare(pair, async side => {
          const a = await side.connect('a')
          a.sendRaw(type, body)
          await a.untilClosed()
        })
      }
    },
  )
})

describe('request bodies that cannot be parsed', () => {
  it.each([...KNOWN_READS, ...KNOWN_WRITES, 9])(
    'a request with opcode %d and a malformed body is handled as in ZooKeeper',
    async type => {
      const bodies = [
        Buffer.alloc(0),
        Buffer.from('000000', 'hex'),
        Buffer.from('00000002', 'hex'),
        Buffer.from('0000000200', 'hex'),
        Buffer.from('fffffffe2f', 'hex'),
        Buffer.from('7fffffff2f', 'hex'),
        Buffer.from('000000022f78', 'hex'),
      ]
      for (const body of bodies) await compare(pair, side => probe(side, type, body))
    },
  )

  it('a read request with extra bytes after its body is handled as in ZooKeeper', async () => {
    await compare(pair, async side => {
      for (const type of [3, 4, 6, 8, 12, 9]) {
        await probe(side, type, Buffer.from('000000022f7800ffffffff', 'hex'))
      }
    })
  })
})

describe('hostile frames', () => {
  const cases: readonly (readonly [string, Buffer])[] = [
    ['a negative frame length', Buffer.from('ffffffff', 'hex')],
    ['a frame length of -2^31', Buffer.from('80000000', 'hex')],
    ['a frame length of 2^31 - 1', Buffer.from('7fffffff00', 'hex')],
    ['a frame length one byte above jute.maxbuffer', Buffer.from('00100000', 'hex')],
    ['an empty frame', Buffer.from('00000000', 'hex')],
    ['a frame with only half a request header', frame(Buffer.alloc(4))],
    ['a truncated connect request', frame(Buffer.alloc(20))],
    ['a connect request with a wrong password length', frame(Buffer.alloc(24, 0x7f))],
    ['an unknown four-letter word', Buffer.from('haha')],
  ]
  it.each(cases)(
    'the server reacts as ZooKeeper does if a client begins by sending %s',
    async (_, hostile) => {
      await compare(pair, async side => {
        const a = await side.open('a')
        a.write(hostile)
        await a.connectResponse()
      })
    },
  )
  it.each(cases)(
    'the server reacts as ZooKeeper does if a client with a session sends %s',
    async (_, hostile) => {
      await compare(pair, async side => {
        const a = await side.connect('a')
        a.write(hostile)
        await a.untilClosed()
      })
    },
  )

  it('the server accepts a frame of the largest allowed size', async () => {
    await compare(pair, async side => {
      const a = await side.connect('a')
      const overhead = 8 + 4 + 4 + 4 + 4 + 4 + 5 + 4 + 6 + 4
      const data = Buffer.alloc(0xfffff - overhead - '/big'.length, 1)
      await a.do(create('/big', { data }), exists('/big'))
      await a.do(create('/big2', { data: Buffer.alloc(0xfffff, 1) }))
    })
  })
})

/** Removes the numbers and names that differ from run to run. */
function shapeOf(text: string): string {
  return (
    text
      .replace(/^(Zookeeper version: |zk_version\t).*$/gm, '$1…')
      .replace(/^(zk_\w+\t)[-\d.E]+$/gm, '$1…')
      .replace(/\d+(\.\d+)?\/\d+(\.\d+)?\/\d+(\.\d+)?/g, 'a/b/c')
      .replace(/^(Received|Sent|Zxid|clientPort|data\w+)(: |=).*/gm, '$1')
      // Only the keys of `envi` are compared, and only Baton has `node.version`.
      .replace(/^node\.version=.*\n/gm, '')
      .replace(/^(zookeeper|host|java|os|user)(\.[\w.]+)=.*/gm, '$1$2')
      // ZooKeeper also lists a set that has become empty, if a tick has passed since it was used.
      .replace(/^0 expire at .*\n/gm, '')
      .replace(/ Sets \(\d+\)/g, ' Sets (…)')
      .replace(/expire at .*:$/gm, 'expire at …')
      .replace(/0x[0-9a-f]{6,}/g, '0x…')
      .replace(/\b(est|lresp|llat|minlat|avglat|maxlat|lzxid)=\w+/g, '$1')
      .replace(/\/[\d.]+:\d+/g, '/client')
  )
}

describe('four-letter words', () => {
  it('Baton answers four-letter words as ZooKeeper does', async () => {
    await compare(
      pair,
      async side => {
        const a = await side.connect('a')
        await a.do(create('/words'), exists('/words', true))
        const refused = ['cons', 'dump', 'envi', 'wchs', 'wchc', 'wchp', 'dirs', 'crst', 'srst']
        for (const word of ['ruok', 'srvr', 'stat', 'isro', 'conf', ...refused, 'hash', 'gtmk']) {
          // The lines are sorted, because Java lists connections in the order of a hash set.
          const lines = shapeOf(await side.word(word))
            .split('\n')
            .toSorted()
          side.log(`${word}: ${lines.join('\n')}`)
        }
        side.log(`telnet: ${await side.word(Buffer.from('fff4fffd', 'hex'))}`)
        side.log(`ruok and more: ${await side.word('ruok and more')}`)
        side.log(`with a line end: ${await side.word('ruok\n')}`)
      },
      [
        {
          why: "telnet's interrupt is no word that a whitelist could name",
          apache: 'telnet: telnet close is not executed because it is not in the whitelist.\n',
          baton: 'telnet: ',
        },
      ],
    )
  })

  it('Baton answers four-letter words as ZooKeeper does when the whitelist allows all of them', async () => {
    const open = await startPair('words', ['4lw.commands.whitelist=*'])
    try {
      await compare(open, async side => {
        const a = await side.connect('a')
        await a.do(create('/e', { flags: CreateMode.ephemeral }), getData('/e', true), getData('/'))
        const watches = ['wchs', 'wchc', 'wchp', 'gtmk']
        for (const word of ['envi', 'conf', 'cons', 'stat', ...watches, 'dump', 'srst', 'crst']) {
          // The lines are sorted, because Java lists connections in the order of a hash set.
          const text = await side.word(word)
          expect(text).not.toContain('whitelist')
          const lines = shapeOf(text).split('\n').toSorted()
          side.log(`${word}: ${lines.join('\n')}`)
        }
        side.log(
          shapeOf(await side.word('cons'))
            .split('\n')
            .toSorted()
            .join('\n'),
        )
      })
    } finally {
      await open.stop()
    }
  })

  it("every key in Baton's mntr output also exists in ZooKeeper's, and the keys that monitoring tools read are present", async () => {
    const keys = await Promise.all(
      [pair.apache, pair.baton].map(async ({ client }) => {
        const text = await new Side(client.port).word('mntr')
        return text.split('\n').map(line => line.split('\t')[0] ?? '')
      }),
    )
    const [apache = [], baton = []] = keys
    expect(baton.filter(key => !apache.includes(key))).toEqual([])
    for (const key of ['version', 'server_state', 'avg_latency', 'znode_count', 'watch_count']) {
      expect(baton).toContain(`zk_${key}`)
    }
  })
})
