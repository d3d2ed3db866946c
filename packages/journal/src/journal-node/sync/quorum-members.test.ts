import { Configuration } from '@baton/hadoop'
import { NetworkError, silentLogger } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import {
  findQuorum,
  resolveJournalNodes,
  parseQuorumUri,
  peersOf,
  QuorumSearch,
} from './quorum-members.ts'
import type { JournalPeers, Quorum } from './quorum-members.ts'

const SHARED = 'dfs.namenode.shared.edits.dir'
const URI = 'qjournal://jn1:8485;jn2:8485;jn3:8486/ns1'

describe('reading the quorum from the configuration', () => {
  test('a qjournal URI gives the JournalNodes and the journal id, and its ports are optional', () => {
    expect(parseQuorumUri('qjournal://a;b:1,[::1]:2/ns1')).toEqual({
      journalId: 'ns1',
      all: [
        { host: 'a', port: 8485 },
        { host: 'b', port: 1 },
        { host: '::1', port: 2 },
      ],
    })
    expect(() => parseQuorumUri('qjournal://a;b')).toThrow(RangeError)
  })

  test('dfs.namenode.shared.edits.dir is also read with a nameservice suffix or a NameNode suffix', () => {
    const names = [
      ['dfs.nameservices', 'ns1,ns2'],
      ['dfs.ha.namenodes.ns2', 'nn1,nn2'],
    ] as const
    const conf = Configuration.fromEntries([
      ...names,
      [`${SHARED}.ns1`, URI],
      [`${SHARED}.ns2.nn2`, 'qjournal://x:1/ns2'],
    ])
    const found = peersOf(conf, () => {})
    expect(found.map(({ journalId, nameServiceId }) => [journalId, nameServiceId])).toEqual([
      ['ns1', 'ns1'],
      ['ns2', 'ns2'],
    ])
  })

  test('dfs.namenode.shared.edits.dir without a suffix is assigned to a nameservice only if there is just one', () => {
    const of = (nameservices: string): unknown => {
      const conf = Configuration.fromEntries([
        ['dfs.nameservices', nameservices],
        [SHARED, URI],
      ])
      return peersOf(conf, () => {})[0]?.nameServiceId
    }
    expect(of('ns1')).toBe('ns1')
    expect(of('ns1,ns2')).toBeUndefined()
  })

  test('a file: URI as the shared edits directory is ignored, and an invalid qjournal URI causes a warning', () => {
    const warnings: string[] = []
    const warn = (text: string): void => void warnings.push(text)
    expect(peersOf(Configuration.fromEntries([[SHARED, 'file:///mnt/edits']]), warn)).toEqual([])
    expect(peersOf(Configuration.fromEntries([[SHARED, 'qjournal://a:x/ns1']]), warn)).toEqual([])
    expect(warnings).toHaveLength(1)
    expect(warnings[0]).toContain(SHARED)
  })
})

/** Builds a network with these DNS names and their reverse lookups. */
function networkOf(ips: Readonly<Record<string, readonly string[]>>) {
  return {
    resolve(host: string): Promise<readonly string[]> {
      const found = ips[host] ?? (/^[\d.]+$/.test(host) ? [host] : undefined)
      if (found !== undefined) return Promise.resolve(found)
      return Promise.reject(new NetworkError('ENOTFOUND', { host, port: 0 }, `no name ${host}`))
    },
    reverse(ip: string): Promise<string> {
      const own = Object.entries(ips).find(([, found]) => found.length === 1 && found[0] === ip)
      return Promise.resolve(own?.[0] ?? ip)
    },
  }
}

const HOSTS = { jn1: ['10.0.0.1'], jn2: ['10.0.0.2'], jn3: ['10.0.0.3'] }

function peers(uri: string): JournalPeers {
  return { ...parseQuorumUri(uri), nameServiceId: undefined }
}

const othersIn = found =>
  found.ok ? found.value.others.map(({ host }) => host).join(', ') : found.reason

describe('finding this JournalNode in its quorum', () => {
  test.each([
    [
      'a JournalNode finds itself in the quorum by its host name',
      'jn1',
      8485,
      'jn1',
      [],
      'jn2, jn3',
    ],
    [
      'a JournalNode finds itself in the quorum by the IP address that it listens on',
      '10.0.0.2',
      8485,
      '0.0.0.0',
      [],
      'jn1, jn3',
    ],
    [
      'a JournalNode finds itself in the quorum by an IP address of its machine',
      '0.0.0.0',
      8486,
      '0.0.0.0',
      ['10.0.0.3'],
      'jn1, jn2',
    ],
    // This is the configuration of a machine behind NAT.
    [
      'a JournalNode finds itself in the quorum by its configured RPC host, whatever address it listens on',
      '0.0.0.0',
      8485,
      'jn2',
      [],
      'jn1, jn3',
    ],
  ] as const)('%s', async (_, host, port, advertisedHost, local, others) => {
    const own = { bound: { host, port }, advertisedHost, local }
    expect(othersIn(await findQuorum(networkOf(HOSTS), peers(URI), own))).toBe(others)
  })

  test('a JournalNode that finds no address of its own in the quorum reports the unresolvable names', async () => {
    const own = {
      bound: { host: '0.0.0.0', port: 8485 },
      advertisedHost: '0.0.0.0',
      local: ['10.0.0.9'],
    }
    const found = await findQuorum(networkOf({ jn1: ['10.0.0.1'] }), peers(URI), own)
    const list = 'none of jn1:8485, jn2:8485, jn3:8486 is port 8485 of an address of this machine'
    expect(found.reason).toBe(`${list}; jn2 cannot be resolved`)
  })

  test('a JournalNode logs a warning and retries until its own host name resolves', async () => {
    const told: string[] = []
    const tell = (_: object, text: string): void => void told.push(text)
    const logger = { ...silentLogger, warn: tell, info: tell }
    const names: Record<string, readonly string[]> = { jn1: ['10.0.0.1'] }
    const due: (() => void)[] = []
    const clock = { now: () => 0, wallTime: () => 0, after: wait }
    function wait(_: number, run: () => void): () => void {
      due.push(run)
      return () => {}
    }
    let quorum: Quorum | undefined
    const found = new Promise<void>(resolve => {
      const search = new QuorumSearch(peers(URI), {
        network: networkOf(names),
        clock,
        logger,
        own: () => ({
          bound: { host: '0.0.0.0', port: 8485 },
          advertisedHost: '0.0.0.0',
          local: ['10.0.0.2'],
        }),
        onFound: one => {
          quorum = one
          resolve()
          return Promise.resolve()
        },
      })
      void search.start()
    })
    await expect.poll(() => due.length).toBe(1)
    due[0]?.()
    await expect.poll(() => due.length).toBe(2)
    expect(told).toEqual([expect.stringContaining('does not find itself')])
    expect(quorum).toBeUndefined()
    names['jn2'] = ['10.0.0.2']
    due[1]?.()
    await found
    expect(quorum?.others.map(({ host }) => host)).toEqual(['jn1', 'jn3'])
    expect(told[1]).toContain('has found itself')
  })
})

test.each(['other', 'same'])(
  'only absence from the own journal is reported, if a remote one has the %s id',
  async id => {
    const conf = Configuration.fromEntries([
      ['dfs.nameservices', 'remote,own'],
      ['dfs.internal.nameservices', 'own'],
      [`${SHARED}.remote`, `qjournal://jn1:1/${id}`],
      [`${SHARED}.own`, 'qjournal://jn2:1/same'],
    ])
    const warnings = []
    const options = {
      network: networkOf(HOSTS),
      clock: { after: () => () => {} },
      logger: { warn: ({ why }) => warnings.push(why) },
      own: () => ({ bound: { host: 'jn3', port: 1 }, advertisedHost: 'jn3', local: [] }),
    }
    for (const one of peersOf(conf, () => {})) await new QuorumSearch(one, options).start()
    expect(warnings).toEqual([expect.stringContaining('jn2:1')])
  },
)

describe('one DNS name for all JournalNodes', () => {
  const RESOLVED = ['dfs.namenode.edits.qjournals.resolution-enabled', 'true'] as const
  const network = networkOf({ ...HOSTS, all: ['10.0.0.1', '10.0.0.2', '10.0.0.3', 'fe80::1'] })

  test('a DNS name with several addresses is expanded into one JournalNode for each address', async () => {
    const conf = Configuration.fromEntries([RESOLVED, [SHARED, 'qjournal://all:1/ns1']])
    const [named] = peersOf(conf, () => {})
    const { all } = await resolveJournalNodes(network, named ?? peers(URI))
    expect(all).toEqual(['jn1', 'jn2', 'jn3'].map(host => ({ host, port: 1 })))
    const own = { bound: { host: '10.0.0.3', port: 1 }, advertisedHost: '0.0.0.0', local: [] }
    expect(othersIn(await findQuorum(network, named ?? peers(URI), own))).toBe('jn1, jn2')
  })

  test('a DNS name with several addresses counts as one JournalNode unless resolution is enabled', async () => {
    const [named] = peersOf(Configuration.fromEntries([[SHARED, 'qjournal://all/ns1']]), () => {})
    expect((await resolveJournalNodes(network, named ?? peers(URI))).all).toHaveLength(1)
  })

  test('a configured custom resolver causes a warning, and the name is resolved by DNS', () => {
    const warnings: string[] = []
    const resolver = ['dfs.namenode.edits.qjournals.resolver.impl', 'org.example.Zoo'] as const
    const conf = Configuration.fromEntries([RESOLVED, resolver, [SHARED, URI]])
    peersOf(conf, text => void warnings.push(text))
    expect(warnings[0]).toContain('names are resolved by DNS')
  })
})
