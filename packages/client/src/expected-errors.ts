import { isCode } from './core/zookeeper-error.ts'

/** Awaits a request and returns undefined if it fails with `noNode`. */
export async function orAbsent<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked
  } catch (error) {
    if (isCode(error, 'noNode')) return undefined
    throw error
  }
}

/** Awaits a create request and returns false if the znode already existed. */
export async function wasCreated(asked: Promise<unknown>): Promise<boolean> {
  try {
    await asked
    return true
  } catch (error) {
    if (isCode(error, 'nodeExists')) return false
    throw error
  }
}
