/** Reads the variables with which a running controller would run its fencing methods. */
import { readFile, stat } from 'node:fs/promises'
import { parseEnviron } from '@baton/runtime/proc/process-files'

/** The errors for a process that has exited, or that the kernel does not let this user examine. */
const UNREADABLE: ReadonlySet<unknown> = new Set(['ENOENT', 'ESRCH', 'EACCES', 'EPERM'])

/**
 * Returns the environment of the controller, if it runs as the same user. That of another
 * user is never taken, because variables like PATH would let that user run programs as root.
 */
export async function readControllerEnvironment(
  pid: number,
): Promise<Record<string, string> | undefined> {
  const directory = `/proc/${pid}`
  try {
    if ((await stat(directory)).uid !== process.getuid?.()) return undefined
    return parseEnviron(await readFile(`${directory}/environ`, 'utf8'))
  } catch (error) {
    if (error instanceof Error && 'code' in error && UNREADABLE.has(error.code)) return undefined
    throw error
  }
}
