/** Finds the NameNodes that Hadoop's scripts have started on this host. */
import type { DetachedNameNode } from '@baton/diagnosis/check'
import type { HostIo } from '../access/host-io.ts'
import { showUnit } from '../units/show-unit.ts'
import { hadoopProcessesOf } from './daemons.ts'

/**
 * Finds the NameNodes whose parent is systemd, so that only systemd could restart them. Any other
 * parent may be a supervisor.
 */
export async function findDetachedNameNodes(io: HostIo): Promise<readonly DetachedNameNode[]> {
  const host = await io.host()
  if ((await host.read('/proc/1/comm')) !== 'systemd\n') return []
  const all = await hadoopProcessesOf(host, ['namenode'])
  const found = all.map(async ({ pid: id, parentPid, cgroup }) => {
    if (parentPid !== 1) return []
    const pid = String(id)
    const [, unit] = /\/([^/]+\.service)$/.exec(cgroup) ?? []
    if (unit === undefined) return [{ pid, unit, restart: 'no' }]
    // A process that was started over ssh or by cron is in their unit, which does not restart it.
    const { MainPID, Restart } = await showUnit(io, unit, ['MainPID', 'Restart'])
    return Restart === undefined
      ? []
      : [{ pid, unit, restart: MainPID === Number(pid) ? Restart : 'no' }]
  })
  return (await Promise.all(found)).flat()
}
