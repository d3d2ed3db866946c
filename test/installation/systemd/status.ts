import type { StatusJson } from '@baton/diagnosis/status'
import { until } from '../../support/child.ts'
import type { SystemdHost } from './host.ts'

/**
 * Waits until `baton status` on the host reports an active NameNode whose controller holds the
 * lease, and `standbyCount` standby NameNodes with a controller. Returns the active NameNode's id.
 */
export async function untilLease(host: SystemdHost, standbyCount = 1): Promise<string> {
  let printed = ''
  const findActive = async (): Promise<string | undefined> => {
    const { stdout, text } = await host.run('runuser -u hdfs -- baton status --json')
    printed = text
    const { nameservices } = JSON.parse(stdout) as { nameservices: StatusJson[] }
    const nameNodes = nameservices[0]?.nameNodes ?? []
    const inState = (wanted: string) =>
      nameNodes.filter(({ state, controller }) => state === wanted && controller.isAlive)
    if (inState('standby').length !== standbyCount) return undefined
    return inState('active').find(({ controller }) => controller.report?.lease?.problem === '')?.id
  }
  return until('the lease works', findActive, { everyMs: 500 }).catch((cause: unknown) => {
    throw new Error(`${host.name} reports no lease: ${printed}`, { cause })
  })
}
