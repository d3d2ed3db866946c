/**
 * Keeps connections from using up the process's limit of open files. Without free descriptors, the
 * process could neither open its next transaction log nor start a fencing command.
 */
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { softLimit } from '../../proc/process-files.ts'

const KEPT_MAX = 256
const KEPT_SHARE = 0.1

let found: number | undefined

/** Returns the limit of open files, or Infinity if there is none or it is unknown. */
export function openFilesMax(): number {
  found ??= readMax()
  return found
}

function readMax(): number {
  try {
    return softLimit('nofile', readFileSync('/proc/self/limits', 'utf8'))
  } catch {
    return Infinity // not Linux
  }
}

/**
 * Returns true if the process has enough free file descriptors to keep this new socket. The kernel
 * always assigns the lowest free descriptor number. So the number of the new socket is used as an
 * estimate of how many descriptors are in use.
 */
export function leavesFiles(socket: Socket, max = openFilesMax()): boolean {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } }
  return (handle?.fd ?? 0) < max - Math.min(KEPT_MAX, max * KEPT_SHARE)
}
