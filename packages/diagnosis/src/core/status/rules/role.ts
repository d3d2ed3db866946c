/** Rules that compare the NameNodes' reported states with the lock and the breadcrumb. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { maxOf } from '@baton/runtime'
import { about } from '../../subjects.ts'
import {
  electionOf,
  joinIds,
  listActive,
  listPossibleStandbys,
  reportOf,
  valueOf,
} from '../../facts/answers.ts'
import { commandForLog, stopCommands } from '../advice/commands.ts'
import { adviseOnObserver } from './observers.ts'
import { NO_FAILOVER, defineRules, delayMove } from './rule.ts'
import { listCandidates } from '../takeover/candidates.ts'

export const DANGER_RULES = defineRules([
  {
    name: 'two-active',
    severity: 'critical',
    check: 'notice',
    stopsSwitchover: true,
    logs: 'controllers',
    find: facts => {
      const { journalNodes } = facts
      const active = listActive(facts)
      if (active.length < 2) return []
      // Of several active NameNodes, the one that became active last has the highest txid, because
      // it began a new edit log segment. The election lock does not identify that NameNode, because
      // an operator may have forced the transition.
      const newest = maxOf(active.map(({ lastTxid }) => valueOf(lastTxid) ?? 0))
      const writing = active.filter(({ lastTxid }) => valueOf(lastTxid) === newest)
      const isPlain = journalNodes !== undefined && writing.length === 1
      const kept = isPlain ? writing[0]?.id : electionOf(facts)?.lock?.namenodeId
      const stopped = active.filter(({ id }) => id !== kept)
      const isKnown = stopped.length < active.length
      const which = isKnown ? joinIds(stopped) : 'all but the one whose log shows new edits'
      const where = isKnown ? `on ${stopped.map(({ host }) => host).join(', ')}: ` : ''
      const remedy = `${where}stop the NameNode process of ${which}${isKnown ? stopCommands(facts, stopped) : ''}; when started again, it is a standby`
      const writes =
        journalNodes === undefined
          ? 'both may write, which damages the file system'
          : 'the JournalNodes let only the newer one write, but clients may read old data'
      const subjects = active.map(({ id }) => ({ kind: 'namenode', id }) as const)
      return [{ subjects, why: `each says that it is active: ${writes}`, remedy }]
    },
  },
])

export const ROLE_RULES = defineRules([
  {
    name: 'znode-unreadable',
    severity: 'error',
    check: 'error',
    stopsSwitchover: true,
    find: facts =>
      (electionOf(facts)?.unreadableZnodes ?? []).map(znode => ({
        ...about('znode', znode),
        why: "its data is not Hadoop's record of a NameNode, so a controller cannot tell which NameNode it has to fence",
        remedy: 'follow "A damaged znode" in deploy/manual/runbook.md',
        gist: `${znode} is damaged`,
      })),
  },
  {
    name: 'no-standby',
    ...NO_FAILOVER,
    find: facts => {
      const [active, second] = listActive(facts)
      if (listPossibleStandbys(facts).length > 0 || active === undefined || second !== undefined)
        return []
      return [
        {
          ...about('namenode', active.id),
          why: 'all other NameNodes are observers, which never take over',
          remedy: adviseOnObserver(facts) ?? 'correct the other problems first',
          gist: 'all other NameNodes are observers',
        },
      ]
    },
  },
  {
    name: 'lock-of-other',
    ...NO_FAILOVER,
    logs: 'controllers',
    find: facts => {
      const { nameNodes } = facts
      const [active, second] = listActive(facts)
      const owner = electionOf(facts)?.lock?.namenodeId
      if (active === undefined || second !== undefined) return []
      if (owner === undefined || owner === active.id) return []
      const host = nameNodes.find(({ id }) => id === owner)?.host
      const look =
        host === undefined
          ? `read the log of the controller of ${owner}, which is no NameNode of this configuration`
          : commandForLog(facts, 'zkfc', [host])
      const why = `the lock belongs to ${owner}, and ${active.id} is active: a failover is under way, or somebody forced the role by hand`
      const remedy = `check again in a few seconds. If nothing has changed: ${look}`
      return [
        { ...about('namenode', active.id), why, remedy, gist: `the lock belongs to ${owner}` },
      ]
    },
  },
  {
    name: 'no-lock',
    ...NO_FAILOVER,
    needsOwnElection: true,
    logs: 'controllers',
    find: facts => {
      const election = electionOf(facts)
      if (election?.isFormatted !== true || election.lock !== undefined) return []
      if (election.unreadableZnodes?.length) return []
      // Report nothing if a controller is down, because another status rule reports that cause.
      if (listActive(facts).length !== 1 || listCandidates(facts).length === 0) return []
      const why = 'a controller is running, but none holds the lock or takes part in the election'
      const hosts = facts.nameNodes.map(({ host }) => host)
      const remedy = `check the controllers' logs: ${commandForLog(facts, 'zkfc', hosts)}`
      return [{ ...about('zkfc'), why, remedy, gist: 'no controller holds the lock' }]
    },
  },
  {
    name: 'breadcrumb-of-other',
    severity: 'error',
    needsOwnElection: true,
    check: 'notice',
    stopsSwitchover: false,
    find: facts => {
      const election = electionOf(facts)
      const [active, second] = listActive(facts)
      const holdsLock = election?.lock !== undefined && election.lock.namenodeId === active?.id
      if (active === undefined || second !== undefined || !holdsLock) return []
      const named = election.breadcrumb
      if (named === active.id || election.unreadableZnodes?.length) return []
      const what = named === undefined ? 'nobody' : named
      const why = `the znode ActiveBreadCrumb names ${what}, although ${active.id} is active. The next failover would not fence ${active.id}, so two NameNodes could be active`
      const hasObstacle =
        listCandidates(facts).length === 0 || (valueOf(active.safeMode) ?? '') !== ''
      const remedy = `${delayMove(facts, hasObstacle)}make the other NameNode active once, which corrects the znode: ${batonCmdOnOne('switchover')}`
      const never = 'restart a working controller before the znode is corrected'
      const gist = `${what} would be fenced in place of ${active.id}`
      return [{ ...about('namenode', active.id), why, remedy, never, gist }]
    },
  },
  {
    name: 'breadcrumb-misread',
    ...NO_FAILOVER,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id: by, controller }) => {
        const { names = [], readers = [] } = reportOf(controller)?.breadcrumb ?? {}
        return readers.flatMap(({ namenodeId, isForeign, misses }) => {
          if (misses.length === 0) return []
          const what = isForeign ? "is Hadoop's own" : "does not answer, and may be Hadoop's own"
          const missed = misses.join(' and ')
          const why = `${names.join(' and ')} may be active (according to the controller of ${by}). This controller ${what}, which would fence only ${names[0]}`
          const remedy = `stop the NameNode process of ${missed} before this controller takes over; when that process is started again, it is a standby`
          return [
            { ...about('zkfc', namenodeId), why, remedy, gist: `it would not fence ${missed}` },
          ]
        })
      }),
  },
])
