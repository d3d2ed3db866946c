import type { Clock } from '@baton/runtime'
import type { CallOptions, Data } from './core/operation.ts'
import { isCode } from './core/zookeeper-error.ts'
import { wasCreated } from './expected-errors.ts'
import { sharedDeadline } from './shared-deadline.ts'

interface Znodes {
  readonly runtime: { readonly clock: Clock }
  create(path: string, data: Data, options: CallOptions & { parents: true }): Promise<string>
}

/**
 * Calls `create`, and creates the parents of `path` if they turn out to be missing. No request is
 * sent for an ancestor that exists, because the program might lack the permission for it.
 */
export async function withParents<T>(
  zk: Znodes,
  path: string,
  options: CallOptions,
  create: (options: CallOptions) => Promise<T>,
): Promise<T> {
  const remaining = sharedDeadline(zk.runtime.clock, options)
  const parent = path.slice(0, path.lastIndexOf('/'))
  for (;;) {
    try {
      return await create(remaining())
    } catch (error) {
      // If `/` is missing, it is a chroot, which this client cannot create.
      if (!isCode(error, 'noNode') || parent === '') throw error
    }
    await wasCreated(zk.create(parent, new Uint8Array(), { ...remaining(), parents: true }))
  }
}
