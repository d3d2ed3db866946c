/**
 * Computes the membership that results from a `reconfig` request (ZooKeeper 3.9
 * `PrepRequestProcessor`). An incremental request adds and removes servers, and needs majority
 * quorums. A bulk request names the whole new membership.
 */
import { parseProperties } from '@baton/runtime'
import { changesTls } from './client-binding.ts'
import { zxidOf } from '../tree/zxid.ts'
import { serverText, withVersion } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import { isServerKey, membershipOf, readServerLines } from './server-lines.ts'

/**
 * The membership version that clients see until the first `reconfig`: the zxid at which epoch 1
 * begins. ZooKeeper's first leader assigns this version (3.9 `Leader.lead`), and it is lower than
 * the zxid of any `reconfig`.
 *
 * In messages between servers, the version stays 0. A membership with a higher version would
 * override an edited zoo.cfg, and so undo a membership change made by rolling restarts.
 */
export const INITIAL_VERSION = zxidOf(1, 0)

/** Returns the membership as `/zookeeper/config` and the `conf` command show it. */
export function reportedMembership(
  membership: QuorumVerifier,
  { reconfigEnabled }: { readonly reconfigEnabled: boolean },
): QuorumVerifier {
  return reconfigEnabled && membership.version === 0
    ? withVersion(membership, INITIAL_VERSION)
    : membership
}

/**
 * Whether the membership has the version that a conditional `reconfig` expects. The initial
 * membership matches both `INITIAL_VERSION` and 0. Clients see 0 on ZooKeeper servers that
 * follow a Baton leader.
 */
export function hasVersion(membership: QuorumVerifier, version: number): boolean {
  return version === membership.version || (membership.version === 0 && version === INITIAL_VERSION)
}

/** The leader's view of the ensemble, which it needs to check a `reconfig`. */
export interface Ensemble {
  /** Returns the committed membership. */
  membership(): QuorumVerifier
  /** True if another `reconfig` is proposed and not yet committed. */
  isChanging(): boolean
  /** True if a quorum of `membership` is connected and has all committed txns. */
  isInSync(membership: QuorumVerifier): boolean
  readonly rules: MembershipRules
}

/** The settings of zoo.cfg that limit a new membership. */
export interface MembershipRules {
  readonly standaloneEnabled: boolean
  /** Whether a server may have several addresses. If undefined, this is not checked. */
  readonly multiAddressEnabled?: boolean | undefined
}

export interface MembershipChangeRequest {
  /** The servers to add, each as `server.N=…` or `N=…`, separated by commas. */
  readonly joining: string | undefined
  /** The ids of the servers to remove, separated by commas. */
  readonly leaving: string | undefined
  /** A whole membership, with its lines separated by commas or line breaks. */
  readonly members: string | undefined
}

export type MembershipChangeResult =
  | { readonly ok: true; readonly membership: QuorumVerifier }
  | { readonly ok: false; readonly problem: string }

const invalid = (problem: string): MembershipChangeResult => ({ ok: false, problem })

/**
 * Returns the new membership, or the reason why the request is invalid. `version` is the zxid of
 * the txn, or 0 for a dry run.
 */
export function changedMembership(
  present: QuorumVerifier,
  { joining, leaving, members }: MembershipChangeRequest,
  { version, ...rules }: { readonly version: number } & MembershipRules,
): MembershipChangeResult {
  // The version must grow. Otherwise the leader would use the new membership, but the other
  // servers would ignore it.
  if (version > 0 && version <= present.version) {
    return invalid(
      `the list has version ${present.version.toString(16)}, which is newer than the last zxid ` +
        'of the data',
    )
  }
  const problems: string[] = []
  const read = (text: string): ReturnType<typeof readServerLines> => {
    const all = parseProperties(text.replaceAll(',', '\n')).filter(({ key }) => key !== 'version')
    for (const { key } of all) {
      if (!isServerKey(key)) problems.push(`${key}: expected server.N, group.N or weight.N`)
    }
    // As in a Java properties file, the last line with a key wins.
    const byKey = new Map(all.filter(({ key }) => isServerKey(key)).map(line => [line.key, line]))
    return readServerLines([...byKey.values()], (_, problem) => problems.push(problem))
  }
  let lines = members === undefined ? undefined : read(members)
  if (lines === undefined) {
    if (/^(group|weight)\./m.test(present.text)) {
      return invalid(
        'the list has groups or weights, so servers cannot be added or removed one by one: give ' +
          'the whole list',
      )
    }
    const leavingIds = splitAtCommas(leaving)
    for (const id of leavingIds) {
      if (!/^[+-]?\d+$/.test(id)) problems.push(`"${id}" is not a server id`)
    }
    const gone = new Set(leavingIds.map(Number))
    const joined = read(splitAtCommas(joining).map(withServerKey).join('\n'))
    if (joined.groups !== undefined)
      problems.push('groups and weights can be changed only by giving the whole list')
    for (const { sid, clientAddress, secureAddress } of joined.servers.values()) {
      if ((clientAddress ?? secureAddress) === undefined)
        problems.push(`server.${sid} has no port for clients`)
    }
    const staying = [...present.servers].filter(([sid]) => !gone.has(sid))
    // Parse all lines together again, to detect two servers that share an address.
    const texts = [...new Map([...staying, ...joined.servers]).values()]
    lines = read(texts.map(server => `server.${server.sid}=${serverText(server)}`).join('\n'))
  }
  const made =
    problems.length > 0 ? undefined : membershipOf(lines, version, text => problems.push(text))
  if (made === undefined) return invalid(problems.join('; '))
  const moved = [...made.servers.values()].find(one =>
    changesTls(present.servers.get(one.sid), one),
  )
  if (moved !== undefined) {
    return invalid(
      `server.${moved.sid} cannot change its use of TLS while it runs: remove it, restart it with the new line, and add it again`,
    )
  }
  const several = [...made.servers.values()].some(server => server.otherAddresses !== undefined)
  if (several && rules.multiAddressEnabled === false)
    return invalid('several addresses need multiAddress.enabled=true')
  const least = rules.standaloneEnabled ? 2 : 1
  if (made.voters.size < least) return invalid(`the list needs at least ${least} voting server(s)`)
  return { ok: true, membership: made }
}

function splitAtCommas(text = ''): readonly string[] {
  const parts = text.split(',').map(part => part.trim())
  return parts.filter(part => part !== '')
}

/**
 * Rewrites the line of a joining server to start with `server.N=`. ZooKeeper reads only the number
 * before the `=` and ignores any prefix, so Baton accepts any prefix too.
 */
function withServerKey(joiner: string): string {
  return joiner.replace(/^(?:[^=]*\.)?(\d+)\s*=/, 'server.$1=')
}
