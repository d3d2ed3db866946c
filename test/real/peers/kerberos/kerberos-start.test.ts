/** Starts a controller and a JournalNode while Kerberos does not work for them. Needs no Java. */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freePorts, run, Teardown, until } from '../../../support/child.ts'
import type { Child } from '../../../support/child.ts'
import { clientFile, hasKdc, REALM } from '../../../support/kdc.ts'
import type { Kdc } from '../../../support/kdc.ts'
import { startRealm } from '../../../support/kerberos-cluster.ts'
import type { Realm } from '../../../support/kerberos-cluster.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'
import { writeSite } from '../../../support/site.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const DAEMONS = ['zkfc', 'journalnode'] as const

describe.skipIf(!hasKdc())('a start with Kerberos', () => {
  const teardown = new Teardown()
  let realm: Realm
  let kdc: Kdc
  let startCount = 0
  let directory: string
  let ports: Readonly<Record<(typeof DAEMONS)[number], number>>

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('start')
    teardown.add(remove)
    directory = path
    realm = await startRealm(teardown)
    const { keytabs, zooKeeperLines } = realm
    kdc = realm.kdc
    const place = { directory: join(path, 'zookeeper'), teardown, extra: zooKeeperLines }
    const { connectString } = await startCoordination('baton', place)
    const [zkfc = 0, journalnode = 0, web = 0, rpc = 0] = await freePorts(4)
    ports = { zkfc, journalnode }
    writeSite(path, {
      core: {
        'hadoop.security.authentication': 'kerberos',
        'ha.zookeeper.quorum': connectString,
        'ha.zookeeper.acl': 'sasl:nn:rwcda',
        // The tests send a NameNode's protocol to both daemons, so any server principal is
        // accepted.
        'hadoop.security.service.user.name.key.pattern': '*',
      },
      hdfs: {
        'dfs.ha.namenode.id': 'nn1',
        'dfs.ha.fencing.methods': 'shell(/bin/true)',
        'baton.zkfc.state-dir': path,
        'dfs.namenode.rpc-address.mycluster.nn1': `127.0.0.1:${rpc}`,
        'dfs.ha.zkfc.port.mycluster.nn1': String(zkfc),
        'dfs.journalnode.edits.dir': join(path, 'edits'),
        'dfs.journalnode.rpc-address': `127.0.0.1:${journalnode}`,
        'dfs.journalnode.http-address': `127.0.0.1:${web}`,
        'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
        'dfs.namenode.keytab.file': keytabs.nn,
        'dfs.journalnode.kerberos.principal': `jn/_HOST@${REALM}`,
        'dfs.journalnode.keytab.file': keytabs.jn,
        'dfs.web.authentication.kerberos.principal': '*',
        'dfs.web.authentication.kerberos.keytab': keytabs.http,
      },
    })
    const formatted = await run([...BATON, '--conf', path, 'zkfc', '-formatZK', '-nonInteractive'])
    expect(formatted.exitCode, formatted.text).toBe(0)
    // Fetches the service tickets now, for the tests that run without a KDC.
    const fetched = await run(['kvno', 'nn/localhost', 'jn/localhost'])
    expect(fetched.exitCode, fetched.text).toBe(0)
  })
  afterAll(() => teardown.run())

  const start = (
    name: string,
    env: Readonly<Record<string, string>> = {},
    args: readonly string[] = [],
  ): Child => {
    const command = [...BATON, '--conf', directory, ...args, name]
    startCount += 1
    const logFile = join(directory, `${name}.${startCount}.log`)
    return teardown.start({ name, command, logFile, env })
  }
  /**
   * Returns the error for a NameNode's call with a valid ticket. Neither daemon is a NameNode, so
   * it always fails.
   */
  const ask = async (port: number): Promise<string> => {
    const at = `dfs.namenode.rpc-address.mycluster.nn1=127.0.0.1:${port}`
    const args = ['--conf', directory, '-D', at, 'haadmin', '-getServiceState', 'nn1']
    return (await run([...BATON, ...args])).stderr
  }
  /** Returns the options for using Kerberos only with ZooKeeper, through a JAAS file. */
  const byJaas = (): string[] => [
    ...['-D', 'hadoop.security.authentication=simple'],
    ...['-D', `java.security.auth.login.config=${realm.jaas}`],
  ]
  const LET_IN = /Unknown protocol/

  test.each(DAEMONS)(
    'baton %s prints a one-line error and exits with code 1 if its Kerberos realm is wrong',
    async name => {
      const part = name === 'zkfc' ? 'namenode' : 'journalnode'
      const key = `dfs.${part}.kerberos.principal=nn/_HOST@OTHER.TEST`
      const ended = await run([...BATON, '--conf', directory, '-D', key, name])
      expect([ended.exitCode, ended.stderr.trim().split('\n').length]).toEqual([1, 1])
      expect(ended.stderr).toMatch(/nn\/localhost@OTHER\.TEST/)
    },
  )

  test('a JournalNode exits with code 1 if the KDC rejects its keytab', async () => {
    const outdated = join(directory, 'outdated.keytab')
    copyFileSync(kdc.keytab('old/localhost'), outdated)
    kdc.keytab('old/localhost')
    const { exitCode, stderr } = await run([
      ...[...BATON, '--conf', directory, '-D', `dfs.journalnode.keytab.file=${outdated}`],
      ...['-D', 'dfs.journalnode.kerberos.principal=old/localhost', 'journalnode'],
    ])
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`with ${outdated}`)])
  })

  test('a JournalNode starts although it finds no address of a KDC', async () => {
    const file = join(directory, 'no-address.conf')
    writeFileSync(file, clientFile(0).replace(/ kdc = .*/, ''))
    const node = start('journalnode', { KRB5_CONFIG: file })
    await until('it lets in', async () => LET_IN.test(await ask(ports.journalnode)), {
      watch: [node],
    })
    expect(node.log).toContain('check krb5.conf and the name servers')
    await node.stop()
  })

  test('a JournalNode with a skewed clock refuses every login, and logs why', async () => {
    const { stdout } = await run(['faketime', '-f', '+30m', 'printenv', 'LD_PRELOAD'])
    // The library is preloaded directly, because the program `faketime` does not forward signals.
    const env = { LD_PRELOAD: stdout.trim(), FAKETIME: '+30m', FAKETIME_DONT_FAKE_MONOTONIC: '1' }
    const node = start('journalnode', env)
    await until('it serves', () => /serves NameNodes/.test(node.log), { watch: [node] })
    expect(await ask(ports.journalnode)).toMatch(/rejected the ticket; see its log/)
    expect(node.log).toContain('a login with Kerberos was refused: Clock skew too great')
    await node.stop()
  })

  describe('while no KDC answers', () => {
    beforeAll(() => kdc.stop())
    afterAll(() => kdc.begin())

    test.each([
      ['with a keytab', () => []],
      ['with a JAAS file', () => byJaas()],
    ])(
      'if no KDC answers its login %s, zkfc -formatZK prints a one-line error and exits with code 1',
      async (_how, args) => {
        const command = ['zkfc', '-formatZK', '-nonInteractive']
        const { exitCode, stderr } = await run([
          ...BATON,
          ...['--conf', directory, ...args(), ...command],
        ])
        expect([exitCode, stderr.trim().split('\n').length], stderr).toEqual([1, 1])
        expect(stderr).toMatch(/cannot log in .*KDC/)
      },
    )
  })

  test('a controller that logs in with a JAAS file waits until the KDC answers', async () => {
    await kdc.stop()
    const controller = start('zkfc', {}, byJaas())
    const says = (what: string) =>
      until(what, () => controller.log.includes(what), { watch: [controller] })
    await says('waiting for Kerberos tickets to log in to ZooKeeper')
    await kdc.begin()
    await says('controllerStarted')
    // From then on, the controller renews its tickets.
    await says(`tickets of nn/localhost@${REALM} are valid until`)
    await controller.stop()
  })

  test('the controller and the JournalNode keep running while the KDC is down, and accept callers that already have a ticket', async () => {
    await kdc.stop()
    const [controller, node] = [start('zkfc'), start('journalnode')]
    const watch = [controller, node]
    await until('the JournalNode lets in', async () => LET_IN.test(await ask(ports.journalnode)), {
      watch,
    })
    const isTold = (): boolean => watch.every(({ log }) => /no new Kerberos tickets/.test(log))
    await until('both say so', isTold, { watch })
    await kdc.begin()
    await until('the controller lets in', async () => LET_IN.test(await ask(ports.zkfc)), { watch })
    expect(controller.log).toContain('controllerStarted')
  })
})
