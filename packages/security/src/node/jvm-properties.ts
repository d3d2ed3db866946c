import { tmpdir, userInfo } from 'node:os'

const PROPERTIES: ReadonlyMap<string, () => string> = new Map([
  ['file.separator', () => '/'],
  ['path.separator', () => ':'],
  ['line.separator', () => '\n'],
  ['java.io.tmpdir', tmpdir],
  ['user.dir', () => process.cwd()],
  ['user.home', () => userInfo().homedir],
  ['user.name', () => userInfo().username],
])

/** Returns a system property that a JVM sets by itself, if it has a meaning without Java. */
export function jvmProperty(name: string): string | undefined {
  try {
    return PROPERTIES.get(name)?.()
  } catch (error) {
    // The user of a container often has no entry in /etc/passwd.
    if ((error as NodeJS.ErrnoException).code === 'ERR_SYSTEM_ERROR') return undefined
    throw error
  }
}
