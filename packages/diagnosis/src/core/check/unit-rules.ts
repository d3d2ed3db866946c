/**
 * Checks that systemd would restart the NameNode on this host. After a failover, the old active
 * NameNode may exit or be killed by its failover controller. It must then be restarted, so that the
 * cluster has a standby again.
 */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { restartsAfterFailure } from '@baton/zkfc'
import { MOVE_ONE_OF_SEVERAL } from '../status/advice/commands.ts'
import type { Rule } from './findings.ts'

export interface Unit {
  readonly name: string
  /** The unit file, followed by its drop-in files. */
  readonly files: readonly string[]
  /**
   * The effective value of `Restart=`. As in systemd, the last line wins and the default is `no`.
   */
  readonly restart: string
}

/** A running NameNode that has no supervisor other than systemd. */
export interface DetachedNameNode {
  readonly pid: string
  /** The service that contains the process, if any. */
  readonly unit: string | undefined
  /** The value of `Restart=` that applies to this process. */
  readonly restart: string
}

interface Supervision {
  readonly units: readonly Unit[]
  readonly processes: readonly DetachedNameNode[]
}

export const UNIT_RULES: readonly Rule<Supervision>[] = [
  {
    name: 'namenode-not-restarted',
    severity: 'warning',
    find: ({ units }) =>
      units
        .filter(({ restart }) => !restartsAfterFailure(restart))
        .map(({ name, files, restart }) => ({
          key: 'Restart',
          files,
          why: `"${restart}" in ${name}: a NameNode exits when it is replaced, and there is no standby until somebody starts it again`,
          remedy: `${cmd`systemctl edit ${name}`}, and add the lines [Service] and Restart=on-failure`,
        })),
  },
  {
    name: 'namenode-not-supervised',
    severity: 'warning',
    find: ({ units, processes }) =>
      processes
        .filter(
          ({ unit, restart }) =>
            !restartsAfterFailure(restart) && units.every(({ name }) => name !== unit),
        )
        .map(({ pid }) => {
          const [unit, another] = units
          const move =
            unit === undefined || another !== undefined
              ? `run ${cmd`sudo baton adopt namenode`}, which restarts it in a unit with Restart=on-failure`
              : `stop it in the way in which it was started, and run ${cmd`systemctl start ${unit.name}`}`
          return {
            key: 'Restart',
            files: [],
            why: `systemd would not restart the NameNode of this host (process ${pid}), as after start-dfs.sh or an init script. After it has been fenced, there is no standby until somebody starts it again`,
            remedy:
              processes.length > 1
                ? `unless a cluster manager restarts it: ${MOVE_ONE_OF_SEVERAL}`
                : `unless a cluster manager restarts it: if it is active, ${batonCmdOnOne('switchover')} must succeed first. Then ${move}`,
          }
        }),
  },
]
