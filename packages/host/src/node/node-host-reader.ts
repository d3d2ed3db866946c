/** Reads the host that this program runs on. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { hostname, uptime } from 'node:os'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { HostProcess, HostReader } from '../access/host-reader.ts'
import { linkOwner, list, read, readBytes, readLink, stat, unlessUnreadable } from './files.ts'
import { run } from './programs.ts'
import { decodeText } from './raw-text.ts'
import { readAttributes, tryAttributes } from './read-attributes.ts'

/** The unit of the times in /proc, which is the same on all processors that Baton supports. */
const TICK_MS = 10
const SETUID_OR_SETGID = 0o6000

export function createNodeHostReader(): HostReader {
  return {
    name: hostname(),
    processes: async isWanted => listProcesses(isWanted),
    attributes: readAttributes,
    tryAttributes,
    read,
    readBytes,
    list,
    readLink,
    linkOwner,
    stat,
    run,
    now: Date.now,
    sleep,
  }
}

/** Reads synchronously, because the thread pool takes much longer for a host's many processes. */
function listProcesses(isWanted = (_: readonly string[]) => true): readonly HostProcess[] {
  if (!existsSync('/proc/self/ns')) return []
  const bootedAtMs = Date.now() - uptime() * 1000
  const ownRoot = readlinkSync('/proc/self/ns/pid')
  const ownNetwork = readlinkSync('/proc/self/ns/net')
  const pids = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  return pids.flatMap(pid => {
    const read = (name: string, how = (path: string) => decodeText(readFileSync(path))): string => {
      try {
        return how(`/proc/${pid}/${name}`)
      } catch (error) {
        return unlessUnreadable(error) ?? ''
      }
    }
    const cmdline = read('cmdline')
    if (!isWanted(cmdline.split('\0'))) return []
    const status = read('status')
    const id = (name: string): number =>
      Number(new RegExp(`^${name}:\t(\\d+)`, 'm').exec(status)?.[1])
    const namespace = read('ns/pid', readlinkSync)
    const isInContainer = namespace === '' ? /^NSpid:\t\d+\t/m.test(status) : namespace !== ownRoot
    if (cmdline === '' || status === '' || isInContainer) return []
    const [name = '', ...args] = cmdline.replace(/\0$/, '').split('\0')
    const program = read('exe', path => realName(path, name))
    const variables = read('environ').matchAll(/([^=\0]+)=([^\0]*)/g)
    const startTicks = read('stat')
      .replace(/^.*\) /s, '')
      .split(' ')[19]
    return {
      pid: Number(pid),
      parentPid: id('PPid'),
      uid: id('Uid'),
      gid: id('Gid'),
      args: [program || name, ...args],
      env: Object.fromEntries([...variables].map(match => match.slice(1))),
      cwd: read('cwd', readlinkSync),
      cgroup: systemdGroupIn(read('cgroup')),
      startedAtMs: bootedAtMs + Number(startTicks) * TICK_MS,
      isInOtherNetwork: ![ownNetwork, ''].includes(read('ns/net', readlinkSync)),
    }
  })
}

/** A kernel may list both hierarchies while systemd uses only one, as in a container. */
export function systemdGroupIn(groups: string): string {
  const [, path = '/'] =
    /^0::(\/.+)$/m.exec(groups) ?? /^\d+:name=systemd:(.*)$/m.exec(groups) ?? []
  return path
}

/** Any user can start a setuid program with the name `java` and any variables, and root then owns it. */
function realName(link: string, name: string): string {
  const program = readlinkSync(link)
  const isRenamed = basename(program) !== basename(name)
  return isRenamed && statSync(link).mode & SETUID_OR_SETGID ? program : name
}
