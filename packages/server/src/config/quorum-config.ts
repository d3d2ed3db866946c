/**
 * The settings of an ensemble in zoo.cfg (ZooKeeper 3.9 `QuorumPeerConfig`). A configuration with a
 * single voter means a standalone server, unless `standaloneEnabled=false`.
 */
import type { Address } from '@baton/runtime'
import { membershipOf, surplusWeights } from '../core/membership/server-lines.ts'
import type { Report, ServerLines } from '../core/membership/server-lines.ts'
import type { QuorumValues } from './server-settings.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import type { PeerAddresses } from '../core/membership/server-line.ts'

/**
 * The configuration of a member of an ensemble. `initLimit` and `syncLimit` are in ticks. To find
 * out whether this server is an observer, read `observer` and not `peerType`: as in ZooKeeper, the
 * server's `server.N` line overrides `peerType`.
 */
export interface QuorumConfig extends Omit<QuorumValues, 'initLimit' | 'syncLimit'> {
  readonly initLimit: number
  readonly syncLimit: number
  /** This server's id; -1 until `withMyId` has set it. */
  readonly myId: number
  /** Whether this server is an observer; false until its id is known. */
  readonly observer: boolean
  readonly verifier: QuorumVerifier
  /** The values of `clientPort` and `clientPortAddress`. */
  readonly clientPort: number | undefined
  readonly clientHost: string | undefined
  /** The client port and the optional client host from each `server.N` line, by server id. */
  readonly clientAddresses: ReadonlyMap<number, ClientPart>
}

interface ClientPart {
  readonly host: string | undefined
  readonly port: number
}

/**
 * Returns the addresses on which this server listens for its peers. `own` selects one of the
 * server's addresses, and defaults to the first one in zoo.cfg.
 */
export function quorumBindAddresses(
  quorum: QuorumConfig,
  own: PeerAddresses | undefined = quorum.verifier.servers.get(quorum.myId),
): {
  readonly quorum: Address
  readonly election: Address
} {
  if (own === undefined)
    throw new RangeError(`server.${quorum.myId} is not a member of the ensemble`)
  const { quorumAddress, electionAddress } = own
  const bind = ({ host, port }: Address): Address => ({ host: bindHost(quorum, host), port })
  return { quorum: bind(quorumAddress), election: bind(electionAddress) }
}

/** Returns the host to bind. `0.0.0.0` means every interface, including IPv6. */
export function bindHost({ quorumListenOnAllIPs }: QuorumValues, host: string): string {
  return quorumListenOnAllIPs ? '0.0.0.0' : host
}

const SEVERAL_ADDRESSES =
  'several addresses need multiAddress.enabled=true on all servers; ZooKeeper before 3.6 supports only one'

interface QuorumDraft {
  readonly lines: ServerLines
  readonly values: QuorumValues
  /** Every key that the configuration sets, with the number of the line that sets it. */
  readonly given: ReadonlyMap<string, { readonly line: number }>
  /** The version of the quorum configuration. It is 0 unless it comes from a dynamic file. */
  readonly version: number
  readonly clientPort: number | undefined
  readonly clientHost: string | undefined
  readonly warnings: string[]
  readonly warn: (key: string, why: string) => void
  readonly report: Report
}

/** Returns the ensemble's settings, or undefined for a standalone server or after an error. */
export function buildQuorumConfig(draft: QuorumDraft): QuorumConfig | undefined {
  const { lines, values, given, report, version } = draft
  const all = [...lines.servers.values()]
  const voters = all.filter(server => !server.observer)
  if (!isEnsemble(draft, voters.length, all.length)) return undefined
  const { initLimit = 0, syncLimit = 0 } = values
  for (const key of ['initLimit', 'syncLimit']) {
    if (given.has(key)) continue
    report(0, `${key} is missing: an ensemble needs it, in ticks`)
  }
  const { minNotificationIntervalMs: min, maxNotificationIntervalMs: max } = values
  if (min > max) {
    const least = 'fastleader.minNotificationInterval'
    const most = 'fastleader.maxNotificationInterval'
    const { line = 0 } = given.get(least) ?? given.get(most) ?? {}
    report(line, `${least} ${min} is above ${most} ${max}`)
  }
  warnAboutVoterCount(draft, voters.length)
  if (!values.syncEnabled) {
    draft.warnings.push('syncEnabled=false is ignored: observers always write a txn log')
  }
  for (const { sid, otherAddresses } of all) {
    if (otherAddresses === undefined || values.multiAddressEnabled) continue
    report(lines.lines.get(sid) ?? 0, `server.${sid}: ${SEVERAL_ADDRESSES}`)
  }
  const verifier = membershipOf(lines, version, text => report(0, text))
  if (verifier === undefined) return undefined
  for (const sid of surplusWeights(lines, verifier))
    draft.warn(`weight.${sid}`, `server ${sid} does not vote`)
  return {
    ...values,
    initLimit,
    syncLimit,
    myId: -1,
    observer: false,
    verifier,
    clientPort: draft.clientPort,
    clientHost: draft.clientHost,
    clientAddresses: clientAddresses(lines),
  }
}

function isEnsemble({ lines, values, report }: QuorumDraft, voters: number, all: number): boolean {
  if (voters === 0 && all > 0)
    report(0, 'every server.N is an observer: at least one server must vote')
  else if (voters === 0 && !values.standaloneEnabled) {
    report(
      0,
      'standaloneEnabled=false needs an ensemble:',
      'standaloneEnabled',
      'add server.N lines',
    )
  } else if (voters === 0 && lines.groups !== undefined) {
    report(0, 'group.N and weight.N need server.N lines')
  } else if (voters === 1 && all > 1 && values.standaloneEnabled) {
    const remedy = 'add two more voters, or set standaloneEnabled=false'
    report(0, 'a single voter runs standalone and cannot have observers;', undefined, remedy)
  } else return voters > 1 || (voters === 1 && !values.standaloneEnabled)
  return false
}

function warnAboutVoterCount({ lines, warnings }: QuorumDraft, voters: number): void {
  if (lines.groups !== undefined) return
  if (voters <= 2) {
    warnings.push(`${voters} voting servers tolerate no failure; use three or more`)
  } else if (voters % 2 === 0) {
    warnings.push(`${voters} voting servers tolerate no more failures than ${voters - 1}`)
  }
}

function clientAddresses({ servers, anyClientHost }: ServerLines): ReadonlyMap<number, ClientPart> {
  const found = new Map<number, ClientPart>()
  for (const { sid, clientAddress } of servers.values()) {
    if (clientAddress === undefined) continue
    const { host, port } = clientAddress
    found.set(sid, { host: anyClientHost.has(sid) ? undefined : host, port })
  }
  return found
}

/** The usual `syncLimit`, for a standalone server, which has no such setting. */
const USUAL_SYNC_LIMIT = 5

/** Returns `syncLimit` in ms. `baton.server.syncLimitMs` overrides it. */
export function syncLimitMs(tickTimeMs: number, quorum: QuorumConfig | undefined): number {
  return quorum?.syncLimitMs || (quorum?.syncLimit ?? USUAL_SYNC_LIMIT) * tickTimeMs
}
