/** Rules that establish that there is one lock, and that only the controllers compete for it. */
import { about } from '../../subjects.ts'
import { electionOf, hostOf, portOf, reportOf } from '../../facts/answers.ts'
import { isStandalone } from '../../standing/ensemble.ts'
import type { CoordinationServerFacts, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { defineRules } from './rule.ts'

const key = 'ha.zookeeper.quorum'
const JOIN_SERVERS = `name only the servers of one ensemble in ${key}. If these are meant to be one, follow "Separate ensembles" in deploy/runbook.md`
export const STRAY_LOCK = '"A lock without a controller" in deploy/runbook.md'
/** The owner of a znode that is not ephemeral. */
const NO_SESSION = '0x0'

export const ONE_ELECTION_RULES = defineRules([
  {
    name: 'not-one-ensemble',
    severity: 'error',
    failoverRisk: () => 'A failover is not safe',
    check: { severity: 'error', key },
    stopsSwitchover: true,
    logs: 'none',
    find: facts => {
      const seen = describeSplit(facts)
      if (seen === undefined) return []
      const why = `${seen}. Each controller can get a lock of its own, and depose the other NameNode`
      const gist = 'the coordination servers are not one ensemble'
      return [{ ...about('server'), why, remedy: JOIN_SERVERS, gist }]
    },
  },
  {
    name: 'standalone-in-list',
    severity: 'warning',
    check: { severity: 'warning', key },
    stopsSwitchover: false,
    logs: 'none',
    find: facts => {
      const { listed = [] } = facts.ensemble ?? {}
      const alone = listed.find(isStandalone)
      if (alone === undefined || describeSplit(facts) !== undefined) return []
      const others = listed.filter(one => !isStandalone(one) && !isSameServer(facts, one, alone))
      if (others.length === 0) return []
      const why = `${alone.address} runs standalone, so a server at ${joinAddresses(others)} would have a lock of its own`
      return [
        {
          ...about('server'),
          why,
          remedy: JOIN_SERVERS,
          never: 'start the other servers before that',
        },
      ]
    },
  },
  {
    name: 'lock-of-stranger',
    severity: 'error',
    check: 'error',
    stopsSwitchover: true,
    logs: 'none',
    find: facts => {
      const seen = describeStrayLock(facts)
      if (seen === undefined) return []
      const why = `${seen}. No NameNode can take over until that lock is gone`
      const gist = "the lock belongs to no controller's session"
      return [{ ...about('server'), why, remedy: `follow ${STRAY_LOCK}`, gist }]
    },
  },
])

export function describeSplit(facts: NameserviceFacts): string | undefined {
  const { listed = [], gap, areInStep = false } = facts.ensemble ?? {}
  const standalone = listed.filter(isStandalone)
  const [alone] = standalone
  if (alone === undefined) {
    return (
      gap &&
      `the writes of ${gap.ahead} do not reach ${gap.behind.join(', ')}, so they are in separate ensembles`
    )
  }
  const isRival = (other: CoordinationServerFacts): boolean =>
    other.answer.kind === 'answered' &&
    !isSameServer(facts, other, alone) &&
    !(areInStep && isStandalone(other))
  if (gap === undefined && !listed.some(isRival)) return undefined
  return `${joinAddresses(standalone)} ${standalone.length === 1 ? 'runs' : 'run'} standalone, apart from the other servers`
}

function isSameServer(
  { hosts = [] }: NameserviceFacts,
  { address: one }: CoordinationServerFacts,
  { address: other }: CoordinationServerFacts,
): boolean {
  const aliases = hosts.find(({ names }) => names.includes(hostOf(one)))?.names ?? [hostOf(one)]
  return portOf(one) === portOf(other) && aliases.includes(hostOf(other))
}

function joinAddresses(servers: readonly CoordinationServerFacts[]): string {
  return servers.map(({ address }) => address).join(', ')
}

/**
 * A controller's earlier session keeps the lock until it expires, and a new leader renews all
 * sessions. So the lock counts as a stranger's only after two session timeouts in which the lock and
 * the session of its controller have stayed the same, and some controller has stayed connected.
 */
export function describeStrayLock(facts: NameserviceFacts): string | undefined {
  const { nameNodes, sessionTimeoutMs, atMs } = facts
  const electionState = electionOf(facts)
  if (electionState?.lock === undefined) return undefined
  const { namenodeId: id, session, sinceMs } = electionState.lock
  if (session === NO_SESSION) return `the lock names ${id}, but has no session, so it never expires`
  const expiryMs = 2 * sessionTimeoutMs
  const settledSessionOf = ({ controller }: NameNodeFacts) => {
    const report = reportOf(controller)
    const ageMs = (report?.atMs ?? 0) - (report?.sessionSinceMs ?? Infinity)
    return ageMs > expiryMs ? report?.session : undefined
  }
  const named = nameNodes.find(
    node => node.id === id && reportOf(node.controller)?.namenodeId === id,
  )
  const own = named && settledSessionOf(named)
  if (own === undefined || own.id === session || atMs - sinceMs <= expiryMs) return undefined
  if (!nameNodes.some(node => settledSessionOf(node)?.state === 'connected')) return undefined
  return `the session ${session} holds the lock in the name of ${id}, whose controller has ${own.id ?? 'no session'}`
}
