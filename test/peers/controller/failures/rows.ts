/*
 * The table of failure scenarios, with one row per scenario. At the start of each scenario, nn1 on
 * host 1 is active and nn2 on host 2 is standby. A scenario sleeps for a fixed time only where the
 * duration of a fault is part of the scenario.
 */
import { copyFileSync, mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { execaSync } from 'execa'
import { until } from '../../../harness/child.ts'
import { nameNodeBean } from '../../../harness/name-node-beans.ts'
import { ROOT } from '../../../harness/paths.ts'
import { sampleProperties } from '../../../harness/site.ts'
import { SERVER_HOSTS } from './trial.ts'
import type { Setup, Trial } from './trial.ts'

export interface Row {
  readonly name: string
  /**
   * Returns the options in which this scenario's cluster differs from the default cluster.
   * `scratch` is an empty folder for the scenario's files.
   */
  readonly setup?: (scratch: string) => Setup
  /**
   * A step that runs before the failure. If clients have to wait during this step, that wait does
   * not count as an outage.
   */
  readonly prepare?: (trial: Trial) => Promise<unknown>
  /** Causes the failure. */
  readonly fail: (trial: Trial) => Promise<unknown>
  /**
   * How long the cluster may take to serve clients again after `fail` has run. The default is 45 s.
   */
  readonly watchMs?: number
  /**
   * Whether Baton's controllers may or must fail over. After a completed failover, the old active
   * NameNode may have exited or been killed. If this field is unset, every NameNode that the
   * scenario did not kill must keep running.
   */
  readonly failover?: 'allowed' | 'required'
  /**
   * If a failover is required: the time limit from the fault until the standby begins its
   * transition to active. The transition itself is not counted. Default 25 s.
   */
  readonly failoverWithinMs?: number
  /** How much longer than with Hadoop a completed failover may make the pause. Default 25 s. */
  readonly extraPauseMs?: number
  /**
   * How long both NameNodes may report at the same time that they are active. The default is 0. Set
   * it only for a case that `packages/zkfc/README.md` documents.
   */
  readonly bothActiveLimitMs?: number
  /**
   * If true, the test waits for the applications even though a host stays silent, which takes them
   * 120 s.
   */
  readonly isPatient?: boolean
  /** If true, `npm run test:peers` runs this scenario, and so does CI. */
  readonly isInCi?: boolean
}

/**
 * A command prefix that runs a program as root without any capabilities. The program has only the
 * rights of an ordinary user, but can still read the test's files, which root owns.
 */
const UNPRIVILEGED = ['setpriv', '--bounding-set=-all', '--inh-caps=-all']
/**
 * A command prefix that runs a program as the user `nobody`. The program keeps the capability
 * `dac_override` only so that it can access the test's files.
 */
const AS_NOBODY = [
  'setpriv',
  '--reuid=65534',
  '--regid=65534',
  '--clear-groups',
  '--securebits=+no_setuid_fixup',
  '--inh-caps=+dac_override',
  '--ambient-caps=+dac_override',
]
const OWN_PID_NAMESPACE = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child']
/** The name of a slow compression codec in `TroubledNameNode.java`, which delays saveNamespace. */
const SLOW_CODEC = 'SlowCodec'

const NETWORK: readonly Row[] = [5, 15, 30, 90].flatMap((length): Row[] => {
  const forMs = length * 1000
  // The controllers' sessions expire after 10 s, so a longer outage may cause a failover.
  const failover = length > 10 ? ({ failover: 'allowed' } as const) : {}
  return [
    {
      name: `the active NameNode's host has no network for ${length} s`,
      fail: trial => trial.outage([1], forMs),
      ...(length > 25 ? { failover: 'required' } : failover),
    },
    {
      name: `both NameNode hosts have no network for ${length} s`,
      setup: () => ({ hasServerHosts: true }),
      fail: trial => trial.outage([1, 2], forMs),
      ...failover,
    },
    {
      name: `all hosts have no network for ${length} s`,
      fail: trial => trial.outage([1, 2, 3], forMs),
      ...failover,
      isInCi: length === 30,
    },
  ]
})

/**
 * The cluster of the scenarios in which changes wait for the JournalNodes. No JournalNode is on
 * nn1's host, where it would save the first of these changes. Behind a gateway, TCP sends them again
 * only when its backoff is over, which can be long after the network is back.
 */
const WAITING_CHANGES: Setup = {
  hasServerHosts: true,
  hasGateway: true,
  applications: ['default', 'advised', 'repeating'],
}
const ALL_HOSTS = [1, 2, ...SERVER_HOSTS]

const DURING_WRITES: readonly Row[] = [
  {
    name: 'the active NameNode stops reaching the JournalNodes while changes wait',
    fail: trial => trial.blockEdits(),
    failover: 'required',
    // The NameNode exits by itself after 20 s.
    failoverWithinMs: 35_000,
    isInCi: true,
  },
  ...[130, 28, 15, 5].map((length): Row => ({
    name: `all hosts have no network for ${length} s while changes wait`,
    fail: async trial => {
      await trial.blockEdits()
      await trial.unplugAtOnce(ALL_HOSTS)
      await trial.plugInAfter(length * 1000)
    },
    ...(length > 10 && { failover: 'allowed' }),
  })),
  {
    name: 'all hosts have no network for 28 s while changes wait for answers of the JournalNodes',
    fail: async trial => {
      await trial.holdAnswers()
      await trial.unplugAtOnce(ALL_HOSTS)
      trial.signalJournalNodes('SIGCONT')
      await trial.plugInAfter(28_000)
    },
    failover: 'allowed',
  },
  {
    name: "the active NameNode's host has no network for 30 s while changes wait",
    fail: async trial => {
      await trial.blockEdits()
      await trial.unplugAtOnce([1])
      await trial.plugInAfter(30_000)
    },
    failover: 'required',
  },
  {
    name: "the active NameNode's host loses power while changes wait",
    fail: async trial => {
      await trial.blockEdits()
      await trial.powerOff('nn1')
    },
    failover: 'required',
    isPatient: true,
  },
]

const PARTIAL_OUTAGES: readonly Row[] = [
  {
    name: "the active NameNode's host has no network for 30 s during a pause",
    prepare: async trial => {
      // Pause automatic failover only with Baton, because Hadoop's ZKFC has no such command.
      if (trial.kind === 'baton') await trial.baton('pause', ['--reason', 'new cable'])
    },
    fail: trial => trial.outage([1], 30_000),
  },
  {
    name: 'the active NameNode reaches only the JournalNodes and clients that read',
    setup: () => ({ hasServerHosts: true }),
    // Nobody writes during the outage, because a write would make the old active NameNode exit by
    // itself after the failover.
    fail: trial =>
      trial.withoutWrites(async () => {
        const { fabric } = trial.cluster
        fabric.cut(1, 2)
        fabric.cut(2, 1)
        for (const host of SERVER_HOSTS) fabric.cut(1, host, fabric.clientAddress(host).port)
        await sleep(40_000)
      }),
    failover: 'required',
  },
  {
    name: 'a JournalNode catches up while the coordination service is down, then another one stops',
    prepare: async trial => {
      await trial.hadoop.journalNodes.get(2)?.kill()
      await trial.failOverAndBack()
    },
    fail: async trial => {
      const { hadoop, cluster } = trial
      await Promise.all([1, 2].map(sid => cluster.ensemble.server(sid).kill()))
      await hadoop.startJournalNode(2)
      await trial.untilWritten()
      await hadoop.probe.rollEdits('nn1')
      await trial.untilWritten()
      await hadoop.journalNodes.get(0)?.kill()
      await sleep(15_000)
    },
  },
]

const POWER: readonly Row[] = [
  {
    name: "the active NameNode's host loses power",
    fail: trial => trial.powerOff('nn1'),
    failover: 'required',
  },
  {
    name: 'the host and its BMC lose power, with the fencing methods of the sample configuration',
    setup: withDeadBmc,
    fail: async trial => {
      const hosts = ['host1', trial.hadoop.ports.nn1.host]
      const lines = hosts.map(host => `${host} bmc admin /dev/null\n`)
      writeFileSync(join(trial.scratch, 'bmc.conf'), lines.join(''))
      await trial.powerOff('nn1')
    },
    watchMs: 70_000,
    failover: 'required',
    failoverWithinMs: 60_000,
  },
  {
    name: 'a host loses power as soon as its NameNode has become active',
    setup: () => ({ hasServerHosts: true }),
    fail: async trial => {
      await trial.stopController('nn1')
      await until('nn2 is active', async () => (await trial.hadoop.probe.state('nn2')) === 'active')
      await trial.powerOff('nn2')
      trial.startController('nn1')
    },
    failover: 'required',
  },
  {
    name: 'a host loses power, and the JournalNodes do not answer for 30 s',
    setup: () => ({ hasServerHosts: true }),
    fail: async trial => {
      await trial.powerOff('nn1')
      trial.signalJournalNodes('SIGSTOP')
      await sleep(30_000)
      trial.signalJournalNodes('SIGCONT')
    },
    failover: 'required',
    failoverWithinMs: 45_000,
  },
]

const CONTROLLERS: readonly Row[] = [
  {
    name: 'the controller stalls until its NameNode has stepped down, then the other NameNode dies',
    fail: async trial => {
      trial.controller('nn1').signal('SIGSTOP')
      await trial.waitForActive('nn2')
      await trial.untilWritten()
      await trial.killNameNode('nn2')
      trial.controller('nn1').signal('SIGCONT')
    },
  },
  {
    name: 'the controller restarts with a lease file that it could not remove',
    setup: scratch => ({
      // This wrapper mounts the controller's state directory read-only once the file `read-only`
      // exists. That directory is the last argument of Baton's controller. Hadoop's ZKFC has no
      // state directory.
      controllerLauncher: () => [
        'sh',
        '-ec',
        `for last; do :; done; state=\${last#*state-dir=}
        if [ -e '${scratch}/read-only' ] && [ -d "$state" ]; then mount -o bind,ro "$state" "$state"; fi
        exec "$@"`,
        'sh',
      ],
    }),
    prepare: async trial => {
      await trial.controller('nn1').kill()
      writeFileSync(join(trial.scratch, 'read-only'), '')
      trial.startController('nn1')
      await sleep(14_000)
      await trial.failOverAndBack()
    },
    fail: async trial => {
      await trial.controller('nn1').stop()
      trial.startController('nn1')
      await sleep(10_000)
    },
  },
  {
    name: "the standby's controller is stopped, then the active NameNode's",
    fail: async trial => {
      await trial.stopController('nn2')
      await trial.stopController('nn1')
    },
  },
  {
    name: 'the controller is stopped while all hosts have no network for 30 s',
    fail: async trial => {
      const stop = sleep(8_000).then(() => trial.stopController('nn1'))
      await Promise.all([trial.outage([1, 2, 3], 30_000), stop])
    },
    failover: 'allowed',
    // No controller is left to thaw the NameNode. The failover begins only when the ensemble has a
    // leader again and the old session has expired, as `packages/zkfc/README.md` says.
    extraPauseMs: 35_000,
  },
  {
    name: 'the controller dies, its host is cut off 5 s later, and it restarts 10 s after the failover',
    fail: async trial => {
      await trial.controller('nn1').kill()
      await sleep(5_000)
      await trial.unplug([1])
      await trial.waitForActive('nn2')
      await sleep(10_000)
      trial.startController('nn1')
    },
    failover: 'required',
    // Allow both NameNodes to be active for a while. Only the old active NameNode's own controller
    // can freeze it with SIGSTOP, and in this scenario that controller is down until 10 s after the
    // failover.
    bothActiveLimitMs: 15_000,
  },
  {
    name: 'the controller dies, and its host swaps: sshd stands still for 25 s, and the NameNode for longer',
    // Nobody writes, because a write would end an old active NameNode that was not fenced.
    fail: trial =>
      trial.withoutWrites(async () => {
        trial.nameNode('nn1').signal('SIGSTOP')
        trial.cluster.signalSshServer('nn1', 'SIGSTOP')
        await trial.controller('nn1').kill()
        await sleep(25_000)
        trial.cluster.signalSshServer('nn1', 'SIGCONT')
        await sleep(10_000)
        await trial.waitForActive('nn2')
        trial.nameNode('nn1').signal('SIGCONT')
        await sleep(5_000)
      }),
    failover: 'required',
    failoverWithinMs: 45_000,
  },
  {
    name: 'the breadcrumb is deleted, and the host is cut off 35 s later',
    fail: async trial => {
      const { connectString, nameservice } = trial.hadoop
      const breadcrumb = `/hadoop-ha/${nameservice}/ActiveBreadCrumb`
      await trial.baton('zkcli', ['-server', connectString, 'delete', breadcrumb])
      await sleep(35_000)
      await trial.unplug([1])
    },
    failover: 'required',
  },
]

const NAME_NODES: readonly Row[] = [
  {
    name: 'the active NameNode is killed',
    fail: trial => trial.killNameNode('nn1'),
    failover: 'required',
    failoverWithinMs: 5_000,
  },
  {
    name: 'the active NameNode is killed, and the standby needs 70 s to catch up',
    setup: () => ({ hdfs: { 'dfs.ha.tail-edits.period': '3600s' } }),
    fail: async trial => {
      await trial.untilWritten(100)
      const { host, http } = trial.hadoop.ports.nn1
      const bean = await nameNodeBean(http, 'FSNamesystem', host)
      const edits = Number(bean['LastWrittenTransactionId'])
      await trial.trouble('nn2', `replay ${Math.round(70_000 / edits)}`)
      await trial.killNameNode('nn1')
    },
    watchMs: 180_000,
    failover: 'required',
  },
  {
    name: 'the active NameNode deadlocks after an update has replaced its JDK',
    // Use 12 clients, so that their requests occupy all 10 RPC handler threads of the NameNode.
    setup: scratch => ({ nameNodeLauncher: withCopyOfJava(scratch), clients: 12 }),
    fail: async trial => {
      rmSync(join(trial.scratch, 'bin/java'))
      await trial.trouble('nn1', 'deadlock 0')
    },
    watchMs: 120_000,
    failover: 'required',
    failoverWithinMs: 15_000,
  },
  {
    name: 'the active NameNode pauses for garbage collections of 20 s and 40 s',
    setup: withLongCollections,
    fail: trial => collectGarbage(trial, [20, 40]),
  },
  {
    name: 'the active NameNode pauses for six garbage collections of 60 s',
    setup: withLongCollections,
    fail: trial => collectGarbage(trial, [60, 60, 60, 60, 60, 60]),
    failover: 'required',
    failoverWithinMs: 150_000,
    // Hadoop's controller gives up during the first pause, and Baton's waits for a second one.
    extraPauseMs: 90_000,
  },
  {
    name: 'the active NameNode is stopped for 16 s while the standby has no controller',
    fail: async trial => {
      await trial.controller('nn2').kill()
      await sleep(12_000)
      trial.nameNode('nn1').signal('SIGSTOP')
      await sleep(16_000)
      trial.nameNode('nn1').signal('SIGCONT')
    },
  },
  {
    name: 'a disk that holds only a metrics file is frozen for 30 s while clients read',
    setup: scratch => ({
      disks: ['name', 'metrics'],
      hdfs: { 'dfs.namenode.name.dir.mycluster.nn1': `file://${scratch}/name/disk/nn1` },
      files: {
        'hadoop-metrics2.properties': [
          '*.period=2',
          'namenode.sink.file.class=org.apache.hadoop.metrics2.sink.FileSink',
          `namenode.sink.file.filename=${scratch}/metrics/disk/metrics.out`,
        ].join('\n'),
      },
    }),
    fail: trial =>
      trial.withoutWrites(async () => {
        const { disks, scratch } = trial
        execaSync('sync', ['--file-system', join(scratch, 'name/disk')])
        await disks.get('metrics')?.freeze()
        await sleep(30_000)
        await disks.get('metrics')?.thaw()
      }),
  },
  {
    name: 'an operator requests a switchover during a saveNamespace of 20 s',
    setup: () => ({
      core: { 'io.compression.codecs': SLOW_CODEC },
      hdfs: {
        'dfs.image.compress': 'true',
        'dfs.image.compression.codec': SLOW_CODEC,
        // Keep the redundancy monitor from running. During the save it would wait for the
        // namesystem's write lock, and all reads would then queue behind it.
        'dfs.namenode.redundancy.interval.seconds': '3600',
      },
    }),
    fail: trial => trial.withoutWrites(() => switchOverWhileSaving(trial)),
  },
  {
    name: 'the host is cut off, and somebody sends SIGCONT to its NameNode before and after the failover',
    fail: async trial => {
      await trial.unplug([1])
      await sleep(7_000)
      trial.nameNode('nn1').signal('SIGCONT')
      await trial.waitForActive('nn2')
      trial.nameNode('nn1').signal('SIGCONT')
    },
    failover: 'required',
    bothActiveLimitMs: 100,
  },
]

/** Setups in which the controller may be unable to freeze its NameNode's process with SIGSTOP. */
const UNREACHABLE_PROCESSES: Readonly<Record<string, Setup>> = {
  'the NameNode is process 1 of a container that its controller shares': {
    nameNodeLauncher: OWN_PID_NAMESPACE,
    controllerLauncher: (id, pid) => (id === 'nn1' ? ['nsenter', '-p', '-m', '-t', `${pid}`] : []),
  },
  'the NameNode has a PID namespace of its own': { nameNodeLauncher: OWN_PID_NAMESPACE },
  'the NameNode and its controller run as different users': {
    nameNodeLauncher: AS_NOBODY,
    controllerLauncher: () => UNPRIVILEGED,
    hdfs: { 'dfs.permissions.superusergroup': 'root' },
  },
  'the NameNode and its controller run with different groups': {
    nameNodeLauncher: UNPRIVILEGED,
    controllerLauncher: () => [...UNPRIVILEGED, '--regid=65534', '--clear-groups'],
  },
}

export const ROWS: readonly Row[] = [
  ...DURING_WRITES.map((row): Row => ({ ...row, setup: () => WAITING_CHANGES, watchMs: 90_000 })),
  ...NETWORK,
  ...PARTIAL_OUTAGES,
  ...POWER,
  ...CONTROLLERS,
  ...NAME_NODES,
  ...Object.entries(UNREACHABLE_PROCESSES).map(([name, setup]): Row => ({
    name: `${name}, and the host has no network for 30 s`,
    setup: () => setup,
    fail: trial => trial.outage([1], 30_000),
    failover: 'allowed',
  })),
]

/**
 * Simulates a host whose management controller (BMC) has lost power too, so that fencing by IPMI
 * fails. The setup uses the fencing methods of the sample hdfs-site.xml, and a fake `ipmitool` that
 * fails after 8 s, as the real one does.
 */
function withDeadBmc(scratch: string): Setup {
  const methods = sampleProperties('hdfs-site.xml').get('dfs.ha.fencing.methods') ?? ''
  const list = join(scratch, 'bmc.conf')
  writeFileSync(join(scratch, 'ipmitool'), '#!/bin/sh\nsleep 8\nexit 1\n', { mode: 0o755 })
  return {
    hdfs: { 'dfs.ha.fencing.methods': methods.replaceAll('/etc/baton', join(ROOT, 'deploy')) },
    controllerLauncher: () => [...withPath(scratch), `BATON_BMC_LIST=${list}`],
  }
}

/**
 * Copies the `java` executable to `<scratch>/bin/java`, and returns a command prefix that puts the
 * copy first on the PATH.
 */
function withCopyOfJava(scratch: string): readonly string[] {
  const java = javaExecutable()
  mkdirSync(join(scratch, 'bin'))
  copyFileSync(java, join(scratch, 'bin/java'))
  symlinkSync(join(java, '../../lib'), join(scratch, 'lib'))
  return withPath(join(scratch, 'bin'))
}

function javaExecutable(): string {
  return realpathSync(execaSync('sh', ['-c', 'command -v java']).stdout)
}

/** Compiles the JVM agent that `collectGarbage` needs. */
function withLongCollections(scratch: string): Setup {
  const agent = join(scratch, 'long-collections.so')
  const headers = join(javaExecutable(), '../../include')
  const source = join(ROOT, 'test/peers/java/long-collections.c')
  execaSync('cc', ['-shared', '-fPIC', `-I${headers}`, `-I${headers}/linux`, '-o', agent, source])
  return { javaFlags: [`-agentpath:${agent}`] }
}

/** Pauses nn1 for each of these numbers of seconds, 2 s apart. Returns early if nn2 takes over. */
async function collectGarbage(trial: Trial, lengths: readonly number[]): Promise<void> {
  await trial.trouble('nn1', `pauses ${lengths.join(' ')}`)
  await trial.waitForActive('nn2', 1000 * lengths.reduce((sum, length) => sum + 2 + length, 0))
}

function withPath(folder: string): readonly string[] {
  return ['env', `PATH=${folder}:${process.env['PATH']}`]
}

async function switchOverWhileSaving(trial: Trial): Promise<void> {
  const { hadoop } = trial
  const nameNode = trial.nameNode('nn1')
  await hadoop.probe.setSafeMode('nn1', 'enter')
  await trial.trouble('nn1', 'save 20')
  // Ignore a failure of the saveNamespace call. It fails if the NameNode is killed, and the
  // scenario's result reports a killed NameNode anyway.
  const saved = Promise.allSettled([hadoop.probe.saveNamespace('nn1')])
  await until('nn1 saves its namespace', () => nameNode.log.includes('Saving image file'))
  if (trial.kind === 'baton') await hadoop.baton('switchover', [])
  else await hadoop.haadmin('java', ['-failover', 'nn1', 'nn2'])
  const [{ status }] = await saved
  // A fence can also kill the NameNode just after the save.
  const isRunning = status === 'fulfilled' && nameNode.exitCode === undefined
  if (isRunning) await hadoop.probe.setSafeMode('nn1', 'leave')
}
