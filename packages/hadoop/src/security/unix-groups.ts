import type { Exec } from '@baton/runtime'

/**
 * The result of one lookup. `none` means that the user is unknown, or that none of the user's groups
 * has a name. A user directory that is down gives the same result. `failed` means that `id` gave no
 * answer at all.
 */
export type UnixGroups =
  | { readonly kind: 'found'; readonly groups: ReadonlySet<string> }
  | { readonly kind: 'none' }
  | { readonly kind: 'failed'; readonly why: string }

/** Linux allows 65,536 groups for a user, and a name may have 256 bytes. */
const STDOUT_BYTES_MAX = 32 * 1024 * 1024

interface Options {
  readonly exec: Pick<Exec, 'run'>
  /** The value of `PATH`, in which `id` is searched. */
  readonly path: string | undefined
  readonly timeoutMs: number
}

/**
 * Asks the operating system for the groups of a user. The function reads the default output of `id`,
 * such as `uid=7(ann) gid=8 groups=8,9(domain users)`. Unlike the output of `id -Gn`, it shows where
 * a name with spaces ends, and which group ids have no name.
 */
export async function lookUpUnixGroups(user: string, options: Options): Promise<UnixGroups> {
  const { exec, path, timeoutMs } = options
  if (user.includes('\0')) return { kind: 'none' }
  const env = { PATH: path || '/usr/bin:/bin', LC_ALL: 'C' }
  const { exitCode, stdout, stderr, timedOut } = await exec.run(['id', '--', user], {
    timeoutMs,
    env,
    stdoutBytesMax: STDOUT_BYTES_MAX,
  })
  if (timedOut) return { kind: 'failed', why: `id gave no answer within ${timeoutMs} ms` }
  // The exit code is 1 for an unknown user, and on some systems also for a group id without a name.
  if (exitCode > 1) return { kind: 'failed', why: `id exited with ${exitCode}: ${stderr.trim()}` }
  if (stdout === '') return { kind: 'none' }
  const [, primary, others = ''] = /^uid=.*? gid=(.*?)(?: groups=(.*))?\n$/.exec(stdout) ?? []
  if (primary === undefined) return { kind: 'failed', why: 'the output of id cannot be read' }
  const named = `${primary},${others},`.matchAll(/\d+\((.*?)\),/g)
  const groups = new Set([...named].flatMap(([, name]) => name ?? []))
  return groups.size === 0 ? { kind: 'none' } : { kind: 'found', groups }
}
