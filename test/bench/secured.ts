/**
 * Measures how much the security features slow Baton and the Java programs down. Each benchmark
 * runs once with security and once without.
 */
import { kerberosLogin, ZooKeeper } from '@baton/client'
import type { SessionOptions } from '@baton/client'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { CLIENT_TLS } from '../support/certificates.ts'
import { Teardown } from '../support/child.ts'
import { hasKdc } from '../support/kdc.ts'
import { kerberosSite, startRealm } from '../support/kerberos-cluster.ts'
import type { Realm } from '../support/kerberos-cluster.ts'
import type { LoadKind } from '../support/load/load.ts'
import { measureEnsembles } from './ensemble.ts'
import { MANY } from './ensemble-figures.ts'
import type { Figure } from './ensemble-figures.ts'
import { measureFailovers } from './failover.ts'
import { measureRaw } from './journal-figures.ts'
import { JournalRig } from './journal-rig.ts'
import { formatMeasured, median } from './statistics.ts'
import type { Measured } from './statistics.ts'

const SESSION_COUNT = 20
const PROTECTIONS = ['authentication', 'integrity', 'privacy'] as const

const ENSEMBLES: Readonly<Record<string, Figure>> = {
  write: throughput('write'),
  read: throughput('read'),
  session: {
    rows: [
      { name: 'new session, until its first answer', unit: 'ms', goal: '' },
      { name: 'the same with TLS', unit: 'ms', goal: '' },
      { name: 'the same with Kerberos (SASL), tickets at hand', unit: 'ms', goal: '' },
    ],
    on: 'shared',
    async measure({ ensemble, secureClients }) {
      const { ca, key, cert } = CLIENT_TLS
      const tls = { trusted: [ca], key, certificates: cert }
      return [
        await sessionMs(ensemble.clients, {}),
        await sessionMs(secureClients, { tls }),
        await sessionMs(ensemble.clients, { sasl: kerberosLogin() }),
      ]
    },
  },
}

export const SECURED_FIGURES: readonly string[] = [...Object.keys(ENSEMBLES), 'journal', 'failover']

export async function benchSecured(options: {
  readonly runs: number
  /** The names of the benchmarks to run. If the list is empty, all benchmarks run. */
  readonly only: readonly string[]
}): Promise<string> {
  const { runs } = options
  const only = options.only.length === 0 ? SECURED_FIGURES : options.only
  if (!hasKdc()) throw new Error('what security costs cannot be measured without a KDC')
  const kill = { runs, only: ['kill'] }
  const hasFailover = only.includes('failover')
  const teardown = new Teardown()
  try {
    // The benchmark without Kerberos runs first. Once the Kerberos realm has been started, Java's
    // controllers always try to log in.
    const plain = hasFailover ? await measureFailovers(kill) : []
    const realm = await startRealm(teardown)
    const secured = realm.zooKeeperLines
    const kinds = ['apache', 'baton'] as const
    return formatMeasured([
      ...(await measureEnsembles(ENSEMBLES, { runs, only, kinds, batonLines: [], secured })),
      ...(only.includes('journal') ? await measureJournal(runs, realm) : []),
      ...plain,
      ...(hasFailover ? await measureFailovers({ ...kill, realm }) : []).map(row => ({
        ...row,
        name: 'the same with Kerberos and privacy',
      })),
    ])
  } finally {
    await teardown.run()
  }
}

function throughput(kind: LoadKind): Figure {
  return {
    rows: [
      { name: `${kind}, 9 connections x 32 in flight`, unit: '/s', goal: '' },
      { name: 'the same with TLS', unit: '/s', goal: '' },
    ],
    on: 'shared',
    measure: async rig => [
      (await rig.load(kind, MANY)).perSecond,
      (await rig.secureLoad(kind, MANY)).perSecond,
    ],
  }
}

/**
 * Opens many ZooKeeper sessions, and returns the median time to open one. The first half of the
 * sessions is only a warm-up, and is not counted.
 */
async function sessionMs(servers: readonly Address[], options: SessionOptions): Promise<number> {
  const runtime = createNodeRuntime()
  const connectString = servers.map(({ port }) => `localhost:${port}`).join()
  const tookMs: number[] = []
  for (let count = 0; count < 2 * SESSION_COUNT; count += 1) {
    const begunMs = performance.now()
    const client = new ZooKeeper({ runtime, connectString, ...options })
    await client.exists('/')
    tookMs.push(performance.now() - begunMs)
    await client.close()
  }
  return median(tookMs.slice(SESSION_COUNT))
}

async function measureJournal(runs: number, realm: Realm): Promise<readonly Measured[]> {
  const sites = [
    { name: 'journal() of 200 bytes, one in flight', site: {} },
    ...PROTECTIONS.map(protection => ({
      name: `the same with Kerberos, ${protection}`,
      site: kerberosSite(realm, protection),
    })),
  ]
  const rows = sites.map(each => ({ ...each, java: [] as number[], baton: [] as number[] }))
  for (let run = 0; run < runs; run += 1) {
    for (const row of rows) {
      for (const kind of ['java', 'baton'] as const) {
        const rig = await JournalRig.start(kind, row.site)
        try {
          const [perSecond = Number.NaN] = await measureRaw(rig)
          row[kind].push(perSecond)
          process.stderr.write(`${row.name}: ${kind} ${perSecond.toFixed(0)}\n`)
        } finally {
          await rig.stop()
        }
      }
    }
  }
  return rows.map(({ name, java, baton }) => ({ name, unit: '/s', java, baton, goal: '' }))
}
