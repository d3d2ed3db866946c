import { EventType, FrameDecoder, ReplyHeader, WatcherEvent } from '@baton/jute'
import { frame, Reader } from '@baton/jute'
import { TimeShare, type CloseCause, type Connection } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { OWN_SCHEMES } from '../../core/tree/acl.ts'
import { ServerMetrics } from '../../metrics/metrics.ts'
import { ServerCnxn, type CnxnHost } from './server-cnxn.ts'

const MARK_BYTES = 1000

/** An in-memory connection that records its writes and whether it is paused. */
class FakeConnection implements Connection {
  readonly remote = { host: '10.0.0.9', port: 4000 }
  readonly local = { host: '10.0.0.1', port: 2181 }
  readonly writes: Buffer[] = []
  queuedBytes = 0
  paused = false
  ended: string | undefined
  onData: (bytes: Uint8Array) => void = () => {}
  onDrain: () => void = () => {}
  onClose: (cause: CloseCause) => void = () => {}
  send(bytes: Uint8Array): boolean {
    this.writes.push(Buffer.from(bytes))
    this.queuedBytes += bytes.length
    return this.queuedBytes <= MARK_BYTES
  }
  pause(): void {
    this.paused = true
  }
  resume(): void {
    this.paused = false
  }
  close(reason?: string): void {
    this.ended = `closed: ${reason}`
  }
  destroy(reason?: string): void {
    this.ended = `destroyed: ${reason}`
  }
}

interface World {
  readonly link: FakeConnection
  readonly cnxn: ServerCnxn
  readonly frames: Buffer[]
  readonly words: string[]
  closedCount: number
  dirty: ServerCnxn[]
  wait: boolean
}

/** Creates a connection whose server echoes every request. */
function world(afterTurn = run => run()): World {
  const link = new FakeConnection()
  const frames: Buffer[] = []
  const words: string[] = []
  const state = { link, frames, words, closedCount: 0, dirty: [] as ServerCnxn[], wait: false }
  const host: CnxnHost = {
    frameBytesMax: 10_000,
    outputQueueBytesMax: 5000,
    aclRules: { skipAcl: false, aclSchemes: OWN_SCHEMES },
    onConnectRequest: (_cnxn, payload) => void frames.push(payload),
    onSessionCreated: () => {},
    onRequest: (cnxn, payload) => {
      frames.push(payload)
      cnxn.beginReply(frames.length, 7).raw(payload)
      cnxn.endReply(0)
    },
    allowsWord: () => true,
    onFourLetterWord: word => {
      words.push(word)
      return `answer to ${word}`
    },
    onRejected: (_cnxn, reason) => void words.push(reason),
    mustWait: () => state.wait && frames.length > 0,
    obstacleTo: (cnxn, payload) =>
      String(payload) === 'large' && !cnxn.isClientGone ? () => true : undefined,
    requestTime: new TimeShare({ now: () => 0, afterTurn }),
    onHeard: () => {},
    onWaiting: () => {},
    onOutput: cnxn => void state.dirty.push(cnxn),
    onTurnEnd: () => {
      for (const cnxn of state.dirty.splice(0)) cnxn.flush()
    },
    clock: { now: () => 0, afterTurn },
    metrics: new ServerMetrics(),
    onSent: () => {},
    lastZxid: () => 0,
    turnMs: () => 0,
    onHeld: () => {},
    onClosed: () => void state.closedCount++,
  }
  return Object.assign(state, { cnxn: new ServerCnxn(link, host, 0) })
}

function established(made = world()): World {
  made.link.onData(frame(Buffer.from('connect')))
  made.cnxn.establish(Buffer.from('welcome!'))
  made.cnxn.flush()
  made.dirty.length = 0
  made.frames.length = 0
  made.link.writes.length = 0
  made.link.queuedBytes = 0
  return made
}

function replies(bytes: Buffer): { xid: number; body: string }[] {
  const found: { xid: number; body: string }[] = []
  new FrameDecoder().push(bytes, payload => {
    const reader = new Reader(payload)
    const { xid } = ReplyHeader.read(reader)
    found.push({ xid, body: payload.subarray(reader.offset).toString() })
  })
  return found
}

describe('the first bytes of a connection', () => {
  test.each([['ruok'], ['ruok\r\n'], ['srvr and more']])(
    '%j is recognized as a four-letter word',
    text => {
      const { link, words } = world()
      link.onData(Buffer.from(text))
      expect(words).toEqual([text.slice(0, 4)])
      expect(Buffer.concat(link.writes).toString()).toBe(`answer to ${text.slice(0, 4)}`)
      expect(link.ended).toContain('closed')
    },
  )

  test('a four-letter word is recognized if it arrives byte by byte', () => {
    const { link, words } = world()
    for (const byte of Buffer.from('mntr')) link.onData(Uint8Array.of(byte))
    expect(words).toEqual(['mntr'])
  })

  test("telnet's interrupt closes the connection without an answer", () => {
    const { link, words } = world()
    link.onData(Buffer.from([0xff, 0xf4, 0xff, 0xfd, 0x06]))
    expect([words, link.ended === undefined]).toEqual([[], false])
  })

  test('a connection is closed if its first bytes are neither a four-letter word nor a valid frame length', () => {
    const made = world()
    made.link.onData(Buffer.from('SSH-2.0-OpenSSH\r\n'))
    expect(made.link.ended).toContain('jute.maxbuffer=10000')
    expect(made.closedCount).toBe(1)
  })
})

test('requests pipelined after the connect request wait until the session is established', () => {
  const made = world()
  made.link.onData(Buffer.concat([frame(Buffer.from('connect')), frame(Buffer.from('early'))]))
  expect(made.frames.map(String)).toEqual(['connect'])
  expect(made.link.paused).toBe(true)
  made.cnxn.establish(Buffer.from('welcome!'))
  expect(made.frames.map(String)).toEqual(['connect', 'early'])
  expect(made.link.paused).toBe(false)
})

test('all replies of one event loop turn are sent in one write', () => {
  const made = established()
  made.link.onData(Buffer.concat(['a', 'b', 'c'].map(text => frame(Buffer.from(text)))))
  expect(made.link.writes).toHaveLength(1)
  expect(replies(Buffer.concat(made.link.writes))).toEqual([
    { xid: 1, body: 'a' },
    { xid: 2, body: 'b' },
    { xid: 3, body: 'c' },
  ])
})

test.each(['stays connected', 'disconnects'])(
  'a connection with many pipelined requests lets other connections run and loses no request (the client %s)',
  what => {
    const later = []
    const made = established(world(run => void later.push(run)))
    made.link.send = () => true
    const texts = Array.from({ length: 150 }, (_, at) => String(at))
    made.link.onData(Buffer.concat(texts.map(text => frame(Buffer.from(text)))))
    made.cnxn.resume()
    expect(made.frames).toHaveLength(64)
    if (what === 'disconnects') made.link.onClose({ kind: 'end' })
    while (later.length > 0) later.shift()()
    expect([made.frames.map(String), made.link.paused]).toEqual([texts, false])
  },
)

test('a client that disconnects loses no request that was waiting behind a large one', () => {
  const made = established()
  const texts = ['write', 'large', 'closeSession']
  made.link.onData(Buffer.concat(texts.map(text => frame(Buffer.from(text)))))
  expect(made.frames.map(String)).toEqual(['write'])
  made.link.onClose({ kind: 'end' })
  expect(made.frames.map(String)).toEqual(texts)
})

test('a waiting connection reads only a limited amount, and its session is kept alive only beyond that', () => {
  const later = []
  const made = established(world(run => void later.push(run)))
  made.link.send = () => true
  made.wait = true
  let count = 0
  for (; count < 100 && !made.link.paused; count++) {
    expect(made.cnxn.isStalled).toBe(false)
    made.link.onData(frame(Buffer.alloc(10_000, count)))
  }
  expect(made.cnxn.isStalled).toBe(true)
  expect(made.cnxn.pendingBytes).toBeLessThan(300_000)
  made.wait = false
  made.cnxn.resume()
  while (later.length > 0) later.shift()()
  expect(made.frames.map(([first]) => first)).toEqual([...Array(count).keys()])
  expect(made.link.paused).toBe(false)
})

test('a reply with an error has no body', () => {
  const made = established()
  made.cnxn.beginReply(9, 1).string('dropped')
  made.cnxn.endReply(-101)
  made.cnxn.flush()
  const [payload] = made.link.writes
  expect(payload?.length).toBe(20)
  expect(ReplyHeader.read(new Reader(payload ?? Buffer.alloc(0), 4))).toMatchObject({ err: -101 })
})

test('the server stops reading requests from a client that does not read its replies, and continues once the client reads them', () => {
  const made = established()
  const [large, next] = [frame(Buffer.alloc(2000, 'x')), frame(Buffer.from('next'))]
  made.link.onData(Buffer.concat([large, next.subarray(0, 5)]))
  expect(made.link.paused).toBe(true)
  made.link.queuedBytes = 0
  made.link.onDrain()
  expect(made.link.paused).toBe(false)
  made.link.onData(next.subarray(5))
  expect(made.frames.at(-1)?.toString()).toBe('next')
})

test('a connection pauses while the server has reached its limit of requests in progress, and continues when the server resumes it', () => {
  const made = established()
  made.wait = true
  made.link.onData(Buffer.concat([frame(Buffer.from('a')), frame(Buffer.from('b'))]))
  expect(made.frames.map(String)).toEqual(['a'])
  made.wait = false
  made.cnxn.resume()
  expect(made.frames.map(String)).toEqual(['a', 'b'])
})

describe('a watch event', () => {
  const event = { type: EventType.nodeCreated, path: '/p', zxid: 5, encoded: undefined }

  test('a watch event is sent as a frame with xid -1 and the state "connected"', () => {
    const made = established()
    made.cnxn.process({ ...event, acl: undefined })
    made.cnxn.flush()
    const reader = new Reader(made.link.writes[0] ?? Buffer.alloc(0), 4)
    expect(ReplyHeader.read(reader)).toEqual({ xid: -1, zxid: 5, err: 0 })
    expect(WatcherEvent.read(reader)).toEqual({ type: 1, state: 3, path: '/p' })
  })

  test('a watch event is dropped if the client may not read the znode', () => {
    const made = established()
    const acl = [{ perms: 31, id: { scheme: 'ip', id: '10.0.0.8' } }]
    made.cnxn.process({ ...event, acl })
    made.cnxn.flush()
    expect(made.link.writes).toHaveLength(0)
    made.cnxn.process({ ...event, acl: [{ perms: 1, id: { scheme: 'ip', id: '10.0.0.9' } }] })
    made.cnxn.flush()
    expect(made.link.writes).toHaveLength(1)
  })

  test('a client that never reads is disconnected when its watch events exceed the output limit', () => {
    const made = established()
    for (let i = 0; i < 500; i++) {
      made.cnxn.process({ ...event, acl: undefined })
      made.cnxn.flush()
    }
    expect(made.link.ended).toContain('destroyed')
    expect(made.closedCount).toBe(1)
    expect(made.link.queuedBytes).toBeLessThan(MARK_BYTES + 5100)
  })
})
