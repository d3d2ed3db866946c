import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 free short-lived buffers with cheap minor collections. By default, a small heap gets a
 * full collection after every 10 MB of buffers, which costs as much as the work with the edits.
 */
export function collectBuffersEarly(): void {
  for (const flag of bufferFlags(process.versions.node)) setFlagsFromString(flag)
}

/** Returns the flags for a release of Node. V8 prints an error for a flag that it does not know. */
export function bufferFlags(nodeVersion: string): readonly string[] {
  // The buffers count toward the limit at which a full collection begins. V8 itself chooses up to 300.
  const growth = '--heap-growing-percent=200'
  // Buffers cause a minor collection at twice this size. Node 20 and Node 26 have no such flag.
  const capacity = '--scavenger-max-new-space-capacity-mb=4'
  return nodeVersion.startsWith('24.') ? [growth, capacity] : [growth]
}
