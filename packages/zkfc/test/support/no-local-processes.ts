import { FREEZE_PROBLEMS } from '../../src/drivers/freeze-problems.ts'
import type { LocalProcesses } from '../../src/drivers/local-processes.ts'

/** A host without /proc. No process can be proven gone, so a crash always leaves the breadcrumb. */
export const noLocalProcesses: LocalProcesses = {
  listener: () => Promise.resolve(undefined),
  inspect: () => Promise.resolve({ problem: FREEZE_PROBLEMS.noProc }),
  gone: () => Promise.resolve('unknown'),
  bootId: () => Promise.resolve(undefined),
  signal: () => 'refused',
  isStopped: () => false,
  hasWaitingRequests: () => Promise.resolve(false),
  whyCannotFreeze: () => 'this system has no /proc',
}
