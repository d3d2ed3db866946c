/**
 * Hadoop's own scripts with `deploy/shellprofile.d/baton.sh`. Apache publishes the scripts only in
 * its tarball, so the tests run only if BATON_TEST_HADOOP_HOME names an unpacked one. Three
 * loopback addresses play the hosts, and a stand-in for ssh runs their commands on this machine.
 */
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freePorts, run, Teardown, until, type Ended } from '../../../support/child.ts'
import { HADOOP_HOME, isHadoop2 } from '../../../support/hadoop-release.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { BATON, ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { writeSite } from '../../../support/site.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

/** Host n has the address 127.0.0.n, and runs the NameNode nn<n> if it is one of the first two. */
const HOSTS = [2, 3, 4] as const
const NAMENODE_HOSTS = [2, 3] as const
type Host = (typeof HOSTS)[number]

const teardown = new Teardown()
let directory = ''
const profile = (): string => join(directory, 'conf/shellprofile.d/baton.sh')
const pidFile = (host: Host, daemon: string): string =>
  join(directory, `host${host}/pids/hadoop-test-${daemon}.pid`)

function pidFiles(): readonly string[] {
  const daemons = ['namenode', 'journalnode', 'zkfc']
  return HOSTS.flatMap(host => daemons.map(daemon => pidFile(host, daemon))).filter(existsSync)
}

/** Runs a shell command on a host. */
function on(host: Host, command: string): Promise<Ended> {
  const path = [`${directory}/bin`, `${HADOOP_HOME}/bin`, `${HADOOP_HOME}/sbin`]
  const env = {
    HADOOP_CONF_DIR: join(directory, 'conf'),
    PATH: [...path, process.env['PATH']].join(':'),
  }
  return run([join(directory, 'bin/ssh'), `127.0.0.${host}`, command], { env, limitMs: 300_000 })
}

async function succeed(host: Host, command: string): Promise<string> {
  const { exitCode, text } = await on(host, command)
  expect(exitCode, `${command}: ${text}`).toBe(0)
  return text
}

/** Returns the command line of the process that the daemon's pid file names. */
function commandLineOf(host: Host, daemon: string): string {
  const pid = readFileSync(pidFile(host, daemon), 'utf8').trim()
  return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')
}

async function stateOf(host: Host): Promise<string> {
  return (await on(host, `baton haadmin -getServiceState nn${host}`)).stdout.trim()
}

/** Waits until one NameNode is active and the other is a standby, and returns their hosts. */
function untilSettled(): Promise<{ active: Host; standby: Host }> {
  const look = async () => {
    const states = (await Promise.all(NAMENODE_HOSTS.map(stateOf))).join()
    if (states === 'active,standby') return { active: 2, standby: 3 } as const
    return states === 'standby,active' && ({ active: 3, standby: 2 } as const)
  }
  return until('one NameNode is active', look, { everyMs: 1_000 })
}

function writeScripts(): void {
  mkdirSync(join(directory, 'bin'))
  const scripts = {
    // Like ssh, the stand-in drops the variables that the calling script has set.
    ssh: [
      'kept=(TEST_HOST="${1##*.}" HADOOP_CONF_DIR="$HADOOP_CONF_DIR" PATH="$PATH" TMPDIR="$TMPDIR")',
      'shift',
      '[[ $1 == -- ]] && shift',
      'exec env -i "${kept[@]}" bash -c "$*"',
    ].join('\n'),
    // For root, Hadoop 3.4 runs `sudo -u root --`, which this machine may lack.
    sudo: 'exec "${@:4}"',
    baton: `exec ${BATON.join(' ')} "$@"`,
  }
  for (const [name, line] of Object.entries(scripts)) {
    writeFileSync(join(directory, 'bin', name), `#!/bin/bash\n${line}\n`, { mode: 0o755 })
  }
  const users = ['NAMENODE', 'DATANODE', 'JOURNALNODE', 'ZKFC', 'SECONDARYNAMENODE']
  const lines = [
    'JAVA_HOME=$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")',
    `HADOOP_OPTS='-Xmx256m ${QUICK_JAVA.join(' ')} -Djava.net.preferIPv4Stack=true'`,
    `HADOOP_PID_DIR=${directory}/host$TEST_HOST/pids`,
    `HADOOP_LOG_DIR=${directory}/host$TEST_HOST/logs`,
    'HADOOP_IDENT_STRING=test',
    'HADOOP_SSH_OPTS=',
    // For root, the scripts go through su, which resets the PATH.
    `PATH=${directory}/bin:$PATH`,
    'USER=$(id -un)',
    ...users.map(name => `HDFS_${name}_USER=$USER`),
  ]
  writeFileSync(
    join(directory, 'conf/hadoop-env.sh'),
    lines.map(line => `export ${line}\n`).join(''),
  )
  writeFileSync(join(directory, 'conf/workers'), '')
  mkdirSync(join(directory, 'conf/shellprofile.d'))
  symlinkSync(join(ROOT, 'deploy/shellprofile.d/baton.sh'), profile())
}

async function configure(connectString: string): Promise<void> {
  const [rpc, http, zkfc, journalRpc, journalHttp] = await freePorts(5)
  // Hadoop 2 does not expand environment variables. Its test uses only one host.
  const own = isHadoop2 ? '127.0.0.4' : '127.0.0.${env.TEST_HOST}'
  const journalNodes = HOSTS.map(host => `127.0.0.${host}:${journalRpc}`).join(';')
  const nameNodes = NAMENODE_HOSTS.flatMap(host => [
    [`dfs.namenode.rpc-address.mycluster.nn${host}`, `127.0.0.${host}:${rpc}`],
    [`dfs.namenode.http-address.mycluster.nn${host}`, `127.0.0.${host}:${http}`],
    [`dfs.namenode.name.dir.mycluster.nn${host}`, 'file://${hadoop.tmp.dir}/name'],
  ])
  writeSite(join(directory, 'conf'), {
    core: {
      'ha.zookeeper.quorum': connectString,
      // Hadoop's scripts define this variable as a system property.
      'hadoop.tmp.dir': '${hadoop.log.dir}/../data',
    },
    hdfs: {
      ...Object.fromEntries(nameNodes),
      'dfs.namenode.rpc-address.mycluster.nn1': undefined,
      'dfs.ha.namenodes.mycluster': 'nn2,nn3',
      'dfs.ha.namenode.id': 'nn${env.TEST_HOST}',
      'dfs.ha.zkfc.port': String(zkfc),
      'dfs.ha.fencing.methods': 'shell(/bin/false)',
      'dfs.namenode.shared.edits.dir': `qjournal://${journalNodes}/mycluster`,
      'dfs.journalnode.edits.dir': '${hadoop.tmp.dir}/journal',
      'dfs.journalnode.rpc-address': `${own}:${journalRpc}`,
      'dfs.journalnode.http-address': `${own}:${journalHttp}`,
    },
  })
}

/** Kills the daemons that a failed test has left behind. They are not children of this process. */
function killDaemons(): void {
  for (const file of pidFiles()) {
    const pid = Number(readFileSync(file, 'utf8'))
    const commandLine = `/proc/${pid}/cmdline`
    if (existsSync(commandLine) && readFileSync(commandLine, 'utf8').includes(directory)) {
      process.kill(pid, 'SIGKILL')
    }
  }
}

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('scripts')
  directory = path
  teardown.add(remove)
  const server = await startCoordination('baton', { directory: join(path, 'server'), teardown })
  teardown.add(killDaemons)
  await configure(server.connectString)
  writeScripts()
})

afterAll(() => teardown.run())

test.runIf(isHadoop2)(
  "Hadoop 2 ignores the shell profile, and still runs Java's daemons",
  async () => {
    await succeed(4, 'hadoop-daemon.sh start journalnode')
    expect(commandLineOf(4, 'journalnode')).toContain('hdfs.qjournal.server.JournalNode')
    await succeed(4, 'hadoop-daemon.sh stop journalnode')
  },
)

describe.skipIf(HADOOP_HOME === '' || isHadoop2)(
  "Hadoop's scripts with Baton's shell profile",
  () => {
    test('a new cluster is formatted with the commands of the Hadoop manual', async () => {
      for (const host of HOSTS) await succeed(host, 'hdfs --daemon start journalnode')
      await succeed(2, 'hdfs namenode -format -nonInteractive')
      const nameDirectory = (host: Host): string => join(directory, `host${host}/data/name`)
      cpSync(nameDirectory(2), nameDirectory(3), { recursive: true })
      for (const host of HOSTS) await succeed(host, 'hdfs --daemon stop journalnode')
      await succeed(2, 'hdfs zkfc -formatZK')
      expect((await on(2, 'hdfs zkfc -formatZK -nonInteractive')).exitCode).toBe(2)
    })

    test("start-dfs.sh starts Baton's daemons, with Hadoop's pid files and logs", async () => {
      await succeed(2, 'start-dfs.sh')
      expect(commandLineOf(2, 'namenode')).toContain('org.apache.hadoop')
      await untilSettled()
      const daemons = [
        ...HOSTS.map(host => [host, 'journalnode'] as const),
        ...NAMENODE_HOSTS.map(host => [host, 'zkfc'] as const),
      ]
      for (const [host, daemon] of daemons) {
        expect(commandLineOf(host, daemon)).toContain(BATON.join(' '))
        await succeed(host, `hdfs --daemon status ${daemon}`)
        const log = join(directory, `host${host}/logs/hadoop-test-${daemon}-${hostname()}.log`)
        expect(readFileSync(log, 'utf8')).toContain('"level":"info"')
      }
      expect((await on(2, 'hdfs --daemon start zkfc')).text).toContain('zkfc is running as process')
    })

    test('as with Java, the standby takes over when the other controller is stopped', async () => {
      const { active, standby } = await untilSettled()
      await succeed(active, 'hdfs --daemon stop zkfc')
      // Hadoop 3.4.1 prints the state, and exits with 0 also for a daemon that is stopped.
      const { exitCode, stdout } = await on(active, 'hdfs --daemon status zkfc')
      expect(`${exitCode} ${stdout}`).toMatch(/^3 |zkfc is stopped/)
      await until('the standby is active', async () => (await stateOf(standby)) === 'active', {
        everyMs: 1_000,
      })
      expect(await stateOf(active)).toBe('standby')
      await succeed(active, 'hdfs --daemon start zkfc')
    })

    test('without the file, the scripts stop a daemon of Baton and start the one of Java', async () => {
      rmSync(profile())
      await succeed(4, 'hdfs --daemon status journalnode')
      await succeed(4, 'hdfs --daemon stop journalnode && hdfs --daemon start journalnode')
      expect(commandLineOf(4, 'journalnode')).toContain('hdfs.qjournal.server.JournalNode')
      cpSync(join(ROOT, 'deploy/shellprofile.d/baton.sh'), profile())
    })

    test('stop-dfs.sh stops the daemons of both kinds, and the cluster starts again', async () => {
      expect(await succeed(2, 'stop-dfs.sh')).not.toMatch(/(zkfc|journalnode) did not stop/)
      expect(pidFiles()).toEqual([])
      expect((await run(['pgrep', '-af', `Dproc_.*${directory}`])).stdout).toBe('')
      await succeed(2, 'start-dfs.sh')
      await untilSettled()
    })
  },
)
