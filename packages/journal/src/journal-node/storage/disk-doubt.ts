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

/** Wraps a sync: every disk error becomes a `DiskDoubt`. */
export async function orDoubt<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    throw new DiskDoubt(error)
  }
}

/** Wraps a rename or removal. Only EIO leaves the result unknown and becomes a `DiskDoubt`. */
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
