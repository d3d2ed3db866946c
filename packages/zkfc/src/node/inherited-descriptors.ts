import { closeSync, readdirSync, readFileSync } from 'node:fs'
import { ifReadableNow } from '../process/proc-files.ts'

/** Node opens all its own descriptors with this flag. */
const O_CLOEXEC = 0o2000000

/**
 * Closes the inherited descriptors, except the three standard ones. Node passes those above 15 on to
 * its children, such as the lock of a start script that runs `flock 200`.
 */
export function closeInheritedDescriptors(): void {
  const descriptors = ifReadableNow(() => readdirSync('/proc/self/fd').map(Number)) ?? []
  for (const descriptor of descriptors.filter(one => one > 2)) {
    const info = ifReadableNow(() => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? ''
    const [, flags] = /^flags:\t(\d+)$/m.exec(info) ?? []
    if (flags !== undefined && (Number.parseInt(flags, 8) & O_CLOEXEC) === 0) closeSync(descriptor)
  }
}
