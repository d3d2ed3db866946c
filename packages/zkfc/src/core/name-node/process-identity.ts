/**
 * Identifies the process that owned the NameNode's listening socket. A pid alone is not enough,
 * because pids are reused, so two identities are compared field by field.
 */
export interface ProcessIdentity {
  readonly pid: number
  /** Field 22 of /proc/<pid>/stat: clock ticks from boot to the start of the process. */
  readonly startTicks: string
  readonly bootId: string
  /** The PID namespace of the process as the kernel names it, for example `pid:[4026531836]`. */
  readonly pidNamespace: string
  readonly networkNamespace: string
  /** The ports on which the process was listening when it was recorded. */
  readonly ports: readonly number[]
}

export function isSameProcess(a: ProcessIdentity, b: ProcessIdentity | null): boolean {
  return a.pid === b?.pid && a.startTicks === b.startTicks && a.bootId === b.bootId
}
