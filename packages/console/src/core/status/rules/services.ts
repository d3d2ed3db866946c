/** Rules for the coordination service and the JournalNodes. */
import { hostOf, reportOf, valueOf, whyNot } from '../answers.ts'
import { REFUSED, type Answer, type NameNodeFacts } from '../facts.ts'
import { isMissing, type View } from '../view.ts'
import type { Rule } from './rule.ts'

const BLANK = 'it has no data yet'
const NEVER_RESTART_ACTIVE =
  'restart the active NameNode before the service is back: no NameNode could become active again'

interface Member {
  readonly address: string
  readonly answer: Answer<unknown>
}

/**
 * Picks the systemctl command for a server. A hung server needs `restart`, because `start` does
 * nothing while its process exists.
 */
function verbFor({ answer }: Member): 'start' | 'restart' {
  return answer.kind === 'told' || whyNot(answer) === REFUSED ? 'start' : 'restart'
}

/**
 * Returns the systemctl commands that start or restart the given servers. Each command comes with
 * the hosts on which to run it.
 */
function listStartCommands(unit: string, members: readonly Member[]): string {
  return (['start', 'restart'] as const)
    .flatMap(verb => {
      const list = members.filter(member => verbFor(member) === verb)
      const places = list.map(({ address, answer }) => `${address} (${whyNot(answer) || BLANK})`)
      return places.length === 0 ? [] : `systemctl ${verb} ${unit} on ${places.join(', ')}`
    })
    .join('; ')
}

function adviseRecovery(unit: string, member: Member): string {
  const verb = verbFor(member)
  const more = verb === 'start' ? 'if it exits again' : 'if it still does not answer'
  return `on ${hostOf(member.address)}: systemctl ${verb} ${unit}; ${more}, see its log`
}

/** Returns the NameNodes whose controllers report that they take part in the election. */
function listParticipants({ nameNodes }: View): readonly NameNodeFacts[] {
  return nameNodes.filter(({ controller }) => {
    const report = reportOf(controller)
    const isIn = report?.role === 'active' || report?.role === 'standby'
    return isIn && report.session.state === 'connected'
  })
}

/**
 * True if the controllers seem to use other ZooKeeper servers, or another parent znode, than the
 * configuration on this host names.
 */
function usesOtherEnsemble(view: View): boolean {
  const { election, electionState: asked, coordinationServers } = view
  const isMissed =
    election?.kind === 'silent'
      ? coordinationServers.every(({ answer }) => answer.kind === 'silent')
      : asked?.isFormatted === false
  return isMissed && listParticipants(view).length > 0
}

export const LOST_SERVICE_RULES: readonly Rule[] = [
  {
    name: 'journal-majority',
    // Without a majority of the JournalNodes, the active NameNode cannot write edits, and it exits
    // when it tries.
    severity: 'critical',
    find: ({ active: [active], journalNodes = [], isJournalLost }) => {
      if (!isJournalLost) return []
      const missing = journalNodes.filter(isMissing)
      const answering = journalNodes.length - missing.length
      const so =
        active === undefined
          ? 'without it no NameNode becomes active'
          : 'the active NameNode shuts down at its next write, and no other can take over'
      const why = `${answering} of ${journalNodes.length} are available, but a majority is needed: ${so}`
      const remedy = missing.every(({ answer }) => whyNot(answer) === '')
        ? `they are running, but have no data. In a new cluster: hdfs namenode -format. Otherwise their disks` +
          ` were lost, or dfs.journalnode.edits.dir names another directory: do not format`
        : `start them: ${listStartCommands('baton-journalnode', missing)}`
      const never = {
        never:
          'use haadmin -failover before that: the old and the new active NameNode both' +
          ' need that majority, and both would shut down',
      }
      const gist = `${answering} of ${journalNodes.length} JournalNodes are available`
      return [{ about: 'JournalNodes', why, remedy, gist, ...(active && never) }]
    },
  },
  {
    name: 'coordination-down',
    severity: 'error',
    find: view => {
      const { active, election, coordinationServers: servers } = view
      if (election?.kind !== 'silent' || usesOtherEnsemble(view)) return []
      const serving = servers.filter(({ answer }) => (valueOf(answer) ?? null) !== null)
      const missing = servers.filter(({ answer }) => answer.kind === 'silent')
      const count = `${serving.length} of ${servers.length} servers are serving`
      const so =
        active.length > 0
          ? 'The active NameNode keeps working, but cannot be replaced'
          : 'Until a majority is serving, no NameNode becomes active'
      const why = `${election.why}; ${count}. ${so}`
      const remedy =
        missing.length === 0
          ? 'their logs say which servers they cannot reach: journalctl -u baton-server -n 50'
          : `start the missing servers: ${listStartCommands('baton-server', missing)}`
      return [
        {
          ...{ about: 'coordination service', why, remedy },
          gist: 'the coordination service is down',
          ...(active.length > 0 && { never: NEVER_RESTART_ACTIVE }),
        },
      ]
    },
  },
  {
    name: 'not-formatted',
    severity: 'error',
    find: view => {
      const { electionState: election, nameservice, nameNodes } = view
      if (election?.isFormatted !== false || usesOtherEnsemble(view)) return []
      const about = 'coordination service'
      const gist = 'the znode of the controllers is missing'
      // A controller waits for the election's parent znode only if it has used that znode before.
      // So in this case ZooKeeper has lost the znode, and the configured path is not wrong.
      if (nameNodes.some(({ controller }) => reportOf(controller)?.task === 'awaitParent')) {
        const why = `it has lost the znode of the controllers of ${nameservice}. No failover is possible until it is created again`
        const remedy = 'baton zkfc -formatZK on one host: the controllers continue by themselves'
        return [{ about, why, remedy, gist }]
      }
      const why = `it has no znode for the controllers of ${nameservice}`
      const remedy =
        'if the nameservice is new: baton zkfc -formatZK. Otherwise its name, ha.zookeeper.quorum or' +
        ' ha.zookeeper.parent-znode is misspelt: correct it, and do not format'
      return [{ about, why, remedy, gist }]
    },
  },
]

export const MISSING_MEMBER_RULES: readonly Rule[] = [
  {
    name: 'wrong-coordination',
    severity: 'warning',
    find: view => {
      if (!usesOtherEnsemble(view)) return []
      const [participant] = listParticipants(view)
      const servers = view.coordinationServers.map(({ address }) => address).join(', ')
      const what =
        view.electionState === undefined
          ? 'no server answers'
          : "the controllers' znode does not exist"
      const why = `the configuration of this host names ${servers}, where ${what}. The controllers are working, so they must use different settings`
      const remedy =
        'do not start or format anything. Correct ha.zookeeper.quorum or ha.zookeeper.parent-znode in' +
        ` core-site.xml of this host: the file of ${participant?.host} is correct`
      return [{ about: 'coordination service', why, remedy }]
    },
  },
  {
    name: 'coordination-server-down',
    severity: 'warning',
    find: ({ election, coordinationServers }) => {
      if (election?.kind === 'silent') return []
      return coordinationServers.flatMap(member => {
        const { address, answer } = member
        if (answer.kind === 'silent') {
          const why = `this coordination server is missing: ${answer.why}`
          return [{ about: address, why, remedy: adviseRecovery('baton-server', member) }]
        }
        if (valueOf(answer) !== null) return []
        const why = 'this coordination server is running, but cannot reach the others'
        const remedy = `its log names them: journalctl -u baton-server -n 50 on ${hostOf(address)}`
        return [{ about: address, why, remedy }]
      })
    },
  },
  {
    name: 'quorum-out-of-date',
    // A member that `ha.zookeeper.quorum` omits is only a notice, because operators may leave out
    // observers on purpose. A listed server that is no longer a member is a warning.
    severity: ({ staleQuorum }) => (staleQuorum?.removed.length ? 'warning' : 'notice'),
    find: ({ staleQuorum, coordinationServers }) => {
      const { removed = [], added = [], chroot = '' } = staleQuorum ?? {}
      const faults = [
        ...(removed.length === 0 ? [] : [`still names ${removed.join(', ')}`]),
        ...(added.length === 0 ? [] : [`lacks ${added.join(', ')}`]),
      ]
      if (faults.length === 0) return []
      const why = `the list of servers was changed, and the configuration of this host ${faults.join(' and ')}`
      const members = coordinationServers.map(({ address }) => address).join(',')
      const remedy = `set ha.zookeeper.quorum to ${members}${chroot} in core-site.xml of all hosts, then restart the controllers one after the other. This is not urgent: Baton's controllers already use the new list`
      return [{ about: 'coordination service', why, remedy }]
    },
  },
  {
    name: 'journalnode-down',
    severity: 'warning',
    find: ({ journalNodes = [], isJournalLost }) =>
      (isJournalLost ? [] : journalNodes.filter(isMissing)).map(member => {
        const { address, answer } = member
        const isBlank = answer.kind === 'told'
        return {
          about: address,
          why: `this JournalNode is missing: ${isBlank ? BLANK : whyNot(answer)}`,
          remedy: isBlank
            ? 'do not format it: it copies everything from the others. baton journal ls says what it waits for'
            : adviseRecovery('baton-journalnode', member),
        }
      }),
  },
  {
    name: 'journalnode-behind',
    severity: 'warning',
    find: ({ journalNodes = [] }) =>
      journalNodes
        .filter(({ answer }) => valueOf(answer)?.isBehind === true)
        .map(({ address }) => ({
          about: address,
          why: 'this JournalNode lacks edits that the others have',
          remedy:
            'the NameNode writes to it again from the next segment on, within two minutes. If it stays behind, check its log',
        })),
  },
]
