/**
 * Plants a secret in each place that can hold one, as the manual advises, and runs a failed and a
 * successful failover. Then it searches everything that an ordinary user can fetch or is sent.
 */
import {
  appendFileSync,
  chmodSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canConnect, freePorts, run, Teardown, until } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { RedisServer } from '../../support/redis.ts'
import { IDS, Rig } from './rig.ts'

/** No pattern for secrets matches these, so only their place can protect them. */
const SECRETS = {
  methodTrace: 'zebra-traced-by-the-method',
  methodOutput: 'zebra-printed-by-the-method',
  checkOutput: 'zebra-printed-by-the-check',
  checkArgument: 'zebra-given-to-the-check',
  storedMethod: 'zebra-stored-of-a-method',
  storedCheck: 'zebra-stored-of-a-check',
  notifyUrl: 'zebra-of-the-webhook',
  notifyCommand: 'zebra-of-the-notification-command',
  redis: 'zebra-of-redis',
  zooKeeper: 'zebra-of-the-znodes',
  cloudKey: 'zebra-of-the-cloud',
}
const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
const COMMANDS = [
  'status',
  'status --json',
  'explain',
  'explain --json',
  'explain --why-not',
  'check',
]

describe.skipIf(process.getuid?.() !== 0)('after a failed and a successful failover', () => {
  const teardown = new Teardown()
  afterAll(() => teardown.run())
  let directory: string
  const at = (name: string): string => join(directory, name)
  const notifications: string[] = []
  /** What an ordinary user has got, by its source. */
  const fetched = new Map<string, string>()
  /** What root has got on the controller's host. */
  const ofRoot = new Map<string, string>()
  let rig: Rig
  let redis: RedisServer
  let ports: Record<'hook' | 'page' | 'metrics', number>

  /** Writes a file that only the controllers' user can read, and returns its path. */
  function plant(name: string, text: string): string {
    writeFileSync(at(name), text, { mode: 0o700 })
    return at(name)
  }

  async function startCluster(): Promise<void> {
    const { path, remove } = temporaryDirectory('planted')
    teardown.add(remove)
    directory = path
    for (const folder of [tmpdir(), directory]) chmodSync(folder, statSync(folder).mode | 0o011)
    const [hook, page, metrics] = await freePorts(3)
    ports = { hook, page, metrics }
    const receiver = createServer((request, reply) => {
      void readText(request).then(body => reply.end(void notifications.push(body)))
    }).listen(hook, '127.0.0.1')
    teardown.add(() => void receiver.close())
    redis = await RedisServer.start(directory, SECRETS.redis)
    teardown.add(() => redis.stop())

    const fence = `env >${at('environment')}; set -x; true ${SECRETS.methodTrace}; set +x
      echo ${SECRETS.methodOutput} >&2; test -e ${at('works')}`
    const method = `shell(${plant('fence.sh', `#!/bin/bash\numask 077; ${fence}\n`)})`
    const check = plant('check.sh', `#!/bin/sh\necho ${SECRETS.checkOutput}; exit 1\n`)
    const url = `http://ops:${SECRETS.notifyUrl}@127.0.0.1:${hook}/`
    const command = `echo ${SECRETS.notifyCommand} >&2; exit 1`
    rig = await Rig.create('planted', {
      core: {
        'ha.zookeeper.auth': `@${plant('auth', `digest:zkfc:${SECRETS.zooKeeper}`)}`,
        'fs.gs.auth.client.id': SECRETS.cloudKey,
      },
      hdfs: {
        'dfs.ha.fencing.methods': method,
        'baton.fencing.shell.checks': `@${plant('checks', `${method} => ${check} ${SECRETS.checkArgument}`)}`,
        'baton.events.redis.url': `@${plant('redis', redis.url)}`,
        'baton.zkfc.notify': `@${plant('notify-url', url)}`,
        'baton.zkfc.lease.ms': '0',
      },
    })
    teardown.add(() => rig.stop())
    chmodSync(rig.directory, 0o755)
    for (const id of IDS) rig.startNameNode(id)
    rig.startController('nn1', ['-D', `baton.zkfc.notify=@${plant('notify-command', command)}`])
    await rig.untilActive('nn1')
    rig.startController('nn2', ['-D', `baton.zkfc.http-address=127.0.0.1:${metrics}`])
    await rig.untilHeard('nn2', 'lockHeldByOther')
    await rig.untilHeard('nn2', 'fencingRehearsed')

    const web = teardown.start({
      name: 'console',
      command: [...BATON, 'console', '--http', String(page)],
      logFile: at('console.log'),
      env: { HADOOP_CONF_DIR: rig.conf },
    })
    await until('the console serves', () => canConnect('127.0.0.1', page), { watch: [web] })
  }

  /** Adds two events as release 0.11 has stored them. */
  function storeOldEvents(): void {
    const attempt = rig.events('nn2').findLast(({ kind }) => kind === 'fencingAttempt')
    const { causeWithOutput, ...rehearsal } = rig
      .events('nn2')
      .find(({ kind }) => kind === 'fencingRehearsed')
    const old = [
      { ...attempt, attempt: { ...attempt.attempt, output: SECRETS.storedMethod } },
      {
        ...rehearsal,
        at: attempt.at,
        cause: causeWithOutput.replace(SECRETS.checkOutput, SECRETS.storedCheck),
      },
    ]
    const state = rig.stateDirectory('nn2')
    const file = readdirSync(state, { recursive: true }).find(name => name.endsWith('.events'))
    appendFileSync(join(state, file), old.map(event => `${JSON.stringify(event)}\n`).join(''))
  }

  /** The user claims the name of the controllers' account, which nothing verifies without Kerberos. */
  async function fetchEverything(when: string): Promise<void> {
    const env = { HADOOP_CONF_DIR: rig.conf, HADOOP_USER_NAME: 'root' }
    for (const line of COMMANDS) {
      const { text } = await run([...AS_NOBODY, ...BATON, ...line.split(' ')], { env, cwd: '/' })
      fetched.set(`${when}: ${line}`, text)
    }
    for (const line of ['status', 'explain']) {
      ofRoot.set(`${when}: ${line}`, (await run([...BATON, line], { env })).text)
    }
    const pages = [
      `${ports.page}/status.json`,
      ...['metrics', 'health/ready'].map(path => `${ports.metrics}/${path}`),
      ...['jmx', 'conf'].map(path => `${rig.ports.nn2.http}/${path}`),
    ]
    for (const page of pages) {
      fetched.set(`${when}: ${page}`, await (await fetch(`http://127.0.0.1:${page}`)).text())
    }
    const archive = at(`${when}.tar.gz`)
    await run([...BATON, 'bug-report', '--output', archive], { env })
    fetched.set(`${when}: bug report`, (await run(['tar', '-xzOf', archive])).stdout)
  }

  beforeAll(async () => {
    await startCluster()
    await rig.controller('nn1').kill()
    await rig.nameNode('nn1').kill()
    await rig.untilHeard('nn2', 'retryScheduled')
    await fetchEverything('failed')

    writeFileSync(at('works'), '')
    await rig.untilActive('nn2')
    await until('the failover is reported', () => notifications.join().includes('took over'))
    storeOldEvents()
    await fetchEverything('done')
    fetched.set('notifications', notifications.join('\n'))
    const streams = await Promise.all((await redis.keys()).map(key => redis.stream(key)))
    fetched.set('Redis', JSON.stringify(streams.flat().map(entry => [...entry])))
  }, 400_000)

  test('an ordinary user finds no secret anywhere', () => {
    const leaks = [...fetched].flatMap(([where, text]) =>
      text.split('\n').flatMap(line => (line.includes('zebra') ? `${where}: ${line}` : [])),
    )
    expect(leaks).toEqual([])
  })

  test('that user learns the method, its result, and where the log is', () => {
    const sources = [
      'failed: status',
      'done: explain',
      'done: bug report',
      'notifications',
      'Redis',
    ]
    for (const where of [...sources, `done: ${ports.page}/status.json`]) {
      expect(fetched.get(where), where).toMatch(/fence\.sh.*exit code 1/s)
      expect(fetched.get(where), where).toMatch(/output .*is in (?:its|th\w+ controller's) log/)
    }
    expect(fetched.get('failed: check')).not.toContain('/conf to everybody')
    expect(fetched.get('done: bug report')).toContain('Launched fencing command')
  })

  test("root sees the output on the controller's host", () => {
    expect(ofRoot.get('failed: status')).toContain(SECRETS.methodOutput)
    expect(ofRoot.get('done: explain')).toContain(SECRETS.methodTrace)
    expect(rig.controller('nn2').log).toContain(SECRETS.checkOutput)
  })

  test("the script gets none of Hadoop's sensitive keys", () => {
    const environment = readFileSync(at('environment'), 'utf8')
    expect(environment).toContain('target_namenodeid=nn1')
    expect(environment).not.toMatch(/zebra|^fs_gs_auth|^hadoop_security_sensitive/m)
  })
})
