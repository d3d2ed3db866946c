/**
 * A disk error that leaves the stored state unknown, such as a failed sync or rename. The journal
 * must reload its directory before it answers any further call.
 */
import { DiskError } from '@baton/runtime'

export class DiskDoubt extends DiskError {
  constructor(cause: DiskError, message = describeDiskError(cause)) {
    super(cause.code, cause.path, message)
    this.cause = cause
  }
}

/**
 * Awaits a sync. Any disk error is rethrown as a `DiskDoubt`, because it is then unknown what
 * reached the disk.
 */
export async function orDoubt<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    throw new DiskDoubt(error)
  }
}

/**
 * Awaits a rename or removal. EIO is rethrown as a `DiskDoubt`, because the operation may or may
 * not have happened. Other errors mean that nothing changed, and are rethrown as they are.
 */
export async function orDoubtIo<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EIO') throw error
    throw new DiskDoubt(error)
  }
}

/** Formats a disk error, adding the path and the error code if its message lacks them. */
export function describeDiskError({ code, path, message }: DiskError): string {
  const where = message.includes(path) ? '' : `${path}: `
  return `${where}${message.includes(code) ? '' : `${code}: `}${message}`
}
