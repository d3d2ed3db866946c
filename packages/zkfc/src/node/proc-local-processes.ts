import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { readdir, readFile, readlink } from 'node:fs/promises'
import type { ProcessSignal, ProcReader } from '../process/proc-files.ts'
import { ProcessScan } from '../process/local-processes.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import { JavaAttach } from './java-attach.ts'

/**
 * Reads /proc directly with `node:fs`. `Disk` is unsuitable, because these files report a size of 0
 * and the descriptors are symbolic links.
 */
const procReader: ProcReader = {
  read: path => readFile(path, 'latin1'),
  list: path => readdir(path),
  link: path => readlink(path),
  readNow: path => readFileSync(path, 'latin1'),
  listNow: path => readdirSync(path),
  linkNow: path => readlinkSync(path),
  signal: (pid, signal) => void process.kill(pid, SIGNALS[signal]),
}

const SIGNALS: Readonly<Record<ProcessSignal, NodeJS.Signals | 0>> = {
  probe: 0,
  stop: 'SIGSTOP',
  continue: 'SIGCONT',
  kill: 'SIGKILL',
}

const DUMP_WITHIN_MS = 1000

/** Creates the `LocalProcesses` for this host. Without /proc it finds no process. */
export function createProcLocalProcesses(): LocalProcesses {
  const java = new JavaAttach()
  return new ProcessScan(procReader, pid => java.dumpThreads(pid, DUMP_WITHIN_MS))
}
