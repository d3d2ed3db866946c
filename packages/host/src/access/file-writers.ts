/** Finds out who may change the content of a path, or put another file in its place. */
import { isAbsolute, join } from 'node:path'
import type { FileFacts, HostReader } from './host-reader.ts'

/** Also stands for writers who cannot be listed. */
export const EVERYBODY = Symbol('everybody')
/** The members of a group that a directory service does not list. */
export const UNLISTED = Symbol('unlisted members')
/** A user's name or number. */
export type Writer = string | typeof EVERYBODY | typeof UNLISTED

const WRITABLE_FOR_ALL = 0o002
/** The kernel follows no more links than this. */
const LINKS_MAX = 40

/** Lists the directories and links through which the kernel reaches a file, and the file itself. */
export async function listRoute(host: HostReader, file: string): Promise<readonly string[]> {
  const route: string[] = []
  let names = (isAbsolute(file) ? file : `${process.cwd()}/${file}`).split('/')
  let directory = '/'
  let linkCount = 0
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const path = join(directory, name)
    route.push(directory, path)
    const target = await host.readLink(path)
    if (target === undefined || ++linkCount > LINKS_MAX) directory = path
    else {
      names = [...target.split('/'), ...names]
      if (isAbsolute(target)) directory = '/'
    }
  }
  return route
}

/** Lists who may write a file whose mode permits that to more users than its owner. */
export async function listOtherWriters(
  host: HostReader,
  { path, mode, gid }: FileFacts & { readonly path: string },
): Promise<readonly Writer[]> {
  if (mode & WRITABLE_FOR_ALL) return [EVERYBODY]
  const [listing, group, accounts] = await Promise.all([
    host.run(['ls', '-ldn', '--', path]),
    host.run(['getent', 'group', String(gid)]),
    host.run(['getent', 'passwd']),
  ])
  // With an ACL, the group's bits are only the upper limit for the users and groups that it names.
  const hasAcl = /^\S{10}\+/.test(listing.stdout)
  if (hasAcl || [listing, group, accounts].some(({ code }) => code !== 0)) return [EVERYBODY]
  const listed = group.stdout.trim().split(':')[3]?.match(/[^,]+/g) ?? []
  const byPrimaryGroup = accounts.stdout.split('\n').flatMap(line => {
    const [name = '', , , primaryGid] = line.split(':')
    return primaryGid === String(gid) ? [name] : []
  })
  return [...listed, ...byPrimaryGroup, UNLISTED]
}
