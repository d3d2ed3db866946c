/**
 * Checks that systemd would restart the NameNode on this host. After a failover, the old active
 * NameNode may exit or be killed by its failover controller. It must then be restarted, so that the
 * cluster has a standby again.
 */
import type { Rule } from './findings.ts'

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
