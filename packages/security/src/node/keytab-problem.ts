import { readFile } from 'node:fs/promises'

const VERSION = 0x0502

/**
 * Explains why a keytab cannot be used for a principal. Returns undefined if no problem is found.
 */
export async function keytabProblem(name: string, principal: string): Promise<string | undefined> {
  const file = name.replace(/^(?:WR)?FILE:/, '')
  if (/^[A-Z]+:/.test(file)) return undefined
  let bytes: Buffer
  try {
    bytes = await readFile(file)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return 'there is no such file'
    if (code === 'EACCES') return 'this user has no permission to read the file'
    return (error as Error).message
  }
  const owners = listPrincipals(bytes)
  if (owners === undefined) return 'the file is not a keytab'
  if (owners.has(principal)) return undefined
  return owners.size === 0
    ? 'the keytab is empty'
    : `the keytab has keys only for ${[...owners].join(', ')}`
}

/** Returns the keytab with whose first principal the library fills the user's ticket cache, if any. */
export function clientKeytab(): string | undefined {
  return process.env['KRB5_CLIENT_KTNAME']
}

/** Returns the principals in a keytab, or none if it cannot be read. A login explains why. */
export async function keytabPrincipals(name: string): Promise<readonly string[]> {
  const bytes = await readFile(name.replace(/^(?:WR)?FILE:/, '')).catch(() => undefined)
  return [...((bytes && listPrincipals(bytes)) ?? [])]
}

/** Lists the principals in a keytab. Returns undefined if the file is not in keytab format. */
function listPrincipals(bytes: Buffer): ReadonlySet<string> | undefined {
  if (bytes.length < 2 || bytes.readUInt16BE(0) !== VERSION) return undefined
  const found = new Set<string>()
  try {
    for (let at = 2; at + 4 <= bytes.length;) {
      const size = bytes.readInt32BE(at)
      at += 4
      // A negative size marks the unused space of a deleted keytab entry, which is skipped.
      if (size > 0) found.add(principalAt(bytes, at))
      if (size === 0) break
      at += Math.abs(size)
    }
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
  return found
}

/**
 * Reads the principal of a keytab entry. It is stored as the number of components, followed by the
 * realm and the components, each as a string with a length prefix.
 */
function principalAt(bytes: Buffer, start: number): string {
  let at = start + 2
  const text = (): string => {
    const length = bytes.readUInt16BE(at)
    at += 2 + length
    return bytes.toString('utf8', at - length, at)
  }
  const realm = text()
  const parts = Array.from({ length: bytes.readUInt16BE(start) }, text)
  return `${parts.join('/')}@${realm}`
}
