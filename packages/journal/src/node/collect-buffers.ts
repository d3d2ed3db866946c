import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 free short-lived buffers with a cheap minor collection after every 8 MB.
 *
 * The V8 of Node 24 waits for twice this flag's default of 32 MB. With a small heap, the buffers
 * cause a full collection long before that, which can cost more than the work with the edits.
 * Node 20 collects them soon enough, and does not know the flag.
 */
export function collectBuffersEarly(): void {
  if (Number.parseInt(process.versions.node, 10) < 24) return
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4')
}
