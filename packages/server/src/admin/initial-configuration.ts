/**
 * Returns the text of zoo.cfg for the AdminServer's command `initial_configuration`. ZooKeeper
 * shows the whole file, but Baton masks passwords and password hashes.
 */
import { readFile, type Disk } from '@baton/runtime'

const BYTES_MAX = 1024 * 1024
/**
 * Matches a line with a secret. A space may replace the `=`, and a backslash continues the line.
 */
const SECRET =
  /^([^=:\n]*?(?:password|passwd|secret|superDigest)[^=:\s]*[ \t]*[=: \t][ \t]*)(?:\\\r?\n|.)*/gim

export async function initialConfiguration(disk: Disk, file: string): Promise<string> {
  const bytes = await readFile(disk, file, BYTES_MAX)
  return Buffer.from(bytes ?? [])
    .toString()
    .replace(SECRET, '$1***')
}
