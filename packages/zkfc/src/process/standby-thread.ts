import { ifReadableNow, type ProcReader } from './proc-files.ts'

/** Hadoop's `FSNamesystem.stopStandbyServices` joins this thread before the NameNode becomes active. */
const STANDBY_THREAD = 'Edit log tailer\n'

/** True if the process has the thread that only a standby or an Observer runs. */
export function hasStandbyThread(proc: ProcReader, pid: number): boolean {
  const folder = `/proc/${pid}/task`
  const threads = ifReadableNow(() => proc.listNow(folder)) ?? []
  const nameOf = (thread: string) => ifReadableNow(() => proc.readNow(`${folder}/${thread}/comm`))
  return threads.some(thread => nameOf(thread) === STANDBY_THREAD)
}
