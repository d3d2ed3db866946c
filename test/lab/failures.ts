/* Causes the failures that `schedule.ts` describes. */
import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../harness/child.ts'
import type { Ended } from '../harness/child.ts'
import type { Cluster } from './cluster.ts'
import { hold } from './hold.ts'
import type { Undo } from './hold.ts'
import { PORTS } from './schedule.ts'
import type { Action } from './schedule.ts'

/** How a cgroup of version 1 or 2 is limited to 2 ms in 100 ms. */
const CPU = existsSync('/sys/fs/cgroup/cpu')
  ? { root: '/sys/fs/cgroup/cpu', file: 'cpu.cfs_quota_us' }
  : { root: '/sys/fs/cgroup', file: 'cpu.max' }

/** The operator works on the host of the standby. */
const OPERATOR_HOST = 2

/** Causes a failure, and returns the function that repairs it. */
type Failure = (cluster: Cluster, ...args: string[]) => Promise<Undo> | Undo

export const FAILURES: Readonly<Record<Action, Failure>> = {
  kill: (cluster, parts) => holdDown(cluster, parts, 'SIGKILL'),
  restart: (cluster, parts) => holdDown(cluster, parts, 'SIGTERM'),

  stop(cluster, parts) {
    const children = cluster.partsOf(parts).flatMap(({ running }) => running ?? [])
    for (const child of children) child.signal('SIGSTOP')
    return () => children.forEach(child => child.signal('SIGCONT'))
  },

  slow(cluster, parts) {
    const pids = cluster.partsOf(parts).flatMap(({ running }) => running?.pid ?? [])
    const group = `${CPU.root}/baton-chaos-${randomUUID()}`
    // A process may end at any time, and then cannot be moved.
    const move = (list: string, to: string): string =>
      `for pid in ${list}; do echo $pid >${to}/cgroup.procs || :; done`
    return hold(
      `mkdir ${group}; echo 2000 >${group}/${CPU.file}; ${move(pids.join(' '), group)}`,
      `until rmdir ${group}; do ${move(`$(cat ${group}/cgroup.procs)`, CPU.root)}; sleep 0.1; done`,
    )
  },

  async 'power-off'(cluster, host) {
    // The network goes first, so that the other hosts do not see the connections close.
    const plugIn = await FAILURES.cut(cluster, host, 'all')
    const boot = holdDown(cluster, host, 'SIGKILL')
    return async () => {
      await plugIn()
      boot()
    }
  },

  cut: (cluster, a, b) => dropPackets(cluster, [between(cluster, a, b), between(cluster, b, a)]),
  drop: (cluster, from, to) => dropPackets(cluster, [between(cluster, from, to)]),
  block: (cluster, from, to, port) =>
    dropPackets(cluster, [`${between(cluster, from, to)} tcp dport ${PORTS[port]}`]),

  lose(cluster, place, share) {
    const ways = new Set([between(cluster, place, 'all'), between(cluster, 'all', place)])
    const some = `numgen random mod 100 lt ${Number.parseInt(share, 10)}`
    return dropPackets(
      cluster,
      [...ways].map(way => `${way} ${some}`),
    )
  },

  fill(cluster, host) {
    const file = join(diskOf(cluster, host), 'ballast')
    // Both commands end with an error when the disk is full.
    return hold(`fallocate -l 1G '${file}' || :; cat /dev/zero >>'${file}' || :`, `rm '${file}'`)
  },

  freeze(cluster, host) {
    const disk = diskOf(cluster, host)
    return hold(`fsfreeze -f '${disk}'`, `fsfreeze -u '${disk}'`)
  },

  /** The command may refuse or fail. The history shows what it did to the cluster. */
  switchover(cluster, to) {
    const command =
      cluster.controllers === 'baton'
        ? cluster.baton(OPERATOR_HOST, ['switchover', to])
        : cluster.hadoop(OPERATOR_HOST, 'haadmin', ['-failover', to === 'nn1' ? 'nn2' : 'nn1', to])
    return async () => void logged(cluster, await command)
  },

  async pause(cluster) {
    if (cluster.controllers === 'java') return () => {}
    const isDone = async (...args: string[]): Promise<boolean> =>
      logged(cluster, await cluster.baton(OPERATOR_HOST, args)).exitCode === 0
    await isDone('pause', '--reason', 'chaos')
    return async () => void (await until('resume works', () => isDone('resume'), { everyMs: 3000 }))
  },
}

function holdDown(cluster: Cluster, parts: string, signal: NodeJS.Signals): () => void {
  const releases = cluster.partsOf(parts).map(part => part.holdDown(signal))
  return () => releases.forEach(release => release())
}

function between(cluster: Cluster, from: string, to: string): string {
  const addresses = (place: string): string[] =>
    cluster.hostsOf(place).map(host => cluster.address(host))
  return `ip saddr { ${addresses(from)} } ip daddr { ${addresses(to)} }`
}

/** Makes the router drop packets. Each failure has its own table, so that it can end alone. */
function dropPackets(cluster: Cluster, matches: readonly string[]): Promise<Undo> {
  const table = `table ip chaos_${randomUUID().slice(0, 8)}`
  const rules = matches.map(match => `${match} drop;`).join(' ')
  return hold(
    `nft '${table} { chain c { type filter hook forward priority 0; ${rules} }; }'`,
    `nft delete ${table}`,
    command => cluster.fabric.routerCommand(command),
  )
}

function diskOf(cluster: Cluster, host: string): string {
  return cluster.disk(cluster.hostsOf(host)[0])
}

export function logged(cluster: Cluster, ended: Ended): Ended {
  const head = `${new Date().toISOString()} a command ended with ${ended.exitCode}`
  appendFileSync(join(cluster.logs, 'operator.log'), `${head}\n${ended.text}\n`)
  return ended
}
