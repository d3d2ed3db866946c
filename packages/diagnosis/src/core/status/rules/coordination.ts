/** Rules for the coordination service. */
import { zkfcCmd } from '@baton/hadoop/cluster-commands'
import { durationText, majorityOf } from '@baton/runtime'
import { about } from '../../subjects.ts'
import {
  electionOf,
  hostOf,
  isDown,
  isLate,
  isRefused,
  listActive,
  reportOf,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import { hasDiskFault, isServing, isWorking } from '../../standing/server.ts'
import { commandForLog, firewallOf, restartThere } from '../advice/commands.ts'
import {
  NO_ANSWER,
  type CoordinationServerFacts,
  type NameNodeFacts,
  type NameserviceFacts,
} from '../../facts/facts.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { adviseOnClosingServers } from '../advice/silent-daemons.ts'
import { lacksServerQuorum } from '../takeover/takeover-quorums.ts'
import { adviseRecovery, adviseStarts } from './members.ts'
import {
  NO_FAILOVER,
  LASTING_FAULT,
  defineRules,
  showAsUnusable,
  showUnlessSilent,
  type Found,
} from './rule.ts'

const NEVER_RESTART_ACTIVE =
  'restart the active NameNode before the service is back: no NameNode could become active again'

/** Returns the NameNodes whose controllers report that they take part in the election. */
function listParticipants({ nameNodes }: NameserviceFacts): readonly NameNodeFacts[] {
  return nameNodes.filter(({ controller }) => {
    const report = reportOf(controller)
    const isIn = report?.role === 'active' || report?.role === 'standby'
    return isIn && report.session.state === 'connected'
  })
}

/** A controller waits for the election's parent znode only if it has used it, and ZooKeeper has lost it. */
function isParentAwaited({ nameNodes }: NameserviceFacts): boolean {
  return nameNodes.some(({ controller }) => reportOf(controller)?.task === 'awaitParent')
}

/**
 * True if the controllers seem to use other ZooKeeper servers, or another parent znode, than the
 * configuration on this host names.
 */
export function usesOtherEnsemble(facts: NameserviceFacts): boolean {
  const { election, coordinationServers } = facts
  const isMissed =
    election?.kind === 'silent'
      ? coordinationServers.every(({ answer }) => answer.kind === 'silent' && !isLate(answer))
      : electionOf(facts)?.isFormatted === false && !isParentAwaited(facts)
  return isMissed && listParticipants(facts).length > 0
}

/** True if a server certainly takes no part. One that answers too late may well be working. */
function isOut(server: CoordinationServerFacts): boolean {
  const { answer } = server
  return isRefused(answer) || (answer.kind === 'answered' && !isWorking(server))
}

/** True if no write can be committed, and full or hung disks are among the reasons. */
function isBlockedByDisks(facts: NameserviceFacts): boolean {
  const voters = facts.coordinationServers.filter(
    ({ answer }) => valueOf(answer)?.mode !== 'observer',
  )
  const isUseless = (server: CoordinationServerFacts): boolean =>
    isOut(server) || server.answer.kind === 'silent'
  return voters.some(hasDiskFault) && lacksServerQuorum(facts, isUseless)
}

/** True if the election could not be read in time, though servers or controllers say that it works. */
function isOnlySlow(facts: NameserviceFacts): boolean {
  const { election, coordinationServers: servers } = facts
  if (election?.kind !== 'silent' || usesOtherEnsemble(facts) || isBlockedByDisks(facts))
    return false
  const seemsToWork = servers.some(isServing) || listParticipants(facts).length > 0
  return seemsToWork && !lacksServerQuorum(facts, isOut)
}

function lostService(facts: NameserviceFacts): Found {
  const { election, coordinationServers: servers } = facts
  const active = listActive(facts)
  const count = `${servers.filter(isServing).length} of ${servers.length} servers are serving this host`
  // A server without a leader is a witness that the others do not reach it either.
  const isStopped =
    lacksServerQuorum(facts, isOut) &&
    servers.some(one => isOut(one) && (isDown(one.answer) || !isRefused(one.answer)))
  const so =
    active.length > 0
      ? 'Without a majority, the active NameNode keeps working, but cannot be replaced'
      : 'Until a majority is serving, no NameNode becomes active'
  return {
    ...about('server'),
    why: `${election && whyNot(election)}; ${count}. ${so}`,
    remedy: adviseOnLostService(facts),
    gist: `the coordination service ${isStopped ? 'is down' : 'does not answer'}`,
    ...(active.length > 0 && { never: NEVER_RESTART_ACTIVE }),
  }
}

function logsOfServers(facts: NameserviceFacts): string {
  const hosts = facts.coordinationServers.map(({ address }) => hostOf(address))
  return commandForLog(facts, 'server', hosts)
}

function adviseOnSlowService(facts: NameserviceFacts): string {
  if (facts.coordinationServers.some(({ diskWaitMs }) => diskWaitMs !== undefined))
    return 'correct the slow disks of its servers, which are named below'
  const filter = runsInPods(facts) ? 'a NetworkPolicy' : 'a firewall'
  return `check again. If nothing has changed, the logs of the servers show whether their disks are slow. Otherwise the servers or this host are overloaded, or ${filter} is in the way: ${logsOfServers(facts)}`
}

function explainOtherEnsemble(facts: NameserviceFacts): Pick<Found, 'why' | 'remedy'> {
  const host = listParticipants(facts)[0]?.host ?? ''
  const servers = facts.coordinationServers.map(({ address }) => address).join(', ')
  const named = `the configuration of this host names ${servers}`
  const differ = 'The controllers are working, so they use other settings'
  const remedy = `do not start or format anything. Correct ha.zookeeper.quorum or ha.zookeeper.parent-znode in core-site.xml of this host: the file of ${host} is correct`
  if (electionOf(facts) !== undefined)
    return { why: `${named}, where the controllers' znode does not exist. ${differ}`, remedy }
  const onClosing = adviseOnClosingServers(facts)
  if (onClosing !== undefined)
    return {
      why: `${named}, where every server closes the connections of this host`,
      remedy: `${onClosing}. Otherwise ${remedy}`,
    }
  return {
    why: `${named}, where no server answers. ${differ}, or only this host cannot reach these servers`,
    remedy: `${remedy}. If the files agree, check ${firewallOf(facts, host)}`,
  }
}

function adviseOnLostService(facts: NameserviceFacts): string {
  const { coordinationServers: servers } = facts
  const copying = servers.find(({ isReceivingSnapshot }) => isReceivingSnapshot)
  if (copying !== undefined) {
    return `wait: ${copying.address} is copying the leader's snapshot, and then counts for the majority. If that lasts, ${logsOfServers(facts)}`
  }
  const missing = servers.filter(({ answer }) => answer.kind === 'silent')
  if (missing.length > 0) return adviseStarts(facts, 'server', missing, 'start the missing servers')
  const blank = servers.filter(({ isBlank }) => isBlank)
  const keptCount = servers.length - blank.length
  const neededCount = majorityOf(servers.length) - keptCount
  if (keptCount === 0 || neededCount <= 0) {
    return `their logs say why they find no leader: ${logsOfServers(facts)}`
  }
  const hostsOf = (list: readonly CoordinationServerFacts[]): string =>
    list.map(({ address }) => hostOf(address)).join(', ')
  const chosen = blank.slice(0, neededCount)
  const restart = restartThere(
    facts,
    'server',
    chosen.map(({ address }) => hostOf(address)),
  )
  return (
    `the servers on ${hostsOf(blank)} have lost their data. If their disks are only not mounted, mount them.` +
    ` Otherwise give up the writes that only they had: create the file initialize in dataDir on ${hostsOf(chosen)},` +
    ` as the server's user, then ${restart} ("Lost majority" in deploy/manual/backup.md)`
  )
}

function explainNotServing(
  facts: NameserviceFacts,
  { address, isBlank, isReceivingSnapshot }: CoordinationServerFacts,
): Pick<Found, 'why' | 'remedy'> {
  const log = commandForLog(facts, 'server', [hostOf(address)])
  if (isReceivingSnapshot) {
    return {
      why: "this coordination server is copying the leader's snapshot, and serves no clients until it has finished",
      remedy: `wait, because a restart would begin the copy again. If it lasts, its log shows whether the copy is repeated: ${log}`,
    }
  }
  // Apache's servers and Baton's older ones give the same answer while they copy.
  const orCopies = facts.coordinationServers.some(isServing)
    ? ", or still copies the leader's data"
    : ''
  return {
    why: `this coordination server is running, but has ${isBlank ? 'no data and ' : ''}no leader${orCopies}`,
    remedy: `if that lasts, its log says why: ${log}`,
  }
}

export const LOST_COORDINATION_RULES = defineRules([
  {
    name: 'coordination-down',
    ...NO_FAILOVER,
    find: facts => {
      const { election, coordinationServers: servers } = facts
      if (election?.kind !== 'silent' || usesOtherEnsemble(facts) || isOnlySlow(facts)) return []
      const allAnswer = servers.every(({ answer }) => answer.kind !== 'silent')
      return allAnswer && isBlockedByDisks(facts) ? [] : [lostService(facts)]
    },
  },
  {
    name: 'coordination-disk-full',
    severity: facts => (isBlockedByDisks(facts) ? 'error' : 'warning'),
    check: showAsUnusable,
    stopsSwitchover: 'ifError',
    find: facts =>
      facts.coordinationServers
        .filter(({ isDiskFull }) => isDiskFull)
        .map(({ address }) => ({
          ...about('server', address),
          why: 'this coordination server has a full disk, so it cannot store the writes that a failover needs',
          remedy: `on ${hostOf(address)}: free some space on the disks of dataDir and dataLogDir. The server then continues by itself`,
          never: 'delete its newest snapshot or txn logs by hand',
          ...(isBlockedByDisks(facts) && { gist: `the disk of ${address} is full` }),
        })),
  },
  {
    name: 'coordination-disk-hangs',
    severity: facts => (isBlockedByDisks(facts) ? 'error' : 'warning'),
    check: showAsUnusable,
    stopsSwitchover: 'ifError',
    find: facts =>
      facts.coordinationServers
        .filter(({ isDiskHung }) => isDiskHung)
        .map(({ address }) => ({
          ...about('server', address),
          why: 'the disk of this coordination server does not answer, so it cannot store the writes that a failover needs',
          remedy: `on ${hostOf(address)}: check the disks or mounts of dataDir and dataLogDir. The server continues by itself when they answer`,
          never: 'stop a working coordination server meanwhile',
          ...(isBlockedByDisks(facts) && { gist: `the disk of ${address} hangs` }),
        })),
  },
  {
    name: 'coordination-disk-slow',
    // A snapshot may keep a good disk busy for seconds, which is harmless while the service answers.
    severity: ({ election }) => (election?.kind === 'silent' ? 'warning' : 'notice'),
    check: 'notice',
    stopsSwitchover: false,
    find: ({ coordinationServers }) =>
      coordinationServers.flatMap(server => {
        const { address, diskWaitMs } = server
        if (diskWaitMs === undefined || hasDiskFault(server)) return []
        return {
          ...about('server', address),
          why: `this coordination server has lately waited up to ${durationText(diskWaitMs)} for its disk, and a failover needs several writes`,
          remedy: `on ${hostOf(address)}: check the disks of dataDir and dataLogDir, and what else uses them (iostat -x 1)`,
        }
      }),
  },
  {
    name: 'coordination-tree-differs',
    ...LASTING_FAULT,
    find: ({ coordinationServers, furtherServers = [] }) =>
      [...coordinationServers, ...furtherServers]
        .filter(({ hasOtherTree }) => hasOtherTree)
        .map(({ address }) => ({
          ...about('server', address),
          why: "the data of this coordination server differs from its leader's, so their clients read different znodes",
          remedy: `if this lasts for more than a minute, follow "When the servers' data differs" in deploy/manual/zookeeper.md`,
          never: "delete a server's files, because either side may have the only copy of a write",
        })),
  },
  {
    name: 'coordination-slow',
    severity: 'unclear',
    check: 'notice',
    stopsSwitchover: false,
    find: facts => {
      if (!isOnlySlow(facts)) return []
      const why = `it seems to work, but the lock could not be read: ${NO_ANSWER.why}`
      const remedy = adviseOnSlowService(facts)
      const gist = 'no answer from the coordination service'
      return [{ ...about('server'), why, remedy, gist }]
    },
  },
  {
    name: 'not-formatted',
    severity: 'error',
    check: { severity: 'error', key: 'ha.zookeeper.parent-znode' },
    stopsSwitchover: true,
    find: facts => {
      const { nameservice } = facts
      if (electionOf(facts)?.isFormatted !== false || usesOtherEnsemble(facts)) return []
      const gist = 'the znode of the controllers is missing'
      const elsewhere = nameFormatHosts(facts)
      if (isParentAwaited(facts)) {
        const why = `it has lost the znode of the controllers of ${nameservice}. No failover is possible until it is created again`
        const remedy = `${zkfcCmd('baton', '-formatZK')}${elsewhere ?? ' on one host'}: the controllers continue by themselves`
        return [{ ...about('server'), why, remedy, gist }]
      }
      const isBaton = facts.nameNodes.some(({ controller }) => reportOf(controller))
      const format = `${zkfcCmd('baton', '-formatZK')}${isBaton ? '' : ` (Hadoop's own: ${zkfcCmd('hdfs', '-formatZK')})`}`
      const why = `it has no znode for the controllers of ${nameservice}`
      const remedy =
        `if the nameservice is new: ${format}${elsewhere ?? ''}. Otherwise compare its name, ha.zookeeper.quorum and` +
        ' ha.zookeeper.parent-znode with the files of all NameNodes. If one is misspelt, correct it, and do not format.' +
        " If all are right, check the servers' dataDir. Only if that data is lost: stop the controllers, format as above, and start the controller of the last active NameNode first"
      return [{ ...about('server'), why, remedy, gist }]
    },
  },
])

export const COORDINATION_SERVER_RULES = defineRules([
  {
    name: 'wrong-coordination',
    severity: 'warning',
    check: (_, { coordinationServers }) => ({
      severity: 'warning',
      key: coordinationServers.some(({ mode }) => mode !== null)
        ? 'ha.zookeeper.parent-znode'
        : 'ha.zookeeper.quorum',
    }),
    stopsSwitchover: false,
    find: facts =>
      usesOtherEnsemble(facts) ? [{ ...about('server'), ...explainOtherEnsemble(facts) }] : [],
  },
  {
    name: 'coordination-server-down',
    severity: 'warning',
    check: showUnlessSilent,
    stopsSwitchover: false,
    find: facts => {
      if (facts.election?.kind === 'silent' && !isOnlySlow(facts)) return []
      return facts.coordinationServers.flatMap(member => {
        const { address, answer } = member
        if (answer.kind === 'silent') {
          const why = `this coordination server does not answer${isLate(answer) ? ' in time' : `: ${answer.why}`}`
          // A service that is only slow could lose its majority by the restart.
          const wait = isOnlySlow(facts) ? 'check again first, and only if this lasts: ' : ''
          return [
            {
              ...about('server', address),
              why,
              remedy: wait + adviseRecovery(facts, 'server', member),
            },
          ]
        }
        if (!isOut(member) || hasDiskFault(member)) return []
        return [{ ...about('server', address), ...explainNotServing(facts, member) }]
      })
    },
  },
])

/** Only the host of one of its NameNodes can format a nameservice. Undefined if this may be one. */
function nameFormatHosts({ nameNodes, hosts }: NameserviceFacts): string | undefined {
  const own = nameNodes.map(({ host }) => host)
  const isOwn = hosts?.some(one => one.isLocal && one.names.some(name => own.includes(name)))
  return isOwn === false ? ` on ${[...new Set(own)].join(' or ')}` : undefined
}
