/** What all questions of one survey share. */
import type { Configuration, WebAccess } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { Places } from '../core/spare/server-members.ts'
import { hostOf } from '../core/status/answers.ts'
import { groupByHost } from '../status/shared-hosts.ts'

export interface Survey {
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly web: WebAccess
  readonly localAddresses: readonly string[]
  /** The address of a daemon on the host that is to be lost. The default is this host. */
  readonly beside?: string | undefined
}

/** Resolves the hosts of addresses. The result can compare only these addresses. */
export async function locate(survey: Survey, addresses: readonly string[]): Promise<Places> {
  const { runtime, localAddresses, beside } = survey
  const hosts = await groupByHost(
    runtime,
    localAddresses,
    addresses.concat(beside ?? []).map(hostOf),
  )
  const find = (address: string) => hosts.find(({ names }) => names.includes(hostOf(address)))
  const isSameHost = (address: string, other: string): boolean => find(address) === find(other)
  const isHere = (address: string): boolean =>
    beside === undefined ? find(address)?.isLocal === true : isSameHost(address, beside)
  return { isSameHost, isHere }
}
