/**
 * Root lends no rights. An account chooses its links, its site files and the arguments of its
 * processes, so it must not get through them what it could not get by itself.
 */
import { basename, dirname, join } from 'node:path'
import { must } from '@baton/host/access/commands'
import type { Daemon } from '@baton/host/daemons/daemons'
import type { Account } from '@baton/host/access/host-reader'
import { requireNone, type Obstacle } from '@baton/host/access/obstacle'
import { maskedUnit } from '@baton/host/units/masked-unit'
import { cmd } from '@baton/runtime'
import type { Host } from './host.ts'

const LINK_DEPTH_MAX = 40
const WRITABLE_FOR_OTHERS = 0o022
/** Root or other services obey the files in these folders, also in subdirectories that are missing. */
const SYSTEM_FOLDER =
  /^\/(?:s?bin|boot|dev|etc|lib\w*|proc|root|run|sys|usr|var\/(?:lib|spool))(?:\/|$)|\/\./
const HADOOP_FOLDER = /^\/(?:run|usr|usr\/(?:lib|local)|var\/lib)\/[^/]*(?:hadoop|dfs|hdp|zoo)/i

interface ResolvedPath {
  /** The path without links. Its last parts may be missing. */
  readonly path: string
  /** Why root must not go this way. */
  readonly problem?: Obstacle
}

/** Resolves a path. An account's link may only lead to, or through, something that it owns. */
export async function followLinks(host: Host, path: string): Promise<ResolvedPath> {
  /** The links that have not yet led to anything of their owner, by that owner. */
  const doubtful = new Map<number, string>()
  let linkCount = 0
  const walk = async (from: string, names: string, isTarget: boolean): Promise<string> => {
    let real = names.startsWith('/') ? '/' : from
    for (const name of names.split('/').filter(Boolean)) {
      const next = join(real, name)
      const target = linkCount < LINK_DEPTH_MAX ? await host.readLink(next) : undefined
      if (target === undefined) real = next
      else {
        linkCount++
        real = await walk(real, target, true)
        const owner = await host.linkOwner(next)
        if (owner && !(await wasLinkCreatedByRoot(host, next))) doubtful.set(owner, next)
      }
      if (!isTarget && doubtful.size > 0) doubtful.delete((await host.stat(real))?.uid ?? 0)
    }
    return real
  }
  const real = await walk('/', path, false)
  const [link] = doubtful.values()
  if (link === undefined) return { path: real }
  const text = `${link} is a symbolic link whose owner does not own its target.`
  return {
    path: real,
    problem: { text, remedy: `If the target is right, run: ${cmd`chown -h root ${link}`}` },
  }
}

/** `chown -R` also gives away a link such as /opt/hadoop, which only root can have put there. */
async function wasLinkCreatedByRoot(host: Host, link: string): Promise<boolean> {
  const [folder, target] = [await host.stat(dirname(link)), await host.stat(link)]
  return folder?.uid === 0 && !(folder.mode & WRITABLE_FOR_OTHERS) && target?.type === 'directory'
}

/**
 * Says why root must not write this file. `Host.write` refuses a path that is a link itself, and
 * `ReplacedFiles` follows that link.
 */
export async function writeProblem(
  host: Host,
  path: string,
  { followsLink = false } = {},
): Promise<Obstacle | undefined> {
  const followed = await followLinks(host, followsLink ? path : dirname(path))
  if (followed.problem) return followed.problem
  const real = followsLink ? followed.path : join(followed.path, basename(path))
  const { type = 'file' } = (await host.stat(real)) ?? {}
  if (type === 'file' && (await host.readLink(real)) === undefined) return undefined
  if (path.endsWith('.service') && (await host.readLink(path)) === '/dev/null') {
    return maskedUnit(basename(path))
  }
  return {
    text: `${path} is not a regular file, and root replaces nothing else.`,
    remedy: 'Move it away.',
  }
}

/** Says who would create a directory that an account names. A plan must list those of root. */
export async function creatorOf(
  host: Host,
  account: Account,
  directory: string,
): Promise<'exists' | 'account' | 'root' | 'nobody'> {
  if (await host.stat(directory)) return 'exists'
  const { path, problem } = await followLinks(host, directory)
  let parent = dirname(path)
  while (!(await host.stat(parent))) parent = dirname(parent)
  if ((await host.run(['test', '-w', parent], { as: account })).code === 0) return 'account'
  const isOfSystem = SYSTEM_FOLDER.test(path) && !HADOOP_FOLDER.test(path)
  const owner = (await host.stat(parent))?.uid
  const isOfOthers = owner !== 0 && owner !== account.uid && !/hadoop|dfs|hdp/i.test(parent)
  return problem || isOfSystem || isOfOthers ? 'nobody' : 'root'
}

export function directoryObstacle(directory: string, user: string): Obstacle {
  return {
    text: `${directory} is missing, ${user} cannot create it, and root gives away no directory there.`,
    remedy: `If the path is right, run: ${cmd`install -d -m 700 -o ${user} ${directory}`}`,
  }
}

/** Creates a missing directory that an account names. `mode` is octal. */
export async function createDirectoryFor(
  host: Host,
  account: Account,
  directory: string,
  mode: string,
): Promise<void> {
  const [uid, gid] = [`${account.uid}`, `${account.gid}`]
  const creator = await creatorOf(host, account, directory)
  if (creator === 'nobody') requireNone([directoryObstacle(directory, uid)])
  if (creator === 'account')
    await must(host, ['mkdir', '-p', '-m', mode, directory], { as: account })
  if (creator === 'root')
    await must(host, ['install', '-d', '-m', mode, '-o', uid, '-g', gid, directory])
}

/**
 * Any account can start a process with a daemon's class name, and name any directory in it. So root
 * adds files only to a directory with site files that this account can read.
 */
export async function confProblem(
  host: Host,
  { kind, conf, user, process }: Daemon,
): Promise<Obstacle | undefined> {
  const files = kind === 'server' ? [conf] : [`${conf}/hdfs-site.xml`, `${conf}/core-site.xml`]
  for (const file of files) {
    if ((await host.read(file, process)) === undefined) continue
    return kind === 'server' ? undefined : (await followLinks(host, conf)).problem
  }
  return {
    text: `Process ${process.pid} of ${user} looks like a ${kind}, but ${user} cannot read ${files[0]}.`,
    remedy: 'If that is no daemon of this cluster, stop it. Otherwise make the file readable.',
  }
}
