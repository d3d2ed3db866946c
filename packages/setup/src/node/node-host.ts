/** The host that this program runs on. */
import { randomUUID } from 'node:crypto'
import { constants, existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import {
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  rename,
  rmdir,
  stat,
  unlink,
} from 'node:fs/promises'
import { hostname, uptime } from 'node:os'
import { basename, dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Host, HostProcess, WrittenFile } from '../host/host.ts'
import { ifKilled, run } from './programs.ts'

const UNREADABLE = ['ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP', 'ESRCH', 'EACCES', 'EPERM', 'EINVAL']
/** The unit of the times in /proc, which is the same on all processors that Baton supports. */
const TICK_MS = 10
const SETUID_OR_SETGID = 0o6000

export function createNodeHost(): Host {
  return {
    name: hostname(),
    processes: async isWanted => listProcesses(isWanted),
    read: path => readFile(path, 'utf8').catch(unlessUnreadable),
    list: async directory => (await readdir(directory).catch(unlessUnreadable)) ?? [],
    readLink: path => readlink(path).catch(unlessUnreadable),
    stat: path =>
      stat(path).then(
        ({ uid, gid, mode, mtimeMs }) => ({ uid, gid, mode: mode & 0o7777, modifiedAtMs: mtimeMs }),
        unlessUnreadable,
      ),
    write,
    remove,
    run,
    ifKilled,
    now: Date.now,
    sleep,
  }
}

function unlessUnreadable(error: unknown): undefined {
  if (UNREADABLE.includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
  throw error
}

/** Reads synchronously, because the thread pool takes much longer for a host's many processes. */
function listProcesses(isWanted = (_: readonly string[]) => true): readonly HostProcess[] {
  if (!existsSync('/proc/self/ns')) return []
  const bootedAtMs = Date.now() - uptime() * 1000
  const ownRoot = readlinkSync('/proc/self/ns/pid')
  const ownNetwork = readlinkSync('/proc/self/ns/net')
  const pids = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  return pids.flatMap(pid => {
    const read = (name: string, how = (path: string) => readFileSync(path, 'utf8')): string => {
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

async function write(file: WrittenFile): Promise<void> {
  const directory = dirname(file.path)
  // Other accounts must reach their files, whatever the operator's umask is.
  const umask = process.umask(0o022)
  await mkdir(directory, { recursive: true }).finally(() => process.umask(umask))
  const { O_DIRECTORY, O_NOFOLLOW } = constants
  const folder = await open(directory, O_DIRECTORY | (file.refusesLink ? O_NOFOLLOW : 0))
  try {
    // This path leads to the opened directory, even if a link takes its place now.
    await writeInto(file.refusesLink ? `/proc/self/fd/${folder.fd}` : directory, file)
    await folder.sync()
  } finally {
    await folder.close()
  }
}

async function writeInto(
  directory: string,
  { path, text, mode, owner }: WrittenFile,
): Promise<void> {
  const temporary = `${directory}/.${randomUUID()}.tmp`
  const file = await open(temporary, 'wx', 0o600)
  try {
    await file.writeFile(text)
    if (owner !== undefined) await file.chown(owner.uid, owner.gid)
    await file.chmod(mode)
    await file.sync()
    await rename(temporary, `${directory}/${basename(path)}`)
  } finally {
    await file.close()
    await unlink(temporary).catch(unlessUnreadable)
  }
}

async function remove(path: string): Promise<void> {
  const isAmong = (codes: readonly string[]) => (error: NodeJS.ErrnoException) => {
    if (!codes.includes(error.code ?? '')) throw error
    return error.code
  }
  const code = await unlink(path).catch(isAmong(['ENOENT', 'EISDIR']))
  if (code === 'EISDIR') await rmdir(path).catch(isAmong(['ENOTEMPTY', 'EBUSY']))
}
