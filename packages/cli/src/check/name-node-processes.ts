/** Finds the NameNodes that Hadoop's scripts have started on this host. */
import { readFileSync } from 'node:fs'
import type { DetachedNameNode } from '@baton/diagnosis/check'
import type { CliIo } from '../shared/io/cli-io.ts'
import { list, notReadable, read } from '../shared/io/readable-files.ts'
import { showUnit } from '../shared/processes/show-unit.ts'

interface NameNodeProcess {
  readonly pid: string
  readonly words: readonly string[]
}

export async function listNameNodeProcesses(proc = '/proc'): Promise<readonly NameNodeProcess[]> {
  const pids = (await list(proc)).filter(name => /^\d+$/.test(name))
  return pids
    .map(pid => ({ pid, words: readWords(`${proc}/${pid}/cmdline`) }))
    .filter(({ words }) => words.includes('-Dproc_namenode'))
}

/** Reads synchronously, because the thread pool takes much longer for a host's many processes. */
function readWords(file: string): readonly string[] {
  try {
    return readFileSync(file, 'utf8').split('\0')
  } catch (error) {
    notReadable(error)
    return []
  }
}

/**
 * Finds the NameNodes whose parent is systemd, so that only systemd could restart them. Any other
 * parent may be a supervisor. NameNodes in containers are left out.
 */
export async function findDetachedNameNodes(
  io: CliIo,
  proc = '/proc',
): Promise<readonly DetachedNameNode[]> {
  const found = (await listNameNodeProcesses(proc)).map(async ({ pid }) => {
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
