/**
 * The rule for copies of a quorum's list that differ from the one that counts: that of the ensemble's
 * leader, or of the active NameNode.
 */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import { hostOf } from '../../facts/answers.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import type { MemberList } from '../../facts/member-list.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { describeList, findLeadersList, findWritersList } from '../../spare/lists.ts'
import { groupLists, listCopies } from '../../spare/lists.ts'
import { nameParties, nameParty } from '../../spare-text/words.ts'
import { isLeader } from '../../standing/server.ts'
import { commandTo } from '../advice/commands.ts'
import { listCandidates } from '../takeover/candidates.ts'
import { findHindered } from '../takeover/takeover-quorums.ts'
import { defineRule, type Found } from './rule.ts'

/** Where each kind of copy is written, and in which order its readers are restarted. */
const PLACES = [
  {
    kind: 'journalLists',
    key: 'dfs.namenode.shared.edits.dir',
    file: 'hdfs-site.xml',
    order: `Restart an active NameNode only after ${batonCmdOnOne('switchover')}`,
  },
  {
    kind: 'serverLists',
    key: 'server.N',
    file: 'zoo.cfg',
    order: 'Restart one at a time, and the leader last. Only then stop the servers that leave',
  },
  {
    kind: 'controllerLists',
    key: 'ha.zookeeper.quorum',
    file: 'core-site.xml',
    order: 'Restart one at a time',
  },
] as const
const [OF_JOURNAL, OF_SERVERS, OF_CLIENTS] = PLACES
const IN_CHART = `The chart derives that key from the numbers of replicas, which ${cmd`helm upgrade`} changes`

export const LIST_RULE = defineRule({
  name: 'list-outdated',
  severity: 'warning',
  check: ({ severity, subjects: [subject] }) => {
    const place = PLACES.find(({ kind }) => kind === subject?.kind)
    // Servers with different lists can elect two leaders.
    const ofFault = place === OF_SERVERS ? 'error' : 'warning'
    return { severity: severity === 'notice' ? severity : ofFault, key: place?.key ?? '' }
  },
  // A switchover is a step of the change.
  stopsSwitchover: 'byOwnCheck',
  logs: 'none',
  find: facts => [...compareJournals(facts), ...compareServers(facts), ...compareClients(facts)],
})

function compareJournals(facts: NameserviceFacts): readonly Found[] {
  const copies = listCopies(facts, 'journalnode')
  const current = findWritersList(facts) ?? copies[0]
  const hindered = findHindered(facts)
  const [gist] = [...hindered.values()].map(({ text }) => text)
  if (current === undefined || (groupLists(copies).size <= 1 && !gist)) return []
  const found = report(facts, OF_JOURNAL, current, listOthers(copies, current))
  if (gist === undefined) return [found]
  const candidates = listCandidates(facts)
  const hasOther = candidates.some(({ id }) => !hindered.has(id))
  const severity = candidates.length === 0 ? 'error' : 'unclear'
  return [{ ...found, why: `${gist}: ${found.why}`, gist, ...(!hasOther && { severity }) }]
}

function compareServers(facts: NameserviceFacts): readonly Found[] {
  const copies = listCopies(facts, 'server').filter(({ party }) => party === 'server')
  const [current] = copies
  if (current === undefined || facts.ensemble?.gap !== undefined) return []
  const outdated = listOthers(copies, current)
  if (outdated.length > 0) return [report(facts, OF_SERVERS, current, outdated)]
  if (current.shown === undefined) return []
  // A healthy ensemble looks like this after all its servers were started with a new list.
  const why =
    'this leader shows another list of servers than all its followers. Apache ZooKeeper shows the list from an old snapshot until it has followed once, so the list of the followers was judged. If the leader was not restarted after the change, it still runs with the old list'
  const remedy = 'restart this server with the zoo.cfg of its followers, which settles both cases'
  return [{ ...about('server', current.name), severity: 'notice', why, remedy }]
}

/** A client may use observers, and a site may give each client only the servers near it. */
function compareClients(facts: NameserviceFacts): readonly Found[] {
  const leaders = findLeadersList(facts.lists)
  if (leaders?.rule === undefined) return []
  const addresses = facts.coordinationServers.map(({ address }) => address)
  const current = { ...leaders, addresses }
  const inLines = (address: string): boolean =>
    leaders.rule?.config.includes(`=${hostOf(address)}:`) === true
  // This host may know a member under another name than the leader and the controllers do.
  const isOutsider = (address: string): boolean =>
    !inLines(address) || facts.furtherServers?.some(one => one.address === address) === true
  const namesOutsider = (copy: MemberList): boolean => listOnlyIn(copy, current).some(isOutsider)
  const lacksVoter = (copy: MemberList): boolean =>
    listOnlyIn(copy, leaders).length === 0 &&
    facts.coordinationServers.some(
      one => !one.leadsWithoutClients && listOnlyIn(leaders, copy).includes(one.address),
    )
  const outdated = listCopies(facts, 'server').filter(
    copy => copy.party !== 'server' && (namesOutsider(copy) || lacksVoter(copy)),
  )
  if (outdated.length === 0) return []
  const severity = outdated.some(namesOutsider) ? 'warning' : 'notice'
  const found = { ...report(facts, OF_CLIENTS, current, outdated), severity } as const
  // An observer needs no line in the leader's list, so a crashed one looks like a retired server.
  const down = facts.furtherServers?.find(({ answer }) => answer.kind === 'silent')
  if (down === undefined || severity === 'notice') return [found]
  const remedy = `if that server is an observer, only start it: ${commandTo(facts, 'start', 'server')}. Otherwise, ${found.remedy}`
  return [{ ...found, why: `${found.why}. ${down.address} does not answer`, remedy }]
}

function report(
  facts: NameserviceFacts,
  { kind, key, file, order }: (typeof PLACES)[number],
  current: MemberList,
  outdated: readonly MemberList[],
): Found {
  const leads = facts.coordinationServers.some(one => isLeader(one) && one.address === current.name)
  const decider = current.unknown
    ? 'a server'
    : `${nameParty(current)}${leads ? ', which leads' : ''}`
  const differences = [...groupLists(outdated).values()].map(
    lists => `. For ${nameParties(lists)}, it ${describeDifference(lists[0] ?? current, current)}`,
  )
  const why = `for ${decider}, the list is ${describeList(current)}${differences.join('')}`
  const readers = (facts.lists ?? []).filter(
    ({ part, party }) => part === current.part && (party === 'server') === (key === OF_SERVERS.key),
  )
  // A server that the list lacks cannot start with it.
  const stays = (name: string) => !facts.furtherServers?.some(({ address }) => address === name)
  const stale = nameParties(outdated.filter(({ party, name }) => party !== 'files' && stays(name)))
  const untold = nameParties(readers.filter(({ unknown }) => unknown))
  const steps = [
    `if you want the list ${describeList(current)}, write it into ${key} in ${file} on every host, and restart ${stale || 'nothing'}`,
    // A change may be under way, and only the operator knows its direction.
    key === OF_CLIENTS.key
      ? `If you want other servers, first change ${OF_SERVERS.key} in ${OF_SERVERS.file}`
      : `If you want another list, write that one there, and restart ${nameParties(groupLists(readers).get(describeList(current)) ?? []) || 'each daemon that lacks it'}${stale && ', and any other daemon that lacks it'}`,
    untold &&
      `The list of ${untold} is unknown, so restart that too unless it started with the wanted one`,
    runsInPods(facts) ? IN_CHART : (stale || key !== OF_CLIENTS.key) && order,
  ]
  return { ...about(kind), why, remedy: steps.filter(Boolean).join('. ') }
}

function describeDifference(copy: MemberList, current: MemberList): string {
  const [further, lacking] = [
    listOnlyIn(copy, current).join(', '),
    listOnlyIn(current, copy).join(', '),
  ]
  const faults = [further && `names ${further}`, lacking && `lacks ${lacking}`]
  return faults.filter(Boolean).join(' and ') || `is ${describeList(copy)}`
}

function listOthers(copies: readonly MemberList[], current: MemberList): readonly MemberList[] {
  return copies.filter(copy => describeList(copy) !== describeList(current))
}

function listOnlyIn(one: MemberList, other: MemberList): readonly string[] {
  return one.addresses.filter(address => !other.addresses.includes(address))
}
