import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { runLoad } from '../../../support/load/load.ts'
import { clientOf, expectOneTree, startLedBy, treeOf } from './stage.ts'

/**
 * Tests how a returning server synchronizes with a leader of the other kind. The Java server's log
 * shows which method was used, and equal trees show that Baton handled it correctly.
 */
const PAIRS = [
  { what: 'a Java follower of a Baton leader', word: 'jbb' },
  { what: 'a Baton follower of a Java leader', word: 'bjj' },
] as const

const BACK = 1
const LEADER = 3

const SAID_BY_JAVA = {
  diff: { leading: /Sending DIFF zxid=0x/, learning: /Getting a diff from the leader 0x/ },
  snap: {
    leading: /Sending snapshot last zxid of peer is 0x/,
    learning: /Getting a snapshot from leader 0x/,
  },
  trunc: {
    // A Java leader does not log a TRUNC, but it would log a SNAP or a DIFF.
    leading: /Synchronizing with Learner(?![^]*Sending (snapshot|DIFF))/,
    learning: /Truncating log to get in sync with the leader 0x/,
  },
} as const

const teardown = new Teardown()
afterEach(() => teardown.run())

async function fill(ensemble: Ensemble, count: number, valueBytes: number): Promise<void> {
  const servers = ensemble.servers.filter(server => server.isRunning).map(s => s.client)
  const shape = { connections: 4, inFlight: 16, forMs: 60_000 }
  const load = { servers, kind: 'create', ...shape, operationsMax: count, valueBytes } as const
  expect((await runLoad(load)).failed).toBe(0)
}

/**
 * Starts `server`, and checks in the Java server's log that it synchronized in the expected way.
 */
async function comesBack(
  ensemble: Ensemble,
  server: EnsembleServer,
  way: keyof typeof SAID_BY_JAVA,
): Promise<void> {
  const leader = await ensemble.leader()
  const before = leader.child.log.length
  server.start()
  const [mode] = await ensemble.serving([server])
  expect(mode).toBe('follower')
  const { leading, learning } = SAID_BY_JAVA[way]
  if (leader.kind === 'apache') expect(leader.child.log.slice(before)).toMatch(leading)
  if (server.kind === 'apache') expect(server.child.log).toMatch(learning)
}

describe.each(PAIRS)('$what', ({ word }) => {
  test('a follower that missed a few txns is synchronized with a DIFF', async () => {
    const ensemble = await startLedBy(word, LEADER, teardown)
    await fill(ensemble, 100, 100)
    await ensemble.server(BACK).stop()
    await fill(ensemble, 100, 100)
    await comesBack(ensemble, ensemble.server(BACK), 'diff')
    await expectOneTree(teardown, ensemble, '/load-0')
    await expectOneTree(teardown, ensemble, '/load-3')
  })

  // `snapshotSizeFactor` limits how large a DIFF from the txn log may be, relative to the snapshot.
  test.each([
    { from: 'a SNAP', way: 'snap', factor: -1 },
    { from: 'a DIFF from the log on disk', way: 'diff', factor: 1 },
  ] as const)(
    'a follower that was killed and missed many txns is synchronized with $from',
    async ({ way, factor }) => {
      const ensemble = await startLedBy(word, LEADER, teardown, {
        extra: [`snapshotSizeFactor=${factor}`, 'snapCount=2000', 'preAllocSize=64'],
      })
      // The snapshot is larger than the missed txns, and those are more than the leader has in memory.
      await fill(ensemble, 3_000, 1_000)
      await ensemble.server(BACK).kill()
      await fill(ensemble, 600, 100)
      await comesBack(ensemble, ensemble.server(BACK), way)
      await expectOneTree(teardown, ensemble, '/load-0')
    },
  )

  test('a follower that lost its disk is synchronized with a SNAP while writes continue', async () => {
    const ensemble = await startLedBy(word, LEADER, teardown)
    await fill(ensemble, 3_000, 1_000)
    await ensemble.server(BACK).kill()
    ensemble.server(BACK).wipe()
    const filled = fill(ensemble, 3_000, 100)
    await comesBack(ensemble, ensemble.server(BACK), 'snap')
    await filled
    await expectOneTree(teardown, ensemble, '/load-0')
  })

  test('the data that a follower got by synchronization survives a restart of all servers', async () => {
    const ensemble = await startLedBy(word, LEADER, teardown)
    await fill(ensemble, 1_000, 500)
    await ensemble.server(BACK).kill()
    ensemble.server(BACK).wipe()
    ensemble.server(BACK).start()
    await ensemble.serving()
    await fill(ensemble, 200, 100)
    const before = await treeOf(teardown, ensemble.server(LEADER), '/load-0')
    await ensemble.kill()
    for (const server of ensemble.servers) server.start()
    await ensemble.serving()
    expect(await treeOf(teardown, ensemble.server(BACK), '/load-0')).toEqual(before)
    await expectOneTree(teardown, ensemble, '/load-0')
  })
})

/** The old leader is of one kind, and the two servers that continue without it are of the other. */
describe.each([
  { what: 'of a Baton leader with Java followers', word: 'jjb' },
  { what: 'of a Java leader with Baton followers', word: 'bbj' },
])('the uncommitted txn $what', ({ word }) => {
  test.each([
    { when: 'at once', way: 'trunc' },
    { when: 'after the others have written more', way: 'snap' },
  ] as const)(
    "the old leader's uncommitted txn is discarded when that server rejoins $when ($way)",
    async ({ way }) => {
      const ensemble = await startLedBy(word, LEADER, teardown)
      const old = ensemble.server(LEADER)
      const others = ensemble.others(LEADER)
      const client = clientOf(teardown, old)
      await client.create('/tail', Buffer.from('committed'))
      for (const server of others) server.signal('SIGSTOP')
      client.submit({ kind: 'setData', path: '/tail', data: Buffer.from('uncommitted') }, () => {})
      await until('the write is in the log', () => logHolds(old, 'uncommitted'))
      client.detach()
      // The other servers are killed, so they never read the proposal that waits in their sockets.
      for (const server of [old, ...others]) await server.kill()
      for (const server of others) server.start()
      await ensemble.serving(others)
      if (way === 'snap') await clientOf(teardown, others[0] ?? old).create('/later', null)
      // Baton has already applied the uncommitted txn at its start, so it asks the Java leader for a
      // snapshot.
      await comesBack(ensemble, old, old.kind === 'baton' ? 'snap' : way)
      await expectOneTree(teardown, ensemble, '/tail')
      const tree = await treeOf(teardown, old, '/tail')
      expect(tree['/tail']).toMatchObject({ data: 'committed', stat: { version: 0 } })
    },
  )
})

function logHolds(server: EnsembleServer, text: string): boolean {
  const folder = join(server.dataDirectory, 'version-2')
  const logs = readdirSync(folder).filter(name => name.startsWith('log.'))
  return logs.some(name => readFileSync(join(folder, name)).includes(text))
}
