/**
 * Validates and takes apart znode paths (ZooKeeper 3.9 `PathUtils.validatePath`).
 *
 * Only the paths of writes are validated. A read of a malformed path just finds nothing. The tree
 * accepts both '' and '/' for the root, but `parentPath` always returns '/'.
 */
import { assert } from '@baton/runtime'

const SYSTEM_PATHS: ReadonlySet<string> = new Set([
  '',
  '/',
  '/zookeeper',
  '/zookeeper/quota',
  '/zookeeper/config',
])

/** The ranges of UTF-16 code units that a path must not contain. They include all surrogates. */
const REFUSED_UNITS: readonly (readonly [first: number, last: number])[] = [
  [0x0000, 0x001f],
  [0x007f, 0x009f],
  [0xd800, 0xf8ff],
  [0xfff0, 0xffff],
]

const REFUSED_SEGMENTS: Readonly<Record<string, string>> = {
  '': 'has an empty segment',
  '.': 'has a relative segment "."',
  '..': 'has a relative segment ".."',
}

/** Returns the reason why `path` is not a valid znode path, or undefined if it is valid. */
export function pathProblem(path: string): string | undefined {
  if (path.length === 0) return 'is empty'
  if (path[0] !== '/') return 'does not start with "/"'
  if (path.length === 1) return undefined
  if (path.endsWith('/')) return 'ends with "/"'
  for (let i = 1; i < path.length; i++) {
    const unit = path.charCodeAt(i)
    // Printable ASCII characters are always allowed, so there is no need to search `REFUSED_UNITS`.
    if (unit >= 0x20 && unit < 0x7f) continue
    if (REFUSED_UNITS.some(([first, last]) => unit >= first && unit <= last)) {
      return `contains the invalid character U+${unit.toString(16).padStart(4, '0')} at ${i}`
    }
  }
  if (!path.includes('//') && !path.includes('/.')) return undefined
  for (const segment of path.slice(1).split('/')) {
    const problem = REFUSED_SEGMENTS[segment]
    if (problem !== undefined) return problem
  }
  return undefined
}

/** Returns '/a' for '/a/b', and '/' for '/a'. The path must not be the root. */
export function parentPath(path: string): string {
  const at = path.lastIndexOf('/')
  assert(at >= 0 && path.length > 1, 'the path must have a parent')
  return at === 0 ? '/' : path.slice(0, at)
}

/** Returns the last component of a path: 'b' for '/a/b'. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/**
 * Appends the sequence number to `prefix`, formatted like Java's `%010d` (ZooKeeper 3.9
 * `PrepRequestProcessor`). After the counter overflows, the number has a minus sign and up to
 * eleven characters.
 */
export function sequentialPath(prefix: string, counter: number): string {
  const digits = String(Math.abs(counter))
  return counter < 0 ? `${prefix}-${digits.padStart(9, '0')}` : prefix + digits.padStart(10, '0')
}

/** Whether the path is one of the built-in znodes, which cannot be deleted. */
export function isSystemPath(path: string): boolean {
  return SYSTEM_PATHS.has(path)
}
