/** Compares the audit log with Apache ZooKeeper's for the same requests. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import {
  acl,
  auth,
  closeSession,
  create,
  createContainer,
  createTtl,
  del,
  getData,
  multi,
  setAcl,
  setData,
} from './differential/operations.ts'
import { compare, startPair, type Pair } from './differential/pair.ts'

let pair: Pair

beforeAll(async () => {
  pair = await startPair('audit', ['audit.enable=true', 'extendedTypesEnabled=true'])
})

afterAll(() => pair.stop())

/** Returns the audit lines from a server's log, without the parts that differ between runs. */
function linesOf({ directory, kind }: EnsembleServer): string[] {
  const log = readFileSync(join(directory, `${kind}.1.log`), 'utf8').split('\n')
  const found = log.flatMap(line => {
    if (kind === 'apache') return /Slf4jAuditLogger (.*)/.exec(line)?.[1] ?? []
    return line.includes('"log":"audit"') ? (JSON.parse(line) as { msg: string }).msg : []
  })
  return found.map(line =>
    line
      .replace(/session=0x[0-9a-f]+/, 'session=0x1')
      .replace(/user=[^\t]*/, users => users.slice(5).split(',').sort().join(',')),
  )
}

const END = /znode=\/end\t.*success/

test("the audit log has the same lines as ZooKeeper's", async () => {
  await compare(pair, async side => {
    const a = await side.connect('a')
    await a.do(
      auth('digest', 'ann:secret'),
      create('/a'),
      create('/a'),
      create('/a/s-', { flags: 2 }),
    )
    await a.do(createContainer('/c', { flags: 4 }), createTtl('/t', { flags: 5, ttl: 3_600_000 }))
    await a.do(setData('/a'), setData('/none'), getData('/a'), del('/a/none'), del('/c'))
    await a.do(setAcl('/a', [acl(31, 'world', 'anyone')]), setAcl('/a', [acl(31, 'auth', '')]))
    await a.do(multi(create('/m'), setData('/m'), del('/m')), multi(create('/m'), del('/none')))
    await a.do(create('/e', { flags: 1 }), closeSession())
    await a.untilClosed()
    const b = await side.connect('b')
    await b.do(create('/end'))
  })
  const { apache, baton } = pair
  for (const server of [apache, baton]) {
    await expect.poll(() => linesOf(server).some(line => END.test(line))).toBe(true)
  }
  // ZOOKEEPER-4725: Java writes no audit line for a znode with a TTL.
  const withTtl = linesOf(baton).filter(line => line.includes('persistent_with_ttl'))
  expect(withTtl).toHaveLength(1)
  const others = (server: EnsembleServer) => linesOf(server).filter(line => !withTtl.includes(line))
  expect(others(baton)).toEqual(others(apache))
})
