/* Causes the failures that `schedule.ts` describes. */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { Cluster } from './cluster.ts'
import { hold } from './hold.ts'
import type { Undo } from './hold.ts'
import { PORTS } from './schedule.ts'
import { changeKeys } from './secrets.ts'
import { SURROUNDINGS } from './surroundings.ts'
import { MORE_PORTS } from './traits.ts'

/** How a cgroup of version 1 or 2 is limited to 2 ms in 100 ms. */
const CPU = existsSync('/sys/fs/cgroup/cpu')
  ? { root: '/sys/fs/cgroup/cpu', file: 'cpu.cfs_quota_us' }
  : { root: '/sys/fs/cgroup', file: 'cpu.max' }

/** Causes a failure, and returns the function that repairs it. */
type Failure = (cluster: Cluster, ...args: string[]) => Promise<Undo> | Undo

export const FAILURES: Readonly<Record<string, Failure>> = {
  kill: (cluster, parts) => holdDown(cluster, parts, 'SIGKILL'),
  restart: (cluster, parts) => holdDown(cluster, parts, 'SIGTERM'),
  'shut-down': (cluster, part) =>
    holdDown(cluster, part, cluster.controllers === 'baton' ? 'SIGUSR2' : 'SIGTERM'),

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

  async rekey(cluster, host) {
    const boot = await FAILURES['power-off'](cluster, host)
    return async () => {
      await changeKeys(cluster.hosts, cluster.hostsOf(host)[0])
      await boot()
    }
  },

  /** Unlike a filter, these routes also keep the router from answering ARP requests for a host. */
  cut(cluster, a, b) {
    const pairs = cluster
      .addressesOf(a)
      .flatMap(one =>
        cluster.addressesOf(b).flatMap(other => [`${one} ${other}`, `${other} ${one}`]),
      )
    const rules = (verb: string): string =>
      `printf 'rule ${verb} from %s to %s blackhole\\n' ${pairs.join(' ')} | ip -batch -`
    return hold(rules('add'), rules('del'), command => cluster.fabric.routerCommand(command))
  },

  drop: (cluster, from, to) => dropPackets(cluster, [between(cluster, from, to)]),
  block: (cluster, from, to, port) =>
    dropPackets(cluster, [
      `${between(cluster, from, to)} tcp dport { ${[PORTS[port], ...(MORE_PORTS[port] ?? [])]} }`,
    ]),

  lose(cluster, place, share) {
    const ways = new Set([between(cluster, place, 'all'), between(cluster, 'all', place)])
    const some = `numgen random mod 100 lt ${Number.parseInt(share, 10)}`
    return dropPackets(
      cluster,
      [...ways].map(way => `${way} ${some}`),
    )
  },

  'read-only'(cluster, place) {
    const [host] = cluster.hostsOf(place)
    const state = `'${cluster.stateDirectory(host)}'`
    return hold(
      `mkdir -p ${state}; mount -o bind,ro ${state} ${state}`,
      `umount -l ${state}`,
      command => cluster.hosts.asRoot(host, command),
    )
  },

  ...SURROUNDINGS,
}

function holdDown(cluster: Cluster, parts: string, signal: NodeJS.Signals): () => void {
  const releases = cluster.partsOf(parts).map(part => part.holdDown(signal))
  return () => releases.forEach(release => release())
}

function between(cluster: Cluster, from: string, to: string): string {
  return `ip saddr { ${cluster.addressesOf(from)} } ip daddr { ${cluster.addressesOf(to)} }`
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
