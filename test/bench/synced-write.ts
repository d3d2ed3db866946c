import { closeSync, fdatasyncSync, openSync, unlinkSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { median } from './statistics.ts'

const FILE_BYTES = 1024 * 1024

/**
 * Returns the median time to write 200 bytes and sync them to disk. This shows how fast the disk is
 * at the moment, for comparison with the benchmark results. The file is preallocated, like a txn
 * log or an edit log.
 */
export function syncedWriteMs(directory: string): number {
  const path = join(directory, 'bare-sync')
  const file = openSync(path, 'w')
  writeSync(file, Buffer.alloc(FILE_BYTES))
  fdatasyncSync(file)
  const bytes = Buffer.alloc(200, 1)
  const times = Array.from({ length: 500 }, (_, at) => {
    const begunMs = performance.now()
    writeSync(file, bytes, 0, bytes.length, at * bytes.length)
    fdatasyncSync(file)
    return performance.now() - begunMs
  })
  closeSync(file)
  unlinkSync(path)
  return median(times)
}
