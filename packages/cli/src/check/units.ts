/**
 * Checks that systemd would restart the NameNode on this host. After a failover, the old active
 * NameNode may exit or be killed by its failover controller. It must then be restarted, so that the
 * cluster has a standby again.
 */
import { join } from 'node:path'
import type { Rule } from '@baton/diagnosis/check'
import { list, read } from './readable-files.ts'

/** The unit directories in systemd's order of precedence. */
const DIRECTORIES = ['/etc/systemd/system', '/usr/lib/systemd/system', '/lib/systemd/system']
const NAMENODE = /(^|[^a-z])namenode[^/]*\.service$/i
/**
 * The values of systemd's `Restart=` option with which a service is restarted both after it was
 * killed and after it exited with an error.
 */
const RESTARTING: ReadonlySet<string> = new Set(['always', 'on-failure'])

export interface Unit {
  readonly name: string
  /** The unit file, followed by its drop-in files. */
  readonly files: readonly string[]
  /**
   * The effective value of `Restart=`. As in systemd, the last line wins and the default is `no`.
   */
  readonly restart: string
}

/** Finds the systemd units of NameNodes. Files that this user cannot read are skipped. */
export async function nameNodeUnits(
  directories: readonly string[] = DIRECTORIES,
): Promise<readonly Unit[]> {
  const listed = await Promise.all(directories.map(async path => [path, await list(path)] as const))
  const found = listed.flatMap(([path, names]) =>
    names.filter(name => NAMENODE.test(name)).map(name => [name, join(path, name)] as const),
  )
  const first = new Map(found.toReversed())
  return Promise.all(
    [...first].map(async ([name, file]) => {
      const dropIns = directories.toReversed().map(async path => {
        const added = join(path, `${name}.d`)
        return (await list(added)).filter(one => one.endsWith('.conf')).map(one => join(added, one))
      })
      const files = [file, ...(await Promise.all(dropIns)).flat()]
      const texts = await Promise.all(files.map(read))
      const lines = texts.join('\n').matchAll(/^\s*Restart\s*=\s*(\S*)/gm)
      return { name, files, restart: [...lines].at(-1)?.[1] || 'no' }
    }),
  )
}

export const UNIT_RULES: readonly Rule<readonly Unit[]>[] = [
  {
    name: 'namenode-not-restarted',
    severity: 'warning',
    find: units =>
      units
        .filter(({ restart }) => !RESTARTING.has(restart))
        .map(({ name, files, restart }) => ({
          key: 'Restart',
          files,
          why: `"${restart}" in ${name}: a NameNode exits when it is replaced, and there is no standby until somebody starts it again`,
          remedy: `systemctl edit ${name}, and add the lines [Service] and Restart=on-failure`,
        })),
  },
]
