import { sleep } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { runZkfc, ZKFC_USAGE } from './run-zkfc.ts'
import type { StopSignal } from './run-zkfc.ts'
import { World } from '../../../zkfc/test/support/world.ts'

interface Ran {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

interface Given {
  readonly args?: readonly string[]
  readonly entries?: readonly (readonly [string, string])[]
  readonly stdin?: readonly string[]
  readonly hadGenericOptions?: boolean
  readonly signal?: StopSignal
}

/** Runs the command on nn1's host and waits for it to exit. */
async function run(world: World, given: Given = {}): Promise<Ran> {
  let exitCode: number | undefined
  let stdout = ''
  let stderr = ''
  const lines = [...(given.stdin ?? [])]
  world.sim.host('nn1').spawn('zkfc', async runtime => {
    exitCode = await runZkfc(given.args ?? [], {
      runtime,
      conf: world.conf('nn1').with(given.entries ?? []),
      hadGenericOptions: given.hadGenericOptions ?? false,
      env: {},
      user: 'hdfs',
      localAddresses: [],
      localProcesses: world.localProcesses,
      stdout: text => void (stdout += text),
      stderr: text => void (stderr += text),
      readLine: () => Promise.resolve(lines.shift()),
      onSignal: (_names, signalled) => {
        const { signal } = given
        if (signal === undefined) return () => {}
        return runtime.clock.after(3000, () => signalled(signal))
      },
    })
  })
  await world.sim.runUntil(() => exitCode !== undefined)
  return { exitCode: exitCode ?? -1, stdout, stderr }
}

async function formatted(): Promise<World> {
  const world = new World()
  await world.startServer()
  await world.format()
  return world
}

async function withActive(id: 'nn2'): Promise<World> {
  const world = await formatted()
  world.startNameNode(id)
  world.startController(id)
  await world.sim.runUntil(() => world.isActive(id))
  return world
}

const misspelt = [
  ['dfs.nameservices', 'mycluter'],
  ['dfs.ha.namenodes.mycluter', 'nn1,nn2'],
  ['dfs.namenode.rpc-address.mycluter.nn1', 'nn1:8020'],
  ['dfs.namenode.rpc-address.mycluter.nn2', 'nn2:8020'],
] as const

test('-help prints the usage only if it is the only argument', async () => {
  const world = new World()
  for (const arg of ['-h', '-help', '--help']) {
    const { exitCode, stdout } = await run(world, { args: [arg] })
    expect(exitCode).toBe(0)
    expect(stdout.startsWith(ZKFC_USAGE)).toBe(true)
    expect(stdout).toContain('Generic options supported are:')
  }
  const ran = await run(world, { args: ['-help'], hadGenericOptions: true })
  expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
  expect(ran.stderr).toContain('Bad argument: -help')
})

describe('exit codes', () => {
  const cases: readonly (readonly [number, string, Given, string])[] = [
    [
      1,
      'ha.zookeeper.quorum is empty',
      { entries: [['ha.zookeeper.quorum', '']] },
      'ha.zookeeper.quorum',
    ],
    [
      1,
      'ha.zookeeper.acl is invalid',
      { entries: [['ha.zookeeper.acl', 'bad']] },
      'ha.zookeeper.acl',
    ],
    [
      1,
      'ha.zookeeper.auth is invalid',
      { entries: [['ha.zookeeper.auth', 'secret']] },
      'entry 1 of ha.zookeeper.auth',
    ],
    [
      1,
      'Kerberos is enabled without further settings',
      { entries: [['hadoop.security.authentication', 'kerberos']] },
      'authentication',
    ],
    [
      1,
      'TLS is enabled without further settings',
      { entries: [['hadoop.zk.ssl.enabled', 'true']] },
      'hadoop.zk.ssl.enabled',
    ],
    [
      1,
      'the NameNode id is unknown',
      { entries: [['dfs.ha.namenode.id', 'nn9']] },
      'dfs.ha.namenode.id',
    ],
    [1, 'an argument is unknown', { args: ['-formatZK', '-nope'] }, 'Bad argument: -nope'],
    [
      1,
      'a numeric setting is not a number',
      { entries: [['ha.health-monitor.rpc-timeout.ms', 'x']] },
      'rpc-tim',
    ],
    [
      1,
      'the session timeout is 0',
      { entries: [['ha.zookeeper.session-timeout.ms', '0']] },
      'session-timeout',
    ],
    [
      1,
      'a baton.* key has an invalid value',
      { entries: [['baton.zkfc.on-stop', 'maybe']] },
      'keep or hand-over',
    ],
    [
      2,
      '-formatZK -nonInteractive finds an existing znode',
      { args: ['-formatZK', '-nonInteractive'] },
      '',
    ],
    [
      3,
      'the parent znode is missing',
      { entries: [['ha.zookeeper.parent-znode', '/missing']] },
      '-formatZK',
    ],
    [
      4,
      'the fencing methods are invalid',
      { entries: [['dfs.ha.fencing.methods', 'sshfence()']] },
      'sshfence()',
    ],
    [
      5,
      'automatic failover is not enabled',
      { entries: [['dfs.ha.automatic-failover.enabled', 'false']] },
      'not enabled',
    ],
    [
      6,
      'ZooKeeper is unreachable',
      { entries: [['ha.zookeeper.quorum', 'zk:1']] },
      'Unable to connect',
    ],
    [
      6,
      'ZooKeeper is unreachable during -formatZK',
      { args: ['-formatZK'], entries: [['ha.zookeeper.quorum', 'zk:1']] },
      'Unable',
    ],
  ]
  for (const [expected, name, given, text] of cases) {
    test(`the controller exits with ${expected} if ${name}`, async () => {
      const { exitCode, stderr } = await run(await formatted(), given)
      expect(stderr).toContain(text)
      expect(stderr).not.toContain('secret')
      expect(exitCode).toBe(expected)
    })
  }

  test('the error for a missing parent znode lists the existing nameservices and says where ours was configured', async () => {
    const { stderr } = await run(await formatted(), { entries: misspelt })
    expect(stderr).toContain(
      'There is no /hadoop-ha/mycluter at zk:2181. Below /hadoop-ha there is',
    )
    expect(stderr).toContain('mycluster. Is the name misspelt? dfs.nameservices = "mycluter" (-D)')
  })

  test('if automatic failover is disabled, the startup error names the key that disables it', async () => {
    const entries = [['dfs.ha.automatic-failover.enabled.mycluster', 'no']] as const
    const { exitCode, stderr } = await run(await formatted(), { entries })
    expect(exitCode).toBe(5)
    expect(stderr).toContain('dfs.ha.automatic-failover.enabled.mycluster = "no" (-D): set it to')
  })

  test('if ZooKeeper refuses the configured ACL, the error message says so', async () => {
    const entries = [
      ['ha.zookeeper.acl', 'nonsense:x:rwcda'],
      ['ha.zookeeper.parent-znode', '/a'],
    ] as const
    const { exitCode, stderr } = await run(await formatted(), { args: ['-formatZK'], entries })
    expect(exitCode).toBe(1)
    expect(stderr).toContain('the server refuses the ACL in ha.zookeeper.acl')
  })

  test("the controller starts with an empty dfs.ha.fencing.methods, as Hadoop's does", async () => {
    const world = await formatted()
    const entries = [['dfs.ha.fencing.methods', '']] as const
    const { exitCode } = await run(world, { entries, signal: 'SIGTERM' })
    expect(exitCode).toBe(0)
  })

  test('invalid fencing methods for another NameNode do not prevent the start, as in Hadoop', async () => {
    const entries = [['dfs.ha.fencing.methods.mycluster.nn2', 'sshfence()']] as const
    const { exitCode } = await run(await formatted(), { entries, signal: 'SIGTERM' })
    expect(exitCode).toBe(0)
  })

  test('the controller exits with code 1 and closes its ZooKeeper session if its RPC port is in use', async () => {
    const world = await formatted()
    let taken = false
    world.sim.host('nn1').spawn('other', async runtime => {
      await runtime.network.listen({ host: 'nn1', port: 8019 }, () => {})
      taken = true
    })
    await world.sim.runUntil(() => taken)
    const { exitCode, stderr } = await run(world)
    expect(exitCode).toBe(1)
    expect(stderr).toBe(
      'Problem binding the RPC port: port 8019 (dfs.ha.zkfc.port) is in use by another process ' +
        '(nn1:8019)\n',
    )
  })

  test('all problems of the configuration are reported together', async () => {
    const entries = [
      ['ha.zookeeper.acl', 'bad'],
      ['ha.health-monitor.check-interval.ms', '-1'],
      ['baton.zkfc.on-stop', 'maybe'],
    ] as const
    const { stderr } = await run(await formatted(), { entries })
    for (const [key] of entries) expect(stderr).toContain(key)
  })
})

describe('-formatZK', () => {
  const fresh = [['ha.zookeeper.parent-znode', '/a/b/c']] as const

  test('-formatZK creates the parent znode with its ancestors, and replaces an existing one only with -force', async () => {
    const world = await formatted()
    expect((await run(world, { args: ['-formatZK'], entries: fresh })).exitCode).toBe(0)
    const again = { args: ['-formatZK', '-nonInteractive'], entries: fresh }
    expect(await run(world, again)).toEqual({
      exitCode: 2,
      stdout: '',
      stderr: '/a/b/c/mycluster exists; nothing was changed; -force clears it\n',
    })
    const forced = { args: ['-formatZK', '-nonInteractive', '-force'], entries: fresh }
    expect((await run(world, forced)).exitCode).toBe(0)
  })

  test('-formatZK -force warns before it formats if a controller holds the lock', async () => {
    const world = await withActive('nn2')
    const { exitCode, stderr } = await run(world, { args: ['-formatZK', '-force'] })
    expect(exitCode).toBe(0)
    expect(stderr).toMatch(/^WARNING: the failover controller of nn2 \(nn2:8020\) holds the lock/)
  })

  test('-formatZK asks for a second confirmation if a controller holds the lock', async () => {
    const world = await withActive('nn2')
    const denied = await run(world, { args: ['-formatZK'], stdin: ['Y', 'N'] })
    expect(denied.exitCode).toBe(2)
    expect(denied.stderr).toContain('Take the lock from the controller of nn2 (nn2:8020)? (Y or N)')
    expect((await run(world, { args: ['-formatZK'], stdin: ['Y', 'Y'] })).exitCode).toBe(0)
  })

  test('-formatZK does not start a second election for the same NameNodes under a misspelt nameservice', async () => {
    const world = await withActive('nn2')
    const given = { args: ['-formatZK', '-nonInteractive'], entries: misspelt }
    const denied = await run(world, given)
    expect(denied.exitCode).toBe(2)
    expect(denied.stderr).toMatch(
      /nn2:8020, one of the NameNodes here, is or was last active under .* mycluster/,
    )
    expect(denied.stderr).toContain('was not created; use -force to create it anyway')
    expect((await run(world, { ...given, args: ['-formatZK'], stdin: ['Y'] })).exitCode).toBe(0)
  })

  const answers: readonly (readonly [string, readonly string[], number])[] = [
    ['the answer yes', ['Y'], 0],
    ['the answer no', ['no'], 2],
    ['an invalid answer followed by no', ['x', 'N'], 2],
    ['a closed standard input', [], 2],
  ]
  for (const [name, stdin, expected] of answers) {
    test(`-formatZK prompts for confirmation and handles ${name}`, async () => {
      const { exitCode, stderr } = await run(await formatted(), { args: ['-formatZK'], stdin })
      expect(exitCode).toBe(expected)
      expect(stderr).toContain('The configured parent znode /hadoop-ha/mycluster already exists.')
      expect(stderr).toContain('Proceed formatting /hadoop-ha/mycluster? (Y or N) ')
      if (stdin[0] === 'x') expect(stderr).toContain('Invalid input: x\n')
    })
  }
})

test('a standby controller exits with code 0 on a signal', async () => {
  for (const signal of ['SIGTERM', 'SIGUSR2'] as const) {
    const world = await formatted()
    expect((await run(world, { signal })).exitCode).toBe(0)
  }
})

test('on SIGTERM the controller keeps or hands over the active role, as baton.zkfc.on-stop says', async () => {
  for (const [onStop, state] of [
    ['keep', 'active'],
    ['hand-over', 'standby'],
  ] as const) {
    const world = await formatted()
    world.startNameNode('nn1')
    world.startNameNode('nn2')
    world.sim.host('admin').spawn('start the successor', async ({ clock }) => {
      await sleep(clock, 1500)
      world.startController('nn2')
    })
    await run(world, { entries: [['baton.zkfc.on-stop', onStop]], signal: 'SIGTERM' })
    expect(world.nameNodes.get('nn1')?.node?.state).toBe(state)
  }
})
