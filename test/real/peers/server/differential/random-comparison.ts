/**
 * Sends the same random streams of requests to Baton and to Apache ZooKeeper. If the answers differ
 * in a way that `WANTED_DIFFERENCES` does not list, the test shrinks the stream, and prints the
 * shortest stream that still shows a difference.
 */
import { createHash } from 'node:crypto'
import { decode, ErrorCode, GetChildrenResponse, MultiResponse, OpCode } from '@baton/jute'
import { expect } from 'vitest'
import { auth, closeSession, create, del, exists, getAcl, getChildren } from './operations.ts'
import { getChildren2, getData, getEphemerals, multi, ping, shapes } from './operations.ts'
import type { Operation } from './operations.ts'
import { run } from './pair.ts'
import type { Pair } from './pair.ts'
import { CLOSED, LINKS, LOCKED, PATHS, QUOTA, randomStream, ROOT } from './random-script.ts'
import type { Step } from './random-script.ts'
import type { Link, Side } from './side.ts'
import { WANTED_DIFFERENCES } from './wanted-differences.ts'

const SUPER = 'super:secret'
const SUPER_HASH = createHash('sha1').update(SUPER).digest('base64')

/**
 * The zoo.cfg lines for both servers. They keep the servers from deleting znodes in the background,
 * because such a delete would shift the zxids that are compared.
 */
export const RANDOM_LINES: readonly string[] = [
  'enforceQuota=true',
  'extendedTypesEnabled=true',
  'znode.container.checkIntervalMs=2000000000',
  `DigestAuthenticationProvider.superDigest=super:${SUPER_HASH}`,
]
export const RANDOM_JAVA_FLAGS: readonly string[] = ['-Dznode.container.checkIntervalMs=2000000000']

/**
 * Sends a stream of requests to one server. For each step of the stream, it appends to `begins` the
 * number of the transcript line at which that step starts.
 */
async function play(side: Side, stream: readonly Step[], begins: number[]): Promise<void> {
  // Hide the zxids from before this stream. If the servers answered an earlier stream differently,
  // one of them may have applied more writes than the other.
  side.normaliser.hidePast()
  const links: Link[] = []
  for (const name of LINKS) links.push(await side.connect(name))
  const [first] = links as [Link]
  await first.do(create(ROOT), create(LOCKED, { acl: CLOSED }))
  const data = Buffer.from('count=5,bytes=-1')
  for (const name of ['', '/zookeeper_limits', '/zookeeper_stats']) {
    await first.do(create(QUOTA + name, { data }))
  }
  for (const step of stream) {
    begins.push(side.lines.length)
    if (step.kind === 'look') {
      for (const each of links) await each.do(ping())
    } else if (step.kind === 'leave') {
      await leave(side, links, step.link, step.end)
    } else if (await endsLink(links[step.link] as Link, step.operations)) {
      await leave(side, links, step.link, false)
    }
  }
  for (const link of links) await link.do(getChildren2(ROOT), getEphemerals('/'))
  const all = PATHS.flatMap(each => [exists(each), getData(each), getAcl(each)])
  await links[0]?.pipeline(...all)
  for (const link of links) await close(side, link, [])
}

/** Sends the operations, and returns whether the server closed the connection afterwards. */
async function endsLink(link: Link, operations: readonly Operation[]): Promise<boolean> {
  const reply = await link.pipeline(...operations.map(each => resolved(each, link)))
  if (reply === undefined) return true
  const { err, zxid } = reply
  const isClosing = err === ErrorCode.authFailed || (err === ErrorCode.unimplemented && zxid === -1)
  if (isClosing) await link.untilClosed()
  return isClosing
}

/**
 * Converts the `relativeZxid` of a generated setWatches request from an offset to a real zxid. The
 * generator uses offsets, because the two servers have different zxids.
 */
function resolved(operation: Operation, link: Link): Operation {
  const request = operation.request as { relativeZxid?: number } | undefined
  if (request?.relativeZxid === undefined) return operation
  const relativeZxid = Math.max(0, link.lastZxid + request.relativeZxid)
  return { ...operation, request: { ...request, relativeZxid } }
}

/**
 * Disconnects a client and connects it again. If `end` is true, the client closes its session.
 * Otherwise it closes only its connection.
 */
async function leave(side: Side, links: Link[], at: number, end: boolean): Promise<void> {
  const link = links[at] as Link
  const others = links.filter(each => each !== link)
  for (const each of others) await each.do(ping())
  if (end) await close(side, link, others)
  const { sessionId: session, password } = link
  links[at] = await side.connect(LINKS[at] as string, end ? {} : { session, password })
}

/**
 * Closes a session, and sorts the resulting watch events in the transcript. The server deletes the
 * session's ephemeral znodes in an unspecified order, so the order of the events may differ between
 * servers.
 */
async function close(side: Side, link: Link, others: readonly Link[]): Promise<void> {
  const sorted = async (work: () => Promise<unknown>): Promise<void> => {
    const begin = side.lines.length + 1
    await work()
    side.lines.push(...side.lines.splice(begin).sort())
  }
  await sorted(() => link.do(closeSession()))
  await link.untilClosed()
  for (const each of others) await sorted(() => each.do(ping()))
}

/**
 * Deletes the znodes of a stream, so that the next stream starts with the same tree on both
 * servers.
 */
async function cleanUp(side: Side): Promise<void> {
  const link = await side.connect('super')
  await link.do(auth('digest', SUPER))
  const found: string[] = []
  const visit = async (path: string): Promise<void> => {
    const reply = await link.do(getChildren(path))
    if (reply?.err !== 0) return
    const { children } = decode(GetChildrenResponse, reply.body)
    for (const child of children ?? []) await visit(`${path}/${child}`)
    found.push(path)
  }
  for (const path of [QUOTA, ROOT, LOCKED]) await visit(path)
  const reply = await link.do(multi(...found.map(path => del(path))))
  const [left] = reply?.err === 0 ? decode(MultiResponse, reply.body) : []
  if (left === undefined || left.type === OpCode.error) throw new Error('some znodes are left')
  await link.do(closeSession())
}

interface Outcome {
  readonly lines: readonly string[]
  /** The index of the first line that differs unexpectedly, or undefined if there is none. */
  readonly at: number | undefined
  /** The number of steps of the request stream up to the line that differs. */
  readonly steps: number
  readonly baton: string
}

async function playOnBoth(pair: Pair, stream: readonly Step[]): Promise<Outcome> {
  const ports = [pair.apache.client.port, pair.baton.client.port]
  const begins: number[] = []
  const sides = await Promise.all(
    ports.map((port, which) => run(port, side => play(side, stream, which === 0 ? begins : []))),
  )
  const [apache, baton] = sides.map(({ lines }) => lines) as [string[], string[]]
  const cleaned = await Promise.all(ports.map(port => run(port, cleanUp)))
  const failure = [...sides, ...cleaned].flatMap(({ lines }) => lines).find(isFailure)
  if (failure !== undefined) throw new Error(failure)
  const count = Math.max(apache.length, baton.length)
  for (let at = 0; at < count; at++) {
    const [left = '(nothing)', right = '(nothing)'] = [apache[at], baton[at]]
    if (left === right) continue
    const seen = { ...requestOf(apache, at), apache: left, baton: right }
    const isWanted = WANTED_DIFFERENCES.some(row => row.isSeen?.(seen) === true)
    // Stop comparing at the first difference, even if that difference is intended. After it the two
    // servers may be in different states, so the later lines cannot be compared.
    const steps = begins.filter(begin => begin <= at).length
    return { lines: apache.slice(0, at + 1), at: isWanted ? undefined : at, baton: right, steps }
  }
  return { lines: apache, at: undefined, baton: '', steps: stream.length }
}

const isFailure = (line: string): boolean => line.startsWith('the script failed')

/**
 * Finds the request to which line `at` of the transcript is the reply. Also returns whether that
 * request was pipelined with others.
 */
function requestOf(lines: readonly string[], at: number): { asked: string; isPipelined: boolean } {
  const [, link, xid] = /^(\w+) < reply (-?\d+) /.exec(lines[at] ?? '') ?? []
  const begin = link === undefined ? ' > ' : `${link} > ${xid} `
  const askedAt = lines.slice(0, at).findLastIndex(line => line.includes(begin))
  const isPipelined = [askedAt - 1, askedAt + 1].some(next => lines[next]?.includes(' > ') === true)
  return { asked: lines[askedAt] ?? '', isPipelined }
}

type Stream = readonly Step[]

/**
 * Shrinks a stream of requests that the two servers answer differently. It removes steps, and then
 * single operations, as long as the answers still differ. `differing` runs a stream, and returns
 * its prefix up to the first difference, or undefined if there is no difference.
 */
async function shrink(
  stream: Stream,
  differing: (stream: Stream) => Promise<Stream | undefined>,
): Promise<Stream> {
  let found = (await differing(stream)) ?? stream
  for (let size = found.length >> 1; size > 0; size >>= 1) {
    for (let end = found.length; end > 0; end = Math.min(end - size, found.length)) {
      const from = Math.max(0, end - size)
      found = (await differing(found.toSpliced(from, end - from))) ?? found
    }
  }
  for (const simpler of [withoutOperation, withoutPart]) {
    for (let at = 0; at < found.length; at++) {
      for (let part = 0; ;) {
        const step = found[at]
        const less = step?.kind === 'ask' ? simpler(step, part) : undefined
        if (less === undefined) break
        const shorter = await differing(found.with(at, less))
        if (shorter === undefined) part++
        else found = shorter
      }
    }
  }
  return found
}

type Ask = Extract<Step, { kind: 'ask' }>

function withoutOperation(step: Ask, at: number): Ask | undefined {
  const { operations } = step
  if (operations.length < 2 || at >= operations.length) return undefined
  return { ...step, operations: operations.toSpliced(at, 1) }
}

/** Removes one operation from a multi that is the only request of its step. */
function withoutPart(step: Ask, at: number): Ask | undefined {
  const [operation] = step.operations
  const parts = operation?.request
  if (operation === undefined || step.operations.length > 1 || !Array.isArray(parts))
    return undefined
  if (parts.length < 2 || at >= parts.length) return undefined
  return { ...step, operations: [{ ...operation, request: parts.toSpliced(at, 1) }] }
}

/** Counts how often each operation got each error code. */
function countAnswers(lines: readonly string[], counts: Map<string, number>): void {
  const asked = new Map<string, string>()
  const count = (key: string): void => void counts.set(key, (counts.get(key) ?? 0) + 1)
  for (const line of lines) {
    const request = /^(\w+ )> (-?\d+) (\w+)/.exec(line)
    if (request !== null) asked.set(`${request[1]}${request[2]}`, request[3] as string)
    const reply = /^(\w+ )< reply (-?\d+) .*? err (-?\d+)(.*)$/.exec(line)
    if (reply === null) continue
    const name = asked.get(`${reply[1]}${reply[2]}`) ?? 'nothing'
    count(`${name} ${reply[3]}`)
    if (name.startsWith('create')) count(`any create ${reply[3]}`)
    if (name !== 'multi') continue
    for (const part of (reply[4] ?? '').matchAll(/"err":(-?\d+)/g)) count(`part ${part[1]}`)
  }
}

/**
 * The error codes that the random requests must provoke at least once for each operation. This
 * shows that a run has covered the error cases.
 */
const ANSWERS = {
  'any create': [-101, -110, -114, -102, -108, -8, -125],
  delete: [-101, -103, -111, -102],
  setData: [-101, -102, -103, -8],
  setACL: [-114, -102],
  getData: [-101],
  addWatch: [-5],
  removeWatches: [-121, -5],
  checkWatches: [-121, -5],
  part: [-101, -2, 0],
}

/** These operations never succeed in this comparison. */
const REFUSED = new Set([
  'check',
  'reconfig',
  'sasl',
  'createSession',
  'deleteContainer',
  'notification',
  'error',
])

/**
 * The number of random request streams that a run needs before every operation can be expected to
 * have received each of its error codes.
 */
const STREAMS_MIN = 55

export interface RandomOptions {
  readonly seed: number
  readonly forMs: number
  readonly streamsMax: number
}

/**
 * Sends random request streams to both servers for `forMs`, and compares the answers. The first
 * stream is generated from `seed`.
 */
export async function compareRandomly(pair: Pair, options: RandomOptions): Promise<void> {
  const until = performance.now() + options.forMs
  const counts = new Map<string, number>()
  let { seed } = options
  for (; seed < options.seed + options.streamsMax; seed++) {
    if (performance.now() > until && seed >= options.seed + STREAMS_MIN) break
    const stream = randomStream(seed)
    const { lines, at } = await playOnBoth(pair, stream)
    countAnswers(lines, counts)
    if (at !== undefined) throw new Error(await explain(pair, seed, stream))
  }
  process.stdout.write(`${seed - options.seed} streams, seeds ${options.seed} to ${seed - 1}\n`)
  const errors = Object.entries(ANSWERS).flatMap(([name, all]) => all.map(err => `${name} ${err}`))
  const names = Object.keys(OpCode).filter(name => name in shapes)
  const wanted = [...names.filter(name => !REFUSED.has(name)).map(name => `${name} 0`), ...errors]
  expect(wanted.filter(key => !counts.has(key))).toEqual([])
}

async function explain(pair: Pair, seed: number, stream: readonly Step[]): Promise<string> {
  let last: Outcome | undefined
  const shortest = await shrink(stream, async less => {
    const outcome = await playOnBoth(pair, less)
    if (outcome.at === undefined) return undefined
    last = outcome
    return less.slice(0, outcome.steps)
  })
  if (last === undefined) return `the stream of seed ${seed} differed once, and then no more`
  const { lines, baton } = last
  const head = `The servers differ. The shortest such stream of seed ${seed} has ${shortest.length} steps:`
  return [head, ...lines.slice(0, -1), `apache ${lines.at(-1)}`, `baton  ${baton}`].join('\n')
}
