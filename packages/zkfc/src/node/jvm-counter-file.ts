import { constants } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { parseJvmCounters } from '@baton/hadoop'
import type { Admit } from '@baton/runtime'
import { ifReadable } from '../process/proc-files.ts'
import type { ReadJvmCounters } from '../process/name-node-process.ts'

/** The file has 32 or 64 KiB, most of it unused. */
const BYTES_MAX = 65_536

/** The file is in `/tmp`, whose disk may hang, so a read must not take the threads that a failover needs. */
export function createJvmCounterReader(disk: { readonly inThread: Admit }): ReadJvmCounters {
  const buffer = Buffer.alloc(BYTES_MAX)
  let known: { readonly startTicks: string; readonly path: string | undefined } | undefined
  const read: ReadJvmCounters = ({ pid, startTicks }) =>
    ifReadable(async () => {
      if (known?.startTicks !== startTicks) {
        const maps = await readFile(`/proc/${pid}/maps`, 'utf8')
        known = { startTicks, path: new RegExp(`/hsperfdata_[^/]+/${pid}$`, 'm').exec(maps)?.[0] }
      }
      if (known.path === undefined) return undefined
      const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
      const file = await open(`/proc/${pid}/root/tmp${known.path}`, flags)
      const { bytesRead } = await file.read(buffer, 0, BYTES_MAX, 0).finally(() => file.close())
      return parseJvmCounters(buffer.subarray(0, bytesRead))
    })
  return identity => disk.inThread(() => read(identity))
}
