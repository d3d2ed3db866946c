import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Returns a thread dump, beans or an `hsperfdata` file of Hadoop 3.4.3, with the client port 8020. */
export function captured(name: string): Buffer {
  return gunzipSync(readFileSync(new URL(`${name}.gz`, import.meta.url)))
}
