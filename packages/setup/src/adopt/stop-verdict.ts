/** Decides for `baton ok-to-stop` whether the cluster can do without several daemons of this host. */
import type { Group, Member } from './cluster.ts'
import { NOUNS, PARTS, type Part, type Refusal } from './parts.ts'
import { protectRole, requireCalm, requireMajority } from './quorum.ts'

/** A nameservice with both its quorums. A quorum is absent if the nameservice works without it. */
export interface Nameservice {
  readonly name: string
  readonly nameNodes: Group['nameNodes']
  readonly journalnode?: readonly Member[]
  readonly server?: readonly Member[]
}

export interface StopVerdict {
  /** The parts that were judged. */
  readonly parts: readonly Part[]
  readonly obstacles: readonly (Refusal & { readonly nameservice?: string })[]
  /** What remains of each nameservice, as sentences. */
  readonly remaining: readonly string[]
}

const QUORUMS = ['journalnode', 'server'] as const
const QUORUM_KEYS = { journalnode: 'dfs.namenode.shared.edits.dir', server: 'ha.zookeeper.quorum' }

/**
 * `named` is empty for the whole host. `running` are the parts that have a process here, which the
 * site files must name, or their stop would count for nothing.
 */
export function judgeStop(
  nameservices: readonly Nameservice[],
  { named, running }: { readonly named: readonly Part[]; readonly running: readonly Part[] },
): StopVerdict {
  const own = PARTS.filter(part => nameservices.some(one => isHere(one, part)))
  const parts = named.length > 0 ? PARTS.filter(part => named.includes(part)) : own
  // A ZooKeeper that the site files do not name may belong to another application.
  const expected = named.length > 0 ? parts : running.filter(part => part !== 'server')
  const missing = expected.filter(part => !own.includes(part)).map(part => NOUNS[part])
  const unnamed = (missing.length === 0 && parts.length === 0 ? ['part of HDFS'] : missing).map(
    (noun): Refusal => ({
      kind: 'unseen',
      text: `The site files name no ${noun} with an address of this host.`,
      remedy: 'Run this command on the host that is to stop, with the site files of its NameNodes.',
    }),
  )
  const found = nameservices.flatMap(one =>
    findObstacles(one, parts).map(obstacle => ({ ...obstacle, nameservice: one.name })),
  )
  const obstacles = [...unnamed, ...found]
  const remaining = obstacles.length > 0 ? [] : nameservices.map(one => describeRest(one, parts))
  return { parts, obstacles, remaining }
}

function isHere(nameservice: Nameservice, part: Part): boolean {
  if (part === 'journalnode' || part === 'server')
    return nameservice[part]?.some(member => member.isHere) === true
  return nameservice.nameNodes.some(node => node.isHere && (part === 'namenode' || node.controller))
}

/** Only the members that stop count as those of this host. */
function membersOf(
  nameservice: Nameservice,
  part: (typeof QUORUMS)[number],
  parts: readonly Part[],
): readonly Member[] | undefined {
  return nameservice[part]?.map(one => ({ ...one, isHere: one.isHere && parts.includes(part) }))
}

function findObstacles(nameservice: Nameservice, parts: readonly Part[]): readonly Refusal[] {
  const group = { nameNodes: nameservice.nameNodes, members: [] }
  const stopsRole = parts.includes('namenode') || parts.includes('zkfc')
  const majorities = QUORUMS.flatMap((part): readonly Refusal[] => {
    const members = membersOf(nameservice, part, parts)
    if (members === undefined) return []
    if (members.length > 0) return requireMajority(part, members)
    const text = `${QUORUM_KEYS[part]} is missing or cannot be used, so no ${NOUNS[part]} was asked.`
    return [{ kind: 'unseen', text, remedy: "Use the NameNodes' site files, and run baton check." }]
  })
  const notServing = group.nameNodes.flatMap(({ id, state, whyNotServing }) =>
    state === 'active' && whyNotServing !== undefined
      ? { text: `${id} is active, but ${whyNotServing}.`, remedy: 'See baton status.' }
      : [],
  )
  return [
    ...majorities,
    ...requireCalm(group),
    ...notServing,
    // As for a controller, only the active role counts. A NameNode that is down may stop.
    ...(stopsRole ? protectRole('zkfc', group) : []).map(refusal => ({
      ...refusal,
      remedy: adviseOnRole(nameservice),
    })),
  ]
}

function adviseOnRole({ nameNodes }: Nameservice): string {
  const others = nameNodes.filter(node => !node.isHere)
  if (!others.some(canTakeOver)) {
    return 'No other NameNode is seen to be ready. When baton status shows one, run baton switchover.'
  }
  return others.some(({ controller }) => controller)
    ? 'First run sudo -u hdfs baton switchover.'
    : 'First make another NameNode active with baton haadmin -failover.'
}

function canTakeOver({ state, fault, controller }: Group['nameNodes'][number]): boolean {
  return state === 'standby' && fault === undefined && controller?.fault === undefined
}

function describeRest(nameservice: Nameservice, parts: readonly Part[]): string {
  const { name, nameNodes } = nameservice
  const stopsRole = parts.includes('namenode') || parts.includes('zkfc')
  const standbys = nameNodes.filter(node => canTakeOver(node) && !(stopsRole && node.isHere))
  const counts = QUORUMS.flatMap(part => {
    const voters = membersOf(nameservice, part, parts)?.filter(({ isVoter }) => isVoter)
    const left = voters?.filter(member => !member.isHere && member.fault === undefined)
    return voters && left ? `${left.length} of ${voters.length} ${NOUNS[part]}s` : []
  })
  const rest = [standbys.map(({ id }) => `the standby ${id}`).join(', ') || 'no standby', ...counts]
  const active = nameNodes.find(({ state }) => state === 'active')
  return `${name}: ${active?.id} stays active, with ${rest.join(', ')}.`
}
