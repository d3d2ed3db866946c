import { ZooKeeperError } from '@baton/client'

/** Resolves to the result of a request, or to the error with which ZooKeeper's client rejects it. */
export async function orError<T>(request: Promise<T>): Promise<T | ZooKeeperError> {
  try {
    return await request
  } catch (error) {
    if (error instanceof ZooKeeperError) return error
    throw error
  }
}
