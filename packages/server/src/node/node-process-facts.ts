import { readdirSync, readFileSync, statSync, type Dirent } from 'node:fs'
import { arch, hostname, release, tmpdir, type, userInfo } from 'node:os'
import { join, resolve } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import type { ProcessFacts, Rows } from '../clients/process-facts.ts'
import { makeProcessMetrics } from './process-metrics.ts'

/** Asked while a monitor waits, so at once: what is read is in the system's memory. */
export const nodeProcessFacts: ProcessFacts = {
  environment,
  openFiles() {
    try {
      const max = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
      if (max === undefined) return undefined
      return { openCount: openCount(), maxCount: Number(max) }
    } catch {
      // No such files outside of Linux.
      return undefined
    }
  },
  metrics: makeProcessMetrics(),
  modifiedMs: path => statSync(path, { throwIfNoEntry: false })?.mtimeMs,
  directory: path => ({ path: resolve(path), bytes: bytesIn(path) }),
}

const DESCRIPTORS = '/proc/self/fd'

/** A kernel since 6.2 has their number as the size; where there are thousands, a list takes long. */
function openCount(): number {
  return statSync(DESCRIPTORS).size || readdirSync(DESCRIPTORS).length
}

function bytesIn(directory: string): number {
  let bytes = 0
  for (const entry of entriesOf(directory)) {
    const path = join(directory, entry.name)
    // A file may be purged meanwhile.
    bytes += entry.isDirectory()
      ? bytesIn(path)
      : (statSync(path, { throwIfNoEntry: false })?.size ?? 0)
  }
  return bytes
}

function entriesOf(directory: string): Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
  } catch {
    // As Java: what is not there, or may not be read, takes nothing.
    return []
  }
}

const JAVA_ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'aarch64' }
/** What Java says of a property that it does not have. */
const ABSENT = '<NA>'

function environment(): Rows {
  const { heap_size_limit: max, total_heap_size: total, used_heap_size: used } = getHeapStatistics()
  const ofJava = ['version', 'vendor', 'home', 'class.path', 'library.path']
  return [
    ['host.name', hostname()],
    ...ofJava.map(name => [`java.${name}`, ABSENT] as const),
    ['java.io.tmpdir', tmpdir()],
    ['java.compiler', ABSENT],
    ['os.name', type()],
    ['os.arch', JAVA_ARCHITECTURES[arch()] ?? arch()],
    ['os.version', release()],
    ...user(),
    ['user.dir', process.cwd()],
    ['os.memory.free', mebibytes(total - used)],
    ['os.memory.max', mebibytes(max)],
    ['os.memory.total', mebibytes(total)],
    ['node.version', process.version],
  ]
}

/** In a container the user may have a number alone. */
function user(): Rows {
  try {
    const { username, homedir } = userInfo()
    return [
      ['user.name', username],
      ['user.home', homedir],
    ]
  } catch {
    return [
      ['user.name', ABSENT],
      ['user.home', process.env['HOME'] ?? ABSENT],
    ]
  }
}

function mebibytes(bytes: number): string {
  return `${Math.floor(bytes / 1024 / 1024)}MB`
}
