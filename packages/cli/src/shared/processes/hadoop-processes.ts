/** Finds the daemons that Hadoop's scripts have started on this host. */
import { readFileSync } from 'node:fs'
import { list, notReadable } from '../io/readable-files.ts'

export interface HadoopProcess {
  readonly pid: string
  readonly words: readonly string[]
}

/** `daemons` has the names by which `hdfs` starts them, such as `namenode`. */
export async function listHadoopProcesses(
  daemons: readonly string[],
  proc = '/proc',
): Promise<readonly HadoopProcess[]> {
  const pids = (await list(proc)).filter(name => /^\d+$/.test(name))
  return pids
    .map(pid => ({ pid, words: readWords(`${proc}/${pid}/cmdline`) }))
    .filter(({ words }) => daemons.some(name => words.includes(`-Dproc_${name}`)))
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
