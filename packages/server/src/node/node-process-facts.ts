import { readdirSync, readFileSync, statSync, type Dirent } from 'node:fs'
import { arch, hostname, release, tmpdir, type, userInfo } from 'node:os'
import { join, resolve } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { softLimit } from '@baton/runtime/proc/process-files'
import type { ProcessFacts, Rows } from '../metrics/process-facts.ts'
import { makeProcessMetrics } from './process-metrics.ts'

/** Reads process information synchronously. That is fast, because the kernel has it in memory. */
export const nodeProcessFacts: ProcessFacts = {
  environment,
  openFiles() {
    try {
      const maxCount = softLimit('nofile', readFileSync('/proc/self/limits', 'utf8'))
      return maxCount === Infinity ? undefined : { openCount: openCount(), maxCount }
    } catch {
      // Report no counts of open files if /proc cannot be read, as on systems other than Linux.
      return undefined
    }
  },
  metrics: makeProcessMetrics(),
  modifiedMs: path => statSync(path, { throwIfNoEntry: false })?.mtimeMs,
  directory: path => ({ path: resolve(path), bytes: bytesIn(path) }),
}

const DESCRIPTORS = '/proc/self/fd'

/** Counts the open files. Since Linux 6.2, the size of /proc/self/fd is that count. */
function openCount(): number {
  return statSync(DESCRIPTORS).size || readdirSync(DESCRIPTORS).length
}

function bytesIn(directory: string): number {
  let bytes = 0
  for (const entry of listDirectory(directory)) {
    const path = join(directory, entry.name)
    // Count a missing file as 0 bytes, because a purge may delete a file after it was listed.
    bytes += entry.isDirectory()
      ? bytesIn(path)
      : (statSync(path, { throwIfNoEntry: false })?.size ?? 0)
  }
  return bytes
}

function listDirectory(directory: string): Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
  } catch {
    // As in ZooKeeper, a missing or unreadable directory counts as empty.
    return []
  }
}

const JAVA_ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'aarch64' }
/** The text that ZooKeeper prints for a system property that is not set. */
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

/** Returns the user's name and home directory. In a container, the user may have no name. */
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
