/** Rules for running daemons whose lists of members differ, as in the middle of a change. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { about } from '../../subjects.ts'
import type { MemberList } from '../../facts/member-list.ts'
import { groupLists } from '../../spare/lists.ts'
import { nameParties } from '../../spare-text/words.ts'
import { defineRules } from './rule.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { listCandidates } from '../takeover/candidates.ts'
import { findHindered } from '../takeover/takeover-quorums.ts'

type Groups = ReadonlyMap<string, readonly MemberList[]>

function describeGroups(groups: Groups): string {
  return [...groups].map(([text, lists]) => `${text} for ${nameParties(lists)}`).join('; ')
}

/** Only the operator knows which list is wanted. `named` is the list in this host's site files. */
function nameOutdated(groups: Groups, named: readonly { readonly address: string }[] = []): string {
  const others = (text: string): string =>
    nameParties([...groups].flatMap(([other, lists]) => (other === text ? [] : lists)))
  const configured = named
    .map(({ address }) => address)
    .sort()
    .join(', ')
  if (groups.has(configured) || groups.size === 1)
    return `${others(configured)}, if this host has that list already`
  const ordinal = (at: number): string => ['first', 'second', 'third'][at] ?? `${at + 1}th`
  return [...groups.keys()]
    .map((text, at) => `${others(text)} for the ${ordinal(at)} list`)
    .join(', or ')
}

function groupServers({ lists = [] }: NameserviceFacts, party: MemberList['party']): Groups {
  return groupLists(lists.filter(list => list.part === 'server' && list.party === party))
}

export const LIST_RULES = defineRules([
  {
    name: 'journalnode-lists-differ',
    severity: facts => {
      const candidates = listCandidates(facts)
      const hindered = findHindered(facts)
      if (hindered.size === 0 || candidates.some(({ id }) => !hindered.has(id))) return 'warning'
      return candidates.length === 0 ? 'error' : 'unclear'
    },
    check: { severity: 'warning', key: 'dfs.namenode.shared.edits.dir' },
    // A switchover is a step of the change.
    stopsSwitchover: 'byOwnCheck',
    logs: 'none',
    find: facts => {
      const { lists = [], journalNodes } = facts
      const groups = groupLists(lists.filter(({ part }) => part === 'journalnode'))
      const [gist] = [...findHindered(facts).values()].map(({ text }) => text)
      if (groups.size <= 1 && gist === undefined) return []
      const lead =
        groups.size > 1
          ? 'the running daemons have different lists'
          : 'the running daemons have another list than the files'
      const why = `${gist ?? lead}: ${describeGroups(groups)}`
      const remedy = `write the wanted list into dfs.namenode.shared.edits.dir on every host. Then restart ${nameOutdated(groups, journalNodes)}. Restart the active NameNode only after ${batonCmdOnOne('switchover')}`
      return [{ ...about('journalLists'), why, remedy, ...(gist && { gist }) }]
    },
  },
  {
    name: 'server-lists-differ',
    severity: 'warning',
    check: 'warning',
    stopsSwitchover: false,
    logs: 'none',
    find: facts => {
      const groups = groupServers(facts, 'server')
      if (groups.size <= 1 || facts.ensemble?.gap !== undefined) return []
      const why = `the running servers have different voters: ${describeGroups(groups)}`
      const remedy = `write the wanted list into every zoo.cfg. Then restart ${nameOutdated(groups)}: one at a time, and the leader last. Stop the servers that leave only after that`
      return [{ ...about('serverLists'), why, remedy }]
    },
  },
  {
    name: 'leader-list-unconfirmed',
    // A healthy ensemble looks like this after all its servers were started with a new list.
    severity: 'notice',
    check: 'notice',
    stopsSwitchover: false,
    logs: 'none',
    find: ({ lists = [] }) =>
      lists
        .filter(({ shown }) => shown !== undefined)
        .map(({ name }) => ({
          ...about('server', name),
          why: 'this leader shows another list of servers than all its followers. Apache ZooKeeper shows the list from an old snapshot until it has followed once, so the list of the followers was judged. If the leader was not restarted after the change, it still runs with the old list',
          remedy: 'restart this server with the zoo.cfg of its followers, which settles both cases',
        })),
  },
  {
    name: 'controller-lists-differ',
    // A site may give each controller only the servers near it.
    severity: 'notice',
    check: 'notice',
    stopsSwitchover: false,
    logs: 'none',
    find: facts => {
      const groups = groupServers(facts, 'zkfc')
      if (groups.size <= 1) return []
      const why = `the controllers know different coordination servers: ${describeGroups(groups)}`
      const remedy = `write the wanted list into ha.zookeeper.quorum on every host. Then restart ${nameOutdated(groups, facts.coordinationServers)}`
      return [{ ...about('controllerLists'), why, remedy }]
    },
  },
])
