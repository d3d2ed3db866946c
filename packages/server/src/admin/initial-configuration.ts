/**
 * Returns the text of zoo.cfg for the AdminServer's command `initial_configuration`. ZooKeeper
 * shows the whole file, but Baton masks passwords and password hashes.
 */
import { readFile, type Disk } from '@baton/runtime'
import { decodeText, utf8OrLatin1 } from '@baton/security'

const BYTES_MAX = 1024 * 1024
/**
 * Matches a line of zoo.cfg that sets a password or another secret. As in any Java properties file,
 * a space may replace the `=`, and a backslash continues the value on the next line.
 */
const SECRET =
  /^([^=:\n]*?(?:password|passwd|secret|superDigest)[^=:\s]*[ \t]*[=: \t][ \t]*)(?:\\\r?\n|.)*/gim

export async function initialConfiguration(disk: Disk, file: string): Promise<string> {
  const bytes = (await readFile(disk, file, BYTES_MAX)) ?? new Uint8Array()
  return decodeText(bytes, utf8OrLatin1(bytes), { isLossy: true }).replace(SECRET, '$1***')
}
