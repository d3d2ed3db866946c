import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 free short-lived buffers with cheap minor collections. By default, a small heap gets a
 * full collection after every 10 MB of buffers, which costs as much as the work with the edits.
 */
export function collectBuffersEarly(): void {
  // The buffers count toward the limit at which a full collection begins. V8 itself chooses up to 300.
  setFlagsFromString('--heap-growing-percent=200')
  // Buffers cause a minor collection at twice this size. Node 20 has a fixed size, and no such flag.
  if (Number.parseInt(process.versions.node, 10) < 24) return
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4')
}
