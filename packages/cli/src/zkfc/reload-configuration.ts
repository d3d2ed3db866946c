import type { Configuration } from '@baton/hadoop'
import { DiskError } from '@baton/runtime'
import type { Disk } from '@baton/runtime'

/** Loads the configuration, and names each file that it looks for, even a missing one. */
type Load = (onFile: (path: string) => void) => Promise<Configuration>

/** Returns a function that loads the configuration again if it is forced to, or a file has changed. */
export function reloadIfChanged(
  disk: Pick<Disk, 'stat'>,
  load: Load,
): (isForced?: boolean) => Promise<Configuration> {
  const paths = new Set<string>()
  let last: { readonly stamp: string; readonly conf: Configuration } | undefined
  return async isForced => {
    // The stamp is older than the content, so the next call sees a change during the load.
    const found = await Promise.all([...paths].map(path => disk.stat(path).catch(codeOf)))
    const stamp = JSON.stringify(found)
    if (isForced || stamp !== last?.stamp) {
      last = { stamp, conf: await load(path => paths.add(path)) }
    }
    return last.conf
  }
}

function codeOf(error: unknown): string {
  if (error instanceof DiskError) return error.code
  throw error
}
