/* The special clusters that `variant=` selects. */
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { readCautiousSettings } from '../../support/cautious-settings.ts'
import { mustRun } from '../../support/child.ts'
import { ROOT } from '../../support/paths.ts'
import { sampleProperties } from '../../support/site.ts'
import { fullName } from './hosts.ts'
import type { Hosts } from './hosts.ts'
import type { Special } from './site-files.ts'

/** Root without any capabilities has the rights of an ordinary user, but owns the test's files. */
const UNPRIVILEGED = ['setpriv', '--bounding-set=-all', '--inh-caps=-all']
/** The user `nobody`, who keeps `dac_override` only to access the test's files. */
const AS_NOBODY = [
  'setpriv --reuid=65534 --regid=65534 --clear-groups --securebits=+no_setuid_fixup',
  '--inh-caps=+dac_override --ambient-caps=+dac_override',
].flatMap(line => line.split(' '))
const OWN_PID_NAMESPACE = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child']
const METHODS = 'dfs.ha.fencing.methods'
const TROUBLED = { nameNodeClass: 'TroubledNameNode' } as const
/** `baton client-config --fast` asks for this with the default session timeout. */
const WRITE_TIMEOUT = { 'dfs.qjournal.write-txns.timeout.ms': '12000' }

export const VARIANTS: Readonly<Record<string, (hosts: Hosts) => Special | Promise<Special>>> = {
  none: () => ({}),

  'sample-fencing': () => ({ hdfs: { [METHODS]: sampleProperties('hdfs-site.xml').get(METHODS) } }),

  /** `sshfence` and the sample script, with an `ipmitool` that fails after 8 s, as the real one. */
  'dead-bmc'(hosts) {
    const { directory } = hosts
    writeFileSync(join(directory, 'ipmitool'), '#!/bin/sh\nsleep 8\nexit 1\n', { mode: 0o755 })
    const list = join(directory, 'bmc.conf')
    const names = [hosts.address(1), fullName(1)]
    writeFileSync(list, names.map(host => `${host} bmc admin /dev/null\n`).join(''))
    return {
      hdfs: { [METHODS]: `sshfence\nshell(${join(ROOT, 'deploy/fencing/ipmi-power-off.sh')})` },
      launcher: launchers([], [...withPath(directory), `BATON_BMC_LIST=${list}`]),
    }
  },

  /** nn1 runs a copy of `java`, which a step can delete. The JVMs have an attach socket. */
  'own-jdk'({ directory }) {
    mkdirSync(join(directory, 'bin'))
    copyJava(directory)
    symlinkSync(join(javaExecutable(), '../../lib'), join(directory, 'lib'))
    const launcher = launchers(withPath(join(directory, 'bin')))
    return { ...TROUBLED, launcher, javaFlags: ['-XX:+StartAttachListener'] }
  },

  /** The random schedules use this variant. Until a step strikes, its NameNodes are ordinary. */
  async 'long-collections'({ directory }) {
    // A NameNode of any user must be able to delete the file with its order.
    chmodSync(directory, 0o777)
    const agent = join(directory, 'long-collections.so')
    const headers = ['', '/linux'].map(end => `-I${join(javaExecutable(), '../../include')}${end}`)
    const source = join(ROOT, 'test/real/peers/java/long-collections.c')
    await mustRun(['cc', '-shared', '-fPIC', ...headers, '-o', agent, source])
    return { ...TROUBLED, javaFlags: [`-agentpath:${agent}`] }
  },

  /** The manual's two blocks of cautious settings. */
  cautious: hosts => cautious(hosts, 0),
  'cautious-without-lease': hosts => cautious(hosts, 1),

  'rare-tailing': () => ({ ...TROUBLED, hdfs: { 'dfs.ha.tail-edits.period': '3600s' } }),

  /** `SlowCodec` is in `TroubledNameNode.java`. */
  'slow-image': () => ({
    ...TROUBLED,
    core: { 'io.compression.codecs': 'SlowCodec' },
    hdfs: {
      'dfs.image.compress': 'true',
      'dfs.image.compression.codec': 'SlowCodec',
      // During the save, this monitor would wait for the write lock, and all reads behind it.
      'dfs.namenode.redundancy.interval.seconds': '3600',
    },
  }),

  /** The NameNodes write their metrics to the root disk of host3, which holds nothing else. */
  'metrics-disk'(hosts) {
    const lines = [
      '*.period=2',
      'namenode.sink.file.class=org.apache.hadoop.metrics2.sink.FileSink',
      `namenode.sink.file.filename=${hosts.rootDisk(3)}/metrics.out`,
    ]
    return { files: { 'hadoop-metrics2.properties': lines.join('\n') } }
  },

  /** `Hosts` keeps the data disk of host1 on the root disk of server3, whose freeze makes it hang. */
  'nested-disk': () => ({}),

  /* In the next four, the controller may be unable to send SIGSTOP to nn1. */

  /** nn1 is process 1 of a container, which its controller enters as soon as it exists. */
  'shared-container'({ directory }) {
    const script = (text: string): string[] => ['sh', '-ec', text, join(directory, 'pid')]
    const enter = `until ns=/proc/$(cat "$0")/ns; [ -e $ns/pid_for_children ]; do sleep 1; done
      exec nsenter --pid=$ns/pid_for_children --mount=$ns/mnt setpriv --pdeathsig KILL "$@"`
    const prefixes = {
      nn1: [...script('echo $$ >"$0"; exec "$@"'), ...OWN_PID_NAMESPACE],
      zkfc1: script(enter),
    }
    return { launcher: part => prefixes[part] ?? [] }
  },
  'own-container': () => ({ launcher: launchers(OWN_PID_NAMESPACE) }),
  'other-user': () => ({
    launcher: launchers(AS_NOBODY, UNPRIVILEGED),
    hdfs: { 'dfs.permissions.superusergroup': 'root' },
  }),
  'other-group': () => ({
    launcher: launchers(UNPRIVILEGED, [...UNPRIVILEGED, '--regid=65534', '--clear-groups']),
  }),

  'short-write-timeout': () => ({ hdfs: WRITE_TIMEOUT }),
  /** One such cluster serves all main rows of `npm run bench -- applications`. */
  async benchmark(hosts) {
    const special = await VARIANTS['long-collections'](hosts)
    const javaFlags = [...special.javaFlags, '-XX:+StartAttachListener']
    return { ...special, javaFlags, hdfs: WRITE_TIMEOUT }
  },
  /** The timeouts that the manual gives for a reliable network. */
  'short-timeouts': () => ({
    core: { 'ha.zookeeper.session-timeout.ms': '4000' },
    hdfs: { 'baton.zkfc.lease.ms': '2000', 'dfs.qjournal.write-txns.timeout.ms': '6000' },
  }),
  'million-files': () => ({
    hdfs: WRITE_TIMEOUT,
    formatClass: 'org.apache.hadoop.hdfs.server.namenode.FormatWithFiles',
    javaFlags: ['-Xms600m', '-Xmx600m'],
  }),
  'large-heap': () => largeHeap('-XX:-UseTransparentHugePages'),
  'huge-pages': () => largeHeap('-XX:+UseTransparentHugePages'),
}

/** Gives nn1 a heap of 12 GB that is all resident. `_JAVA_OPTIONS` overrides the command's flags. */
function largeHeap(flag: string): Special {
  // In the other modes, the kernel would give both variants the same pages.
  const file = '/sys/kernel/mm/transparent_hugepage/enabled'
  if (!readFileSync(file, 'utf8').includes('[madvise]')) {
    throw new Error(`The flag ${flag} would have no effect. Run: echo madvise >${file}`)
  }
  const options = `_JAVA_OPTIONS=-Xms12g -Xmx12g -XX:+AlwaysPreTouch ${flag}`
  return { hdfs: WRITE_TIMEOUT, launcher: launchers(['env', options]) }
}

async function cautious(hosts: Hosts, block: number): Promise<Special> {
  return { ...(await VARIANTS['long-collections'](hosts)), hdfs: readCautiousSettings()[block] }
}

/** Returns a launcher with one command prefix for nn1, and one for all controllers. */
function launchers(nameNode: readonly string[], controllers: readonly string[] = []) {
  return (part: string) => (part === 'nn1' ? nameNode : part.startsWith('zkfc') ? controllers : [])
}

function withPath(folder: string): readonly string[] {
  return ['env', `PATH=${folder}:${process.env['PATH']}`]
}

export function copyJava(directory: string): void {
  copyFileSync(javaExecutable(), join(directory, 'bin/java'))
}

function javaExecutable(): string {
  return realpathSync(execaSync('sh', ['-c', 'command -v java']).stdout)
}
