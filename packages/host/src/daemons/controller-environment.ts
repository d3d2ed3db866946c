/** Reads the variables with which a running controller would run its fencing methods. */
import { readFile, stat } from 'node:fs/promises'
import { parseEnviron } from '@baton/runtime/proc/process-files'
import { notReadable } from '../access/readable-files.ts'

/**
 * Returns the environment of the controller, if it runs as the same user. That of another
 * user is never taken, because variables like PATH would let that user run programs as root.
 */
export async function readControllerEnvironment(
  pid: number,
): Promise<Record<string, string> | undefined> {
  const directory = `/proc/${pid}`
  if ((await stat(directory).catch(notReadable))?.uid !== process.getuid?.()) return undefined
  return readFile(`${directory}/environ`, 'utf8').then(parseEnviron, notReadable)
}
