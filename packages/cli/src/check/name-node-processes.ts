/** Finds the NameNodes that Hadoop's scripts have started on this host. */
import type { DetachedNameNode } from '@baton/diagnosis/check'
import type { CliIo } from '../shared/io/cli-io.ts'
import { read } from '../shared/io/readable-files.ts'
import { listHadoopProcesses } from '../shared/processes/hadoop-processes.ts'
import { showUnit } from '../shared/processes/show-unit.ts'

/**
 * Finds the NameNodes whose parent is systemd, so that only systemd could restart them. Any other
 * parent may be a supervisor. NameNodes in containers are left out.
 */
export async function findDetachedNameNodes(
  io: CliIo,
  proc = '/proc',
): Promise<readonly DetachedNameNode[]> {
  const found = (await listHadoopProcesses(['namenode'], proc)).map(async ({ pid }) => {
    const status = await read(`${proc}/${pid}/status`)
    const isDetached = /^PPid:\t1$/m.test(status) && (await read(`${proc}/1/comm`)) === 'systemd\n'
    if (!isDetached || /^NSpid:\t\d+\t/m.test(status)) return []
    const groups = await read(`${proc}/${pid}/cgroup`)
    const [, unit] = /^\d+:(?:name=systemd)?:.*\/([^/\n]+\.service)$/m.exec(groups) ?? []
    if (unit === undefined) return [{ pid, unit, restart: 'no' }]
    // A process that was started over ssh or by cron is in their unit, which does not restart it.
    const { MainPID, Restart } = await showUnit(io, unit, ['MainPID', 'Restart'])
    return Restart === undefined ? [] : [{ pid, unit, restart: MainPID === pid ? Restart : 'no' }]
  })
  return (await Promise.all(found)).flat()
}
