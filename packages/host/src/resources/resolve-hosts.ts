import type { HostAddresses } from '@baton/diagnosis/check'
import { findAddresses, type Runtime } from '@baton/runtime'

const LOOKUP_MS_MAX = 5000

/** Looks up all hosts at once. A host that does not resolve in time gets no address. */
export async function resolveHosts(
  runtime: Runtime,
  hosts: readonly string[],
): Promise<HostAddresses> {
  const names = [...new Set(hosts.map(host => host.toLowerCase()))]
  const found = names.map(
    async name => [name, await findAddresses(runtime, name, LOOKUP_MS_MAX)] as const,
  )
  return new Map(await Promise.all(found))
}
