/** Tests controllers with short-lived tickets, and with a KDC that goes down. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import type { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { hasKdc } from '../../../support/kdc.ts'
import type { Kdc } from '../../../support/kdc.ts'
import { startKerberosCluster } from '../../../support/kerberos-cluster.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

/** The lifetime of a ticket, and how long the KDC is first up and then down. */
const LIFE_S = Number(process.env['BATON_PEERS_TICKET_S'] ?? 60)
const PERIOD_S = Number(process.env['BATON_PEERS_OUTAGE_S'] ?? 2 * LIFE_S)
const PATIENCE = { timeout: (PERIOD_S + 5 * LIFE_S) * 1_000 + 300_000 }

/**
 * Only the controllers have short-lived tickets, through a principal of their own. A NameNode would
 * exit if the KDC's outage outlasted its ticket.
 */
describe.skipIf(!hasKdc())(`controllers with tickets of ${LIFE_S} s`, () => {
  const teardown = new Teardown()
  let kdc: Kdc
  let cluster: HadoopCluster
  /** The time at which the KDC was stopped. */
  let awayMs: number

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('edits')
    teardown.add(remove)
    const started = await startKerberosCluster({
      teardown,
      journalNodes: [],
      coordination: 'baton',
      core: { 'hadoop.security.service.user.name.key.pattern': '*' },
      hdfs: { 'dfs.namenode.shared.edits.dir': `file://${join(path, 'edits')}` },
    })
    ;({ kdc, cluster } = started)
    const keytab = kdc.keytab('nn/short')
    kdc.limitLife('nn/short', LIFE_S)
    const extra = [
      ['dfs.namenode.kerberos.principal', 'nn/short'],
      ['dfs.namenode.keytab.file', keytab],
    ].flatMap(([key, value]) => ['-D', `${key}=${value}`])
    await cluster.formatZooKeeper('baton')
    for (const id of ['nn1', 'nn2'] as const) {
      cluster.startController('baton', id, extra)
      await cluster.untilActive('nn1')
    }
    await cluster.untilWatches('nn2')
  })
  afterAll(() => teardown.run())

  const log = (id: 'nn1' | 'nn2'): string => cluster.controllers.get(id)?.log ?? ''
  const count = (id: 'nn1' | 'nn2', what: string): number => log(id).split(what).length - 1
  /** Counts the activations and fencing attempts of each controller. */
  const moves = (): readonly number[] =>
    (['nn1', 'nn2'] as const).flatMap(id =>
      ['activationStarted', 'fencingStarted'].map(what => count(id, what)),
    )

  /** Checks until `endsMs` that `id` stays active, and that no controller activates or fences. */
  async function staysActive(id: 'nn1' | 'nn2', endsMs: number): Promise<void> {
    const before = moves()
    while (Date.now() < endsMs) {
      expect(await cluster.active()).toBe(id)
      await sleep(1_000)
    }
    expect(moves()).toEqual(before)
  }

  test(
    'the controllers renew their tickets, keep the same NameNode active, and can fail over',
    PATIENCE,
    async () => {
      const endsMs = Date.now() + PERIOD_S * 1_000
      const before = count('nn1', 'are valid until')
      await staysActive('nn1', endsMs)
      // Tickets are renewed after half of their lifetime.
      const renewals = count('nn1', 'are valid until') - before
      expect(renewals).toBeGreaterThanOrEqual(Math.floor(PERIOD_S / LIFE_S))
      await cluster.failOver('baton', 'nn2')
      await cluster.failOver('baton', 'nn1')
    },
  )

  test(
    'while the KDC is down, the controllers log when their tickets will expire, and can fail over until then',
    PATIENCE,
    async () => {
      await kdc.stop()
      awayMs = Date.now()
      const isTold = (): boolean => /The current tickets expire at/.test(log('nn2'))
      await expect.poll(isTold, { timeout: 2 * LIFE_S * 1_000 }).toBe(true)
      await cluster.nameNodes.get('nn1')?.kill()
      await cluster.untilActive('nn2')
    },
  )

  test(
    'controllers whose tickets have expired keep the same NameNode active, and fence nothing',
    PATIENCE,
    async () => {
      const isOver = (): boolean =>
        /tickets of nn\/short.* expired at .*new connections cannot log in/.test(log('nn2'))
      await expect.poll(isOver, { timeout: 3 * LIFE_S * 1_000 }).toBe(true)
      await staysActive('nn2', awayMs + PERIOD_S * 1_000)
    },
  )

  test(
    'the controllers get new tickets when the KDC is back, and can fail over again',
    PATIENCE,
    async () => {
      const before = count('nn2', 'are valid until')
      await kdc.begin()
      const now = (): number => count('nn2', 'are valid until')
      await expect.poll(now, { timeout: 3 * LIFE_S * 1_000 }).toBeGreaterThan(before)
      await cluster.untilActive('nn2')
      await cluster.startNameNode('nn1')
      await cluster.failOver('baton', 'nn1')
    },
  )

  test(
    'once the KDC is back, the standby replaces a NameNode that died while the tickets were expired',
    PATIENCE,
    async () => {
      const isOver = (): number => count('nn2', 'Because the Kerberos tickets of')
      const before = isOver()
      await kdc.stop()
      await expect.poll(isOver, { timeout: 3 * LIFE_S * 1_000 }).toBeGreaterThan(before)
      await cluster.nameNodes.get('nn1')?.kill()
      await expect.poll(() => log('nn2')).toContain('Do this: start a KDC')
      expect(await cluster.probe.state('nn2')).toBe('standby')
      await kdc.begin()
      await cluster.untilActive('nn2')
    },
  )
})
