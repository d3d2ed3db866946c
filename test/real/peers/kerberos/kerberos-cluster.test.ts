/** A cluster with Kerberos on every port, in which Java's and Baton's daemons run side by side. */
import {
  Configuration,
  HAServiceProtocol,
  InterQJournalProtocol,
  IpcClient,
  NamenodeProtocol,
  openKerberosLogIn,
  openWebTickets,
  QJournalProtocol,
  ZKFCProtocol,
} from '@baton/hadoop'
import type { Method } from '@baton/hadoop'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freePorts, run, Teardown, until } from '../../../support/child.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { hasKdc, REALM } from '../../../support/kdc.ts'
import {
  killActiveNameNode,
  startKerberosCluster,
  swapJournalNode,
} from '../../../support/kerberos-cluster.ts'
import type { KerberosCluster } from '../../../support/kerberos-cluster.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'

const runtime = createNodeRuntime()
const SECRETS = { zookeeper: 'planted-for-zookeeper', signature: 'planted-for-cookies' }
const JOURNAL = { jid: { identifier: 'mycluster' } }
const OPTIONS = { rpcTimeoutMs: 30_000 }
/** The call with which a standby makes the active NameNode roll its edit log. */
const ROLL_EDIT_LOG: Method<object, unknown> = {
  protocol: NamenodeProtocol.name,
  name: 'rollEditLog',
  encodeRequest: () => new Uint8Array(0),
  decodeRequest: () => ({}),
  encodeResponse: () => new Uint8Array(0),
  decodeResponse: bytes => bytes.length,
}

describe.skipIf(!hasKdc())('with Kerberos', () => {
  const teardown = new Teardown()
  let parts: KerberosCluster
  /** The web port of Baton's controller. */
  let web: number | undefined
  let keytabs: Readonly<Record<string, string>>

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('secret')
    teardown.add(remove)
    const secretFile = join(path, 'signature')
    writeFileSync(secretFile, SECRETS.signature)
    ;[web] = await freePorts(1)
    parts = await startKerberosCluster({
      teardown,
      core: {
        'baton.log.level': 'debug',
        'ha.zookeeper.auth': `digest:planted:${SECRETS.zookeeper}`,
        'hadoop.http.authentication.signature.secret.file': secretFile,
      },
      hdfs: { 'baton.zkfc.http-address': `127.0.0.1:${web}` },
      journalNodes: ['baton', 'java', 'baton'],
      // Hadoop's own scripts pass this flag. Without it, WebHDFS fails on Java 17.
      javaFlags: [...QUICK_JAVA, '--add-opens=java.base/java.lang=ALL-UNNAMED'],
      // Both controllers log in to Baton's server. coordination-sasl.test.ts covers Apache
      // ZooKeeper.
      coordination: 'baton',
    })
    keytabs = {
      'nn/localhost': parts.keytabs.nn,
      'jn/localhost': parts.keytabs.jn,
      'HTTP/localhost': parts.keytabs.http,
      alice: parts.kdc.keytab('alice'),
    }
    await parts.cluster.startControllers({ nn1: 'baton', nn2: 'java' })
  })
  afterAll(() => teardown.run())

  /** Returns the configuration and credential for logging in as `name`. */
  const as = (name: string) => {
    const entries = {
      'hadoop.security.authentication': 'kerberos',
      'hadoop.rpc.protection': 'privacy',
      'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
      'dfs.journalnode.kerberos.principal': `jn/_HOST@${REALM}`,
      // The tests also send a NameNode's protocol to a JournalNode, so any server principal is
      // accepted.
      'hadoop.security.service.user.name.key.pattern': '*',
    }
    const credential = { keytab: keytabs[name] ?? '', principal: `${name}@${REALM}` }
    return { conf: Configuration.fromEntries(Object.entries(entries)), runtime, credential }
  }

  /** Calls a method as `name`. Returns 'let in' on success, and otherwise the error. */
  async function call<Request>(
    name: string,
    port: number,
    method: Method<Request, unknown>,
    request: Request,
  ): Promise<string> {
    const logIn = await openKerberosLogIn(as(name))
    const client = new IpcClient(runtime, { user: name, ...(logIn && { logIn }) })
    try {
      await client.call({ host: '127.0.0.1', port }, method, request, OPTIONS)
      return 'let in'
    } catch (error) {
      const { className, shortMessage, message } = error as Record<string, string>
      return `${className}: ${shortMessage ?? message}`
    } finally {
      client.close()
    }
  }

  test("after a failover to the NameNode with Hadoop's controller, baton drill switches back and loses none of its test writes", async () => {
    const { cluster } = parts
    await cluster.failOver('java', 'nn2')
    await cluster.untilWatches('nn1')
    const args = ['switchover', '-ns', 'mycluster', '--json']
    const { exitCode, stdout, text } = await cluster.baton('drill', args, 'Y')
    expect(exitCode, text).toBe(0)
    const row = { from: 'nn2', to: 'nn1', kept: true }
    expect(JSON.parse(stdout)).toMatchObject({ rows: [row], lostCount: 0 })
  })

  test("baton status uses the caller's Kerberos ticket to read which controller holds the lock", async () => {
    const { stdout } = await parts.cluster.baton('status', [])
    expect(stdout).toContain('nn1')
    expect(stdout).toContain('has the lock')
  })

  test('baton status shows which daemons are Java and which are Baton', async () => {
    const read = async () =>
      JSON.parse((await parts.cluster.baton('status', ['--json'])).stdout).nameservices[0]
    const version = expect.stringMatching(/^\d+\.\d+\.\d+$/)
    const baton = { software: { implementation: 'baton', version } }
    const java = { software: { implementation: 'java', version } }
    await expect.poll(read, { timeout: 60_000 }).toMatchObject({
      nameNodes: [
        { ...java, controller: baton },
        { ...java, controller: { software: { implementation: 'java', version: null } } },
      ],
      journalNodes: [baton, java, baton],
    })
  })

  /**
   * The callers to test. The principal `jn` maps to the same user as `nn`, and `HTTP` is a service
   * with another user. Each call goes to the Java daemon first, whose answer is the expected one.
   */
  describe.each([
    ['nn/localhost', ['isFormatted', 'cedeActive', 'gracefulFailover', 'checkHealth']],
    [
      'jn/localhost',
      ['getEditLogManifestFromJournal', 'cedeActive', 'gracefulFailover', 'checkHealth'],
    ],
    ['HTTP/localhost', []],
    ['alice', []],
  ])('a caller that is logged in as %s', (name, allowed) => {
    /** The ports of Java's daemon and of Baton's, in that order. */
    const journalNodes = () => [1, 0].map(at => parts.cluster.journalNodes.get(at)?.rpc.port ?? 0)
    const controllers = () => [parts.cluster.ports.nn2.zkfc, parts.cluster.ports.nn1.zkfc]

    test.each([
      [QJournalProtocol.isFormatted, JOURNAL, journalNodes],
      [
        InterQJournalProtocol.getEditLogManifestFromJournal,
        { ...JOURNAL, sinceTxId: 1 },
        journalNodes,
      ],
      [HAServiceProtocol.getServiceStatus, {}, journalNodes],
      // If these calls are allowed, they move the role, which ends up at Baton's controller again.
      [ZKFCProtocol.cedeActive, { millisToCede: 1 }, controllers],
      [ZKFCProtocol.gracefulFailover, {}, controllers],
    ] as unknown as [Method<object, unknown>, object, () => number[]][])(
      "Baton's daemon allows or refuses this caller's call of $name as Java's does",
      async (method, request, portsOf) => {
        const answers: string[] = []
        for (const port of portsOf()) {
          const ask = async () => {
            await parts.cluster.active()
            const answer = await call(name, port, method, request)
            // An authorized caller gets this exception while the election is not ready.
            return !answer.includes('ServiceFailedException') && answer
          }
          answers.push(await until(`an answer to ${method.name}`, ask, { everyMs: 500 }))
        }
        const [java, ours] = answers
        expect(ours).toBe(java)
        expect(java === 'let in', java).toBe(allowed.includes(method.name))
      },
    )

    test('haadmin reads the state of a NameNode, but only the superuser may check its health', async () => {
      const { kdc, cluster } = parts
      const cache = join(cluster.directory, name.replace('/', '-'))
      await kdc.logIn(`${name}@${REALM}`, keytabs[name] ?? '', '1h', cache)
      const ask = (...args: string[]) =>
        run([...BATON, '--conf', cluster.configuration, 'haadmin', ...args], {
          env: { KRB5CCNAME: cache },
        })
      const state = await ask('-getServiceState', 'nn1')
      expect(state).toMatchObject({
        exitCode: 0,
        text: expect.stringMatching(/^(active|standby)\n$/),
      })
      const health = await ask('-checkHealth', 'nn1')
      if (allowed.includes('checkHealth')) {
        return expect(health).toMatchObject({ exitCode: 0, text: '' })
      }
      expect(health).toMatchObject({ exitCode: 255, stdout: '' })
      const user = name.split('/')[0]
      expect(health.stderr).toContain(
        `Access denied for user ${user}. Superuser privilege is required for operation monitorHealth`,
      )
    })
  })

  test.each<[string, Caller, RegExp]>([
    [
      'a NameNode principal in the wrong realm',
      { args: ['-D', 'dfs.namenode.kerberos.principal=nn/_HOST@OTHER.TEST'] },
      /while requesting a ticket for nn\/localhost@OTHER\.TEST/,
    ],
    [
      'the principal of another service',
      { args: ['-D', `dfs.namenode.kerberos.principal=jn/_HOST@${REALM}`] },
      /invalid Kerberos principal: nn\/localhost@.*, expecting: jn\/localhost@/,
    ],
    ['a skewed clock', { wrap: ['faketime', '-f', '+30m'] }, /rejected the ticket.*clocks/],
    ['an expired ticket', { cache: 'over' }, /there is no valid Kerberos ticket/],
    ['no ticket', { cache: 'none' }, /there is no valid Kerberos ticket/],
  ])('with %s, haadmin fails and prints a one-line error', async (_what, caller, message) => {
    const { kdc, cluster, keytabs: files } = parts
    const { wrap = [], args = [], cache } = caller
    const env: Record<string, string> = {}
    if (cache !== undefined) env['KRB5CCNAME'] = join(cluster.directory, cache)
    if (cache === 'over') await kdc.letExpire('nn/localhost', files.nn, env['KRB5CCNAME'] ?? '')
    const ask = (...command: string[]) =>
      run([...wrap, ...BATON, '--conf', cluster.configuration, ...args, ...command], { env })
    const failover = await ask('haadmin', '-failover', 'nn1', 'nn2')
    expect([failover.exitCode, failover.stdout]).toEqual([255, ''])
    expect(failover.stderr).toMatch(message)
    expect(failover.stderr.trim().split('\n')).toHaveLength(1)
    const status = await ask('status')
    // Unlike haadmin, the status replaces a missing ticket by the NameNode's keytab.
    expect(status).toMatchObject(
      cache === undefined
        ? { exitCode: 3, stdout: expect.stringMatching(message) }
        : {
            stdout: expect.stringContaining('nn1 is active'),
            stderr: expect.stringContaining('Logged in as nn/localhost'),
          },
    )
    expect(await cluster.active()).toBe('nn1')
  })

  test('with the RPC protection privacy, an eavesdropper cannot read the calls', async () => {
    const { cluster } = parts
    const { port, heard } = await eavesdrop(cluster.ports.nn1.rpc, teardown)
    const at = `dfs.namenode.rpc-address.${cluster.nameservice}.nn1=127.0.0.1:${port}`
    const asked = await cluster.baton('haadmin', ['-D', at, '-getServiceState', 'nn1'])
    expect(asked).toMatchObject({ exitCode: 0, text: 'active\n' })
    expect(heard()).toContain('GSSAPI')
    expect(heard()).not.toContain('HAServiceProtocol')
  })

  test("baton journal ls reads both Baton's and Java's JournalNodes", async () => {
    const { exitCode, stdout, stderr } = await parts.cluster.baton('journal', ['ls', '--json'])
    expect(exitCode, stderr).toBe(0)
    expect(stdout).not.toContain('"why"')
  })

  /** Returns the HTTP status of a request with a ticket of `name`, or without a ticket. */
  async function webStatus(port: number | undefined, target: string, name?: string) {
    const ticket = name === undefined ? undefined : await openWebTickets(as(name))
    const { authorization } = (await ticket?.('localhost')) ?? {}
    const headers = authorization === undefined ? {} : { authorization }
    const answer = await fetch(`http://127.0.0.1:${port}${target}`, { headers })
    await answer.arrayBuffer()
    return answer.status
  }

  test("a request for a controller's metrics needs a Kerberos ticket, but a request for its health does not", async () => {
    expect(await webStatus(web, '/metrics')).toBe(401)
    expect(await webStatus(web, '/metrics', 'alice')).toBe(200)
    expect(await webStatus(web, '/health/active')).toBe(200)
  })

  test('only NameNodes and JournalNodes may fetch edits, and the URL parameter user.name is not accepted in place of a Kerberos ticket', async () => {
    const port = parts.cluster.journalHttpPort(0)
    const get = (target: string, name?: string) => webStatus(port, target, name)
    const edits = '/getJournal?jid=mycluster&segmentTxId=1'
    expect(await get(`${edits}&user.name=jn/localhost@${REALM}`)).toBe(401)
    expect(await get('/jmx')).toBe(401)
    expect(await get('/jmx', 'alice')).toBe(200)
    expect(await get(edits, 'alice')).toBe(403)
    expect(await get(edits, 'nn/localhost')).toBe(200)
  })

  test('no key or password appears in a log, a metric or a page', async () => {
    const { cluster, keytabs: files } = parts
    const ticket = await openWebTickets(as('nn/localhost'))
    const pages = ['/jmx', '/prom', '/'].map(async target => {
      const { authorization = '' } = (await ticket?.('localhost')) ?? {}
      const url = `http://127.0.0.1:${cluster.journalHttpPort(0)}${target}`
      return (await fetch(url, { headers: { authorization } })).text()
    })
    const logs = [cluster.controllers.get('nn1')?.log, cluster.journalNodes.get(0)?.child.log]
    const said = [...logs, ...(await Promise.all(pages))].join('\n')
    expect(said).toContain(`Authorization successful for nn/localhost@${REALM} (auth:KERBEROS)`)
    const keys = Object.values(files).map(file => readFileSync(file).subarray(-36, -4))
    const forms = keys.flatMap(key => [key.toString('hex'), key.toString('base64')])
    for (const secret of [...Object.values(SECRETS), ...forms, 'hadoop.auth="u=']) {
      expect(said.includes(secret), secret).toBe(false)
    }
  })

  test("a Java JournalNode can be replaced with Baton's, and then with Java's again", () =>
    swapJournalNode(parts.cluster))

  test("the standby replaces a killed NameNode after reading all edits from Baton's JournalNodes", () =>
    killActiveNameNode(parts.cluster))

  test('a JournalNode whose disk was lost restores its journal from the others', async () => {
    const { cluster } = parts
    await cluster.startJournalNode(1)
    const current = join(cluster.journalDirectory(0), 'mycluster', 'current')
    await cluster.journalNodes.get(0)?.kill()
    rmSync(cluster.journalDirectory(0), { recursive: true })
    const back = await cluster.startJournalNode(0)
    await until('it waits for a segment', () => back.log.includes('has begun a new segment'))
    expect(await call('nn/localhost', cluster.ports.nn2.rpc, ROLL_EDIT_LOG, {})).toBe('let in')
    await expect.poll(() => existsSync(join(current, 'VERSION'))).toBe(true)
  })

  test.each([
    [
      'the keytab of another principal',
      () => keytabs['alice'],
      /nn\/localhost@.*: the keytab has keys only for alice@/,
    ],
    [
      'a missing keytab file',
      () => '/no/such/file',
      /nn\/localhost@.* with \/no\/such\/file: there is no/,
    ],
  ])(
    'with %s, the controller prints a one-line error and exits with code 1',
    async (_what, keytab, message) => {
      const { configuration } = parts.cluster
      const key = `dfs.namenode.keytab.file=${keytab()}`
      const args = ['--conf', configuration, '-D', key, '-D', 'dfs.ha.namenode.id=nn1', 'zkfc']
      const { exitCode, stderr } = await run([...BATON, ...args])
      expect([exitCode, stderr.trim().split('\n').length]).toEqual([1, 1])
      expect(stderr).toMatch(message)
    },
  )
})

interface Caller {
  readonly wrap?: readonly string[]
  readonly args?: readonly string[]
  /** Replaces the test's ticket cache with an expired or a missing one. */
  readonly cache?: 'over' | 'none'
}

/** Starts a proxy to `port` that records all bytes in both directions. */
async function eavesdrop(port: number, teardown: Teardown) {
  const heard: Buffer[] = []
  const server = createServer(client => {
    const there = connect(port, '127.0.0.1')
    for (const [from, to] of [
      [client, there],
      [there, client],
    ] as const) {
      from.on('data', bytes => void heard.push(bytes)).on('error', () => to.destroy())
      from.pipe(to)
    }
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  teardown.add(() => void server.close())
  const own = (server.address() as AddressInfo).port
  return { port: own, heard: () => Buffer.concat(heard).toString('latin1') }
}
