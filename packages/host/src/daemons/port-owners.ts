/** Finds the process that listens at a daemon's port, and what keeps that process from answering. */
import { basename } from 'node:path'
import type { LocalPort, LocalProcess, PortOwner } from '@baton/diagnosis/status'
import { softLimit, stateIn } from '@baton/runtime/proc/process-files'
import { decodeIp, type TcpSocket } from '@baton/runtime/proc/tcp-table'
import type { HostProcess, HostReader } from '../access/host-reader.ts'
import { listListeners, recognize, userNameOf } from './daemons.ts'

interface Socket {
  /** The target of a process's descriptor, such as `socket:[4711]`. */
  readonly link: string
  readonly uid: number
}

/** These programs may run a daemon in a way that `recognize` does not know. */
const RUNTIMES = /^(?:java|jsvc|node|baton)/
/** A daemon opens its ports at its start, so the many connections of a NameNode need not be read. */
const DESCRIPTORS_MAX = 2_000

/** Returns the sockets that listen at a port, on all interfaces or at one of the IPv4 addresses. */
export function findListeners(
  listeners: readonly TcpSocket[],
  { port, ips }: { readonly port: number | undefined; readonly ips: readonly string[] },
): readonly Socket[] {
  return listeners.flatMap(({ localIp, localPort, uid, inode }) => {
    const ip = decodeIp(localIp)
    const isAt = localPort === port && (ip === undefined || ips.includes(ip))
    return isAt ? { link: `socket:[${inode}]`, uid } : []
  })
}

/** Returns the owners by the daemons' addresses. A port at which nothing listens is left out. */
export async function findPortOwners(
  host: HostReader,
  ports: readonly LocalPort[],
): Promise<Readonly<Record<string, PortOwner>>> {
  const processes = (await host.processes()).filter(one => !one.isInOtherNetwork)
  const listeners = await listListeners(host)
  const owners: Record<string, PortOwner> = {}
  for (const port of ports) {
    const [socket] = findListeners(listeners, port)
    if (socket === undefined) continue
    const process = await findProcess(host, processes, port, socket)
    owners[port.address] = {
      user: await userNameOf(host, socket.uid),
      process: process && (await describeProcess(host, process, port)),
    }
  }
  return owners
}

/** Another user's descriptors are hidden. That user's only daemon of the right kind then counts. */
async function findProcess(
  host: HostReader,
  processes: readonly HostProcess[],
  { daemon }: LocalPort,
  { link, uid }: Socket,
): Promise<HostProcess | undefined> {
  const ofUser = processes.filter(one => one.uid === uid)
  const alike = ofUser.filter(one => recognize(one)?.kind === daemon)
  for (const process of new Set([...alike, ...ofUser])) {
    const folder = `/proc/${process.pid}/fd`
    const names = (await host.list(folder)).filter(name => Number(name) < DESCRIPTORS_MAX)
    const links = await Promise.all(names.map(name => host.readLink(`${folder}/${name}`)))
    if (links.includes(link)) return process
    const isHidden = links.every(one => one === undefined)
    if (isHidden && alike.length === 1 && alike.includes(process)) return process
  }
  return undefined
}

async function describeProcess(
  host: HostReader,
  process: HostProcess,
  { daemon }: LocalPort,
): Promise<LocalProcess> {
  const { pid, args, cgroup } = process
  const name = await host.read(`/proc/${pid}/comm`)
  const runtime = RUNTIMES.exec(basename(args[0] ?? ''))?.[0]
  const kind = recognize(process)?.kind
  return {
    pid,
    program: runtime ?? name?.trim() ?? 'unknown',
    isForeign: kind === undefined ? runtime === undefined : kind !== daemon,
    unit: /([^/]+)\.service$/.exec(cgroup)?.[1],
    fault: await findFault(host, process),
  }
}

async function findFault(
  host: HostReader,
  { pid, cgroup }: HostProcess,
): Promise<LocalProcess['fault']> {
  const [status = '', events = '', limits = '', files] = await Promise.all([
    host.read(`/proc/${pid}/status`),
    host.read(`/sys/fs/cgroup${cgroup}/cgroup.events`),
    host.read(`/proc/${pid}/limits`),
    host.list(`/proc/${pid}/fd`),
  ])
  if (stateIn(status) === 'T') return 'suspended'
  if (stateIn(status) === 't') return 'traced'
  if (/^frozen 1$/m.test(events)) return 'frozenGroup'
  return files.length >= softLimit('nofile', limits) ? 'outOfFiles' : undefined
}
