/**
 * Each kind of server must continue with a data directory that the other kind left after `kill -9`.
 */
import * as jute from '@baton/jute'
import { afterEach, expect, it } from 'vitest'
import { join } from 'node:path'
import { Teardown } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'
import type { CoordinationKind } from '../../../support/zookeeper.ts'
import {
  acl,
  auth,
  create,
  createContainer,
  createTtl,
  del,
  getAcl,
  getChildren2,
  getData,
  getEphemerals,
  multi,
  ping,
  setAcl,
  setData,
} from './differential/operations.ts'
import type { Operation } from './differential/operations.ts'
import { Side } from './differential/side.ts'
import type { Link } from './differential/side.ts'

const teardown = new Teardown()

afterEach(() => teardown.run())

/** Small logs and frequent snapshots make every start combine several of both. */
const EXTRA = ['snapCount=40', 'preAllocSize=64', 'extendedTypesEnabled=true']
/** Each server writes another compression than the one that it has to read. */
const COMPRESSIONS = ['gz', 'snappy', '']

/**
 * Makes every kind of write, and leaves every kind of znode, null data, ACLs and nested children.
 */
async function populate(a: Link, root: string): Promise<void> {
  await a.do(auth('digest', 'ann:secret'), create(root), create(`${root}/null`, { data: null }))
  await a.do(create(`${root}/empty`, { data: Buffer.alloc(0) }), createContainer(`${root}/box`))
  await a.do(createContainer(`${root}/box2`, { flags: 4 }), create(`${root}/e`, { flags: 1 }))
  await a.do(
    createTtl(`${root}/ttl`, { flags: 5, ttl: 3_600_000 }),
    create(`${root}/e2`, { flags: 3 }),
  )
  await a.do(create(`${root}/acl`, { acl: [acl(31, 'auth', ''), acl(1, 'ip', '127.0.0.1')] }))
  for (let i = 0; i < 30; i++) await a.pipeline(...round(root, i))
  const umlauts = `${root}/ä-\u3042`
  await a.do(create(umlauts), setData(umlauts, 'ü'), create(`${root}/large`, { data: large }))
}

function round(root: string, i: number): Operation[] {
  const made = [create(`${root}/box2/s-`, { flags: 2 }), setData(`${root}/empty`, `${i}`)]
  if (i % 3 === 0) made.push(del(`${root}/box2/s-${`${i}`.padStart(10, '0')}`))
  if (i % 7 === 0) made.push(setAcl(`${root}/null`, [acl(i % 32, 'world', 'anyone')]))
  if (i % 5 === 0) made.push(del(`${root}/none`), setData(`${root}/empty`, 'x', 999))
  if (i % 10 !== 0) return made
  const parts = [create(`${root}/m${i}`), setData(root, `${i}`), create(`${root}/m${i}/x`)]
  return [...made, multi(...parts), multi(create(`${root}/f${i}`), del('/none'))]
}

const large = Buffer.alloc(100_000, 'large')

/** Returns the raw data, stat and ACL of every znode, and the server's last zxid. */
async function dump(side: Side, a: Link): Promise<string[]> {
  const zxid = /Zxid: (\S+)/.exec(await side.word('srvr'))?.[1]
  const lines: string[] = [`zxid ${zxid}`]
  const pending = ['/']
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const answers = []
    for (const operation of [getData(path), getAcl(path)]) {
      answers.push(await a.do(operation))
    }
    const children = await a.do(getChildren2(path))
    lines.push(`${path} ${answers.map(r => `${r?.err} ${r?.body.toString('hex')}`).join(' | ')}`)
    if (children?.err !== 0) continue
    for (const name of jute.decode(jute.GetChildren2Response, children.body).children) {
      pending.push(path === '/' ? `/${name}` : `${path}/${name}`)
    }
  }
  return lines.sort()
}

/** Runs the servers one after the other on one directory, and kills each before the next starts. */
async function chain(kinds: readonly CoordinationKind[]): Promise<void> {
  const directory = temporaryDirectory('differential-files')
  teardown.add(() => directory.remove())
  const home = join(directory.path, 'server')
  let session: { session: bigint; password: Uint8Array; timeoutMs: number } | undefined
  let before: string[] = []
  for (const [at, kind] of kinds.entries()) {
    const extra = [...EXTRA, `snapshot.compression.method=${COMPRESSIONS[at]}`]
    const server = await startCoordination(kind, { directory: home, teardown, extra })
    const side = new Side(server.client.port)
    const a = await side.connect('a', session ?? { timeoutMs: 40_000 })
    expect(a.sessionId).not.toBe(0n)
    await a.do(auth('digest', 'ann:secret'))
    if (session !== undefined) {
      expect(a.sessionId).toBe(session.session)
      expect(await dump(side, a), `${kind} on what ${kinds[at - 1]} left`).toEqual(before)
      const last = `/${kinds[at - 1]}${at - 1}`
      const made = await a.do(create(`${last}/box2/s-`, { flags: 2 }))
      expect(made?.body.subarray(4).toString()).toBe(`${last}/box2/s-0000000030`)
      const own = await a.do(getEphemerals('/'))
      expect(own?.body.readInt32BE(0), 'ephemerals of the session').toBe(2 * at)
    }
    await populate(a, `/${kind}${at}`)
    await a.do(ping())
    session = { session: a.sessionId, password: a.password, timeoutMs: 40_000 }
    before = await dump(side, a)
    expect(side.lines.filter(line => /silent|not a /.test(line))).toEqual([])
    await server.kill()
    a.destroy()
    side.end()
  }
}

it('Baton starts on the data directory of an Apache ZooKeeper server that was killed, and the reverse', async () => {
  await chain(['apache', 'baton', 'apache'])
})
