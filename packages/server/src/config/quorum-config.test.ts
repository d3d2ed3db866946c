import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { execa } from 'execa'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { resolveQuorum } from '../../test/support/resolve-quorum.ts'
import { ConfigError, parseZooCfg, type ServerConfig } from './config.ts'
import { quorumBindAddresses } from './quorum-config.ts'
import { withMyId } from './my-id.ts'

const TICKS = 'initLimit=10\nsyncLimit=5\n'
const THREE = [1, 2, 3].map(sid => `server.${sid}=zk${sid}:2888:3888`)

function parse(lines: readonly string[], head = `clientPort=2181\n${TICKS}`): ServerConfig {
  return parseZooCfg(`dataDir=/data\n${head}${lines.join('\n')}\n`, 'zoo.cfg')
}

function problems(run: () => unknown): readonly string[] {
  try {
    run()
  } catch (error) {
    if (error instanceof ConfigError) return error.problems
    throw error
  }
  throw new Error('no problem was found')
}

describe('the ensemble settings in zoo.cfg', () => {
  test('the ensemble settings have the defaults of ZooKeeper, except for shorter retry delays', () => {
    const { quorum } = parse(THREE)
    expect(quorum).toMatchObject({
      myId: -1,
      initLimit: 10,
      syncLimit: 5,
      quorumListenOnAllIPs: false,
      localSessionsEnabled: false,
      localSessionsUpgradingEnabled: false,
      readOnlyModeEnabled: false,
      leaderServes: true,
      syncEnabled: true,
      commitLogCount: 500,
      snapshotSizeFactor: 0.33,
      forceSnapshotSync: false,
      snapSyncsMax: 10,
      diffSyncsMax: 100,
      cnxTimeoutMs: 5000,
      minNotificationIntervalMs: 200,
      maxNotificationIntervalMs: 60_000,
      finalizeWaitMs: 200,
      hostTimeoutMs: 2000,
      leaderConnectRetryMs: 10,
      holdThroughElection: true,
      holdMs: 1000,
    })
    expect([...(quorum?.verifier.voters ?? [])]).toEqual([1, 2, 3])
  })

  test('the keys of ensemble settings are read with and without the prefix "zookeeper."', () => {
    const keys = [
      'zookeeper.leaderServes=no',
      'readonlymode.enabled=true',
      'zookeeper.leader.maxConcurrentSnapSyncs=3',
      'fastleader.maxNotificationInterval=1000',
      'snapshotSizeFactor=-1',
      'baton.server.holdThroughElection=false',
    ]
    expect(parse([...THREE, ...keys]).quorum).toMatchObject({
      leaderServes: false,
      readOnlyModeEnabled: true,
      snapSyncsMax: 3,
      maxNotificationIntervalMs: 1000,
      snapshotSizeFactor: -1,
      holdThroughElection: false,
    })
  })

  test('the parsed configuration has no ensemble settings, such as initLimit, at its top level', () => {
    expect(parse(THREE)).not.toHaveProperty('initLimit')
  })

  test('group.N lines create a hierarchical quorum', () => {
    const six = [...THREE, ...[4, 5, 6].map(sid => `server.${sid}=zk${sid}:2888:3888`)]
    const lines = [...six, 'group.1=1:2:3', 'group.2=4:5:6', 'weight.1=2']
    const { quorum, warnings } = parse(lines)
    expect(quorum?.verifier.text).toContain('\ngroup.2=4:5:6\nweight.1=2\n')
    expect(quorum?.verifier.containsQuorum(new Set([1, 2, 3, 4]))).toBe(false)
    expect(warnings).toEqual([])
  })

  test('a zoo.cfg with a single voter configures a standalone server, unless standaloneEnabled=false', () => {
    const one = THREE.slice(0, 1)
    expect(parse(one).quorum).toBeUndefined()
    const ensemble = parse([...one, 'standaloneEnabled=false']).quorum
    expect([...(ensemble?.verifier.voters ?? [])]).toEqual([1])
  })

  test('an even number of voters, or fewer than three, causes a warning', () => {
    const four = [...THREE, 'server.4=zk4:2888:3888']
    expect(parse(four).warnings).toEqual(['4 voting servers tolerate no more failures than 3'])
    expect(parse(THREE.slice(0, 2)).warnings).toEqual([
      '2 voting servers tolerate no failure; use three or more',
    ])
    expect(parse(THREE).warnings).toEqual([])
  })
})

const OBSERVERS = THREE.map(line => `${line}:observer`)

const REFUSED = [
  [THREE, '', ['initLimit is missing: an ensemble needs it, in ticks', /^syncLimit is missing/]],
  [OBSERVERS, TICKS, ['every server.N is an observer: at least one server must vote']],
  [
    [THREE[0] ?? '', ...OBSERVERS.slice(1)],
    TICKS,
    [/^a single voter runs standalone and cannot have observers; /],
  ],
  [
    ['standaloneEnabled=false'],
    TICKS,
    ['standaloneEnabled=false needs an ensemble: add server.N lines'],
  ],
  [['group.1=1:2'], TICKS, ['group.N and weight.N need server.N lines']],
  [
    [...THREE, 'group.1=1:2', 'group.2=2:4'],
    TICKS,
    [
      'server 2 is in group.1 already',
      'server 4 of group.2 does not vote',
      'server.3 is in no group.N; weights need groups',
    ],
  ],
  [
    [...THREE, 'group.1=1:2:3', ...[1, 2, 3].map(sid => `weight.${sid}=0`)],
    TICKS,
    ['every weight is 0: no quorum could ever form'],
  ],
  [
    [...THREE, 'fastleader.minNotificationInterval=70000'],
    TICKS,
    [/minNotificationInterval 70000 is above fastleader.maxNotificationInterval 60000$/],
  ],
  [
    THREE,
    'initLimit=long\nsyncLimit=5\n',
    ['line 3: initLimit=long: expected a whole number from 1 to 2147483647'],
  ],
  [
    [...THREE, 'baton.server.serverId=3'],
    TICKS,
    [/serverId: a member of an ensemble reads its id/],
  ],
  [[...THREE, 'peerType=boss'], TICKS, [/peerType=boss: expected participant or observer$/]],
  [
    [...THREE, 'sslQuorum=true'],
    TICKS,
    [
      /ssl\.quorum\.keyStore\.location is missing: sslQuorum needs it/,
      /ssl\.quorum\.trustStore\.location is missing: any certificate from a public/,
    ],
  ],
  [
    [...THREE, 'server.4=a:2888:3888|b:2888:3888'],
    TICKS,
    [/^line 8: server\.4: several addresses need multiAddress\.enabled=true/],
  ],
  [[...THREE, 'observerMasterPort=2191'], TICKS, [/observers can only connect to the leader/]],
  [[...THREE, 'oraclePath=/o'], TICKS, [/an oracle for two servers is not supported/]],
  [[...THREE, 'electionAlg=1'], TICKS, [/only election algorithm 3/]],
] as const

test.each(REFUSED)('a zoo.cfg with the lines %j is refused', (lines, ticks, expected) => {
  const found = problems(() => parse(lines, `clientPort=2181\n${ticks}`))
  expect(found).toHaveLength(expected.length)
  for (const text of expected) {
    expect(found).toContainEqual(typeof text === 'string' ? text : expect.stringMatching(text))
  }
})

test('a ZooKeeper key for an unsupported ensemble feature is accepted if its value does not turn that feature on', () => {
  const keys = ['sslQuorum=false', 'electionAlg=3', 'observerMasterPort=0', 'reconfigEnabled=false']
  expect(() => parse([...THREE, ...keys])).not.toThrow()
})

describe('the server id', () => {
  let dataDir = ''
  const { disk } = createNodeRuntime()
  beforeEach(async () => {
    dataDir = await mkdtemp(join(tmpdir(), 'baton-myid-'))
  })
  afterEach(() => rm(dataDir, { recursive: true }))

  async function resolve(myid: string | undefined): Promise<ServerConfig> {
    if (myid !== undefined) await writeFile(join(dataDir, 'myid'), myid)
    const text = `dataDir=${dataDir}\nclientPort=2181\n${TICKS}${THREE.join('\n')}\n`
    return resolveQuorum(disk, parseZooCfg(text, '/etc/zoo.cfg'))
  }

  test.each(['2', '2\n', ' 2 \r\nanything', '02'])(
    'the server id is read from a myid file that contains %j',
    async text => {
      const config = await resolve(text)
      expect([config.quorum?.myId, config.serverId]).toEqual([2, 2])
    },
  )

  test.each([
    ['', /^"" is not a number/],
    ['two', /^"two" is not a number/],
    ['1.5', /^"1\.5" is not a number/],
    ['-1', /^"-1" is not a number/],
    ['4', /^\/etc\/zoo\.cfg has no line server\.4; it names the servers 1, 2, 3 \(/],
  ])('myid %j is refused with an error that names the file', async (text, reason) => {
    const error = await resolve(text).then(
      () => undefined,
      (thrown: unknown) => thrown,
    )
    expect(error).toBeInstanceOf(ConfigError)
    expect((error as ConfigError).message).toContain(`${dataDir}/myid cannot be used`)
    expect((error as ConfigError).problems).toEqual([expect.stringMatching(reason)])
  })

  test.each(['data', "d'x y"])(
    'if myid is missing in %j, the error shows the command that creates it',
    async name => {
      const directory = join(dataDir, name)
      const text = `dataDir=${directory}\nclientPort=2181\n${TICKS}${THREE.join('\n')}\n`
      const config = parseZooCfg(text, '/etc/zoo.cfg')
      const commandsOf = async (): Promise<readonly string[]> => {
        const error: unknown = await resolveQuorum(disk, config).catch((thrown: unknown) => thrown)
        if (!(error instanceof ConfigError)) throw new Error('nothing was wrong', { cause: error })
        const [reason, ...commands] = error.problems
        expect(reason).toMatch(
          /^the file is missing: it must contain the number N .*\. Create it with one of these commands:$/,
        )
        return commands
      }
      expect(await commandsOf()).toHaveLength(3)
      const [, first] = await commandsOf()
      expect(first).toMatch(/^ {2}mkdir -p \S.* && echo 2 > .*myid {4}# on server\.2, /)
      await mkdir(directory)
      const [, second = ''] = await commandsOf()
      expect(second).toMatch(/^ {2}echo 2 > /)
      await execa('sh', ['-c', second])
      expect((await resolveQuorum(disk, config)).quorum?.myId).toBe(2)
    },
  )

  test('a standalone server needs no myid', async () => {
    const config = parse([])
    expect(await resolveQuorum(disk, config)).toBe(config)
  })
})

describe('the addresses of this server', () => {
  const line = (rest: string): readonly string[] => [
    `server.1=10.0.0.1:2888:3888${rest}`,
    ...THREE.slice(1),
  ]

  test("the client address comes from the server's own line or from clientPort", () => {
    const own = withMyId(parse(line(';10.0.0.9:2182'), TICKS), 1)
    expect(own.clientAddress).toEqual({ host: '10.0.0.9', port: 2182 })
    const head = `clientPort=2183\nclientPortAddress=10.0.0.8\n${TICKS}`
    expect(withMyId(parse(line(''), head), 1).clientAddress).toEqual({
      host: '10.0.0.8',
      port: 2183,
    })
  })

  test.each([
    [line(''), `clientPort=2182\n${TICKS}`],
    [line(';2182'), TICKS],
  ])(
    'a member without a client address serves clients on its peer address (case %#)',
    (lines, head) => {
      const own = withMyId(parse(lines, head), 1)
      expect(own.clientAddress).toEqual({ host: '10.0.0.1', port: 2182 })
      expect([own.clientsOnLoopback, own.warnings]).toEqual([true, []])
      const wide = withMyId(parse([...lines, 'quorumListenOnAllIPs=true'], head), 1)
      expect(wide.clientAddress).toEqual({ host: '0.0.0.0', port: 2182 })
    },
  )

  test('a client port without a host appears as 0.0.0.0 in the quorum configuration', () => {
    expect(parse(line(';2182')).quorum?.verifier.text).toContain('participant;0.0.0.0:2182\n')
  })

  test('clientPortAddress on loopback causes a warning if the peers are on other hosts', () => {
    const own = withMyId(parse(line(';2182'), `clientPortAddress=localhost\n${TICKS}`), 1)
    expect([own.clientAddress.host, own.clientsOnLoopback]).toEqual(['localhost', false])
    expect(own.warnings).toEqual([
      'clients are served on localhost only; to serve clients on other hosts too, remove that address from the configuration',
    ])
  })

  test('zoo.cfg is refused if clientPort differs from the client port in the server.N line', () => {
    const two = parse(line(';10.0.0.1:2182'))
    expect(problems(() => withMyId(two, 1))).toEqual([
      'clientPort says *:2181 and server.1 says 10.0.0.1:2182: keep one of them',
    ])
    const wide = `clientPort=2182\nclientPortAddress=0.0.0.0\n${TICKS}`
    expect(withMyId(parse(line(';10.0.0.1:2182'), wide), 1).clientAddress.host).toBe('10.0.0.1')
  })

  test('a server without a client port is refused', () => {
    const mixed = parse(line(';10.0.0.1:2182'), TICKS)
    expect(problems(() => withMyId(mixed, 2))).toEqual([
      'server.2 has no port for clients: write clientPort=2181,' +
        ' or ";2181" at the end of the line server.2',
    ])
    expect(problems(() => parse(THREE, TICKS))).toEqual([
      'clientPort is missing: set it to the port for clients, usually 2181',
    ])
  })

  test("the peer ports bind the server's own address, unless quorumListenOnAllIPs is set", () => {
    const own = withMyId(parse(line('')), 1).quorum
    const wide = withMyId(parse([...line(''), 'quorumListenOnAllIPs=true']), 1).quorum
    if (own === undefined || wide === undefined) throw new Error('it is an ensemble')
    expect(quorumBindAddresses(own)).toEqual({
      quorum: { host: '10.0.0.1', port: 2888 },
      election: { host: '10.0.0.1', port: 3888 },
    })
    expect(quorumBindAddresses(wide).quorum).toEqual({ host: '0.0.0.0', port: 2888 })
    expect(quorumBindAddresses(wide).election).toEqual({ host: '0.0.0.0', port: 3888 })
  })

  test('the server.N line decides whether a server is an observer, and a conflicting peerType causes a warning', () => {
    const lines = [...THREE, 'server.4=127.0.0.1:1:2:observer']
    const own = withMyId(parse(lines), 4)
    expect(own.quorum?.observer).toBe(true)
    expect(own.warnings).toEqual([])
    expect(withMyId(parse([...lines, 'peerType=participant']), 4).warnings).toEqual([
      'peerType=participant, but server.4 is listed as observer; the server line takes precedence',
    ])
  })

  test('a server id above 255 is accepted', () => {
    const lines = [...THREE, 'server.10101=z:2888:3888']
    expect(withMyId(parse(lines), 10_101).quorum?.myId).toBe(10_101)
  })

  test('the server id 255 is refused if extendedTypesEnabled is set', () => {
    const lines = [...THREE, 'server.255=z:2888:3888', 'extendedTypesEnabled=true']
    expect(problems(() => withMyId(parse(lines), 255))).toEqual([
      'server.255: extendedTypesEnabled needs an id below 255',
    ])
  })
})
