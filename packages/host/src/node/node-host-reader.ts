/** Reads the host that this program runs on. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { hostname, uptime } from 'node:os'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  numberAfter,
  numbersOf,
  parseEnviron,
  parseStat,
  systemdGroupIn,
} from '@baton/runtime/proc/process-files'
import type { HostProcess, HostReader } from '../access/host-reader.ts'
import { linkOwner, list, read, readBytes, readLink, stat } from './files.ts'
import { run } from './programs.ts'
import { decodeText } from './raw-text.ts'
import { readAttributes, tryAttributes } from './read-attributes.ts'
import { notReadable } from '../access/readable-files.ts'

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
        return notReadable(error) ?? ''
      }
    }
    const cmdline = read('cmdline')
    if (!isWanted(cmdline.split('\0'))) return []
    const status = read('status')
    const namespace = read('ns/pid', readlinkSync)
    const isInContainer =
      namespace === '' ? numbersOf('NSpid', status).length > 1 : namespace !== ownRoot
    if (cmdline === '' || status === '' || isInContainer) return []
    const [name = '', ...args] = cmdline.replace(/\0$/, '').split('\0')
    const program = read('exe', path => realName(path, name))
    return {
      pid: Number(pid),
      parentPid: numberAfter('PPid', status),
      uid: numberAfter('Uid', status),
      gid: numberAfter('Gid', status),
      args: [program || name, ...args],
      env: parseEnviron(read('environ')),
      cwd: read('cwd', readlinkSync),
      cgroup: systemdGroupIn(read('cgroup')),
      startedAtMs: bootedAtMs + Number(parseStat(read('stat'))?.startTicks) * TICK_MS,
      isInOtherNetwork: ![ownNetwork, ''].includes(read('ns/net', readlinkSync)),
    }
  })
}

/** Any user can start a setuid program with the name `java` and any variables, and root then owns it. */
function realName(link: string, name: string): string {
  const program = readlinkSync(link)
  const isRenamed = basename(program) !== basename(name)
  return isRenamed && statSync(link).mode & SETUID_OR_SETGID ? program : name
}
