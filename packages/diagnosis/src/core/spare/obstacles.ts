/**
 * Decides whether a cluster can spare a host, or some of its daemons. `baton ok-to-stop`, `adopt` and
 * `fence test --really` all ask `findObstacles`. What is not seen to remain counts as lost.
 */
import { cmd } from '@baton/runtime'
import { ABANDONED_JOURNALS } from '../known-keys.ts'
import { NOUNS, QUORUMS, SEE_STATUS } from './cluster.ts'
import type { ClusterView, Loss, NameNodeView, Nameservice } from './cluster.ts'
import type { Obstacle, OtherJournal } from './cluster.ts'
import { requireMajority, tally } from './majority.ts'

type Rule = (nameservice: Nameservice, loss: Loss) => readonly Obstacle[]

const OF_STOP = [keepMajorities, requireOneActive, requireService, keepActive, keepLastDataNode]
const OF_RESCUE = [keepOwnMajority, keepActive, keepState]
const RULES: Readonly<Record<Loss['purpose'], readonly Rule[]>> = {
  stop: OF_STOP,
  fence: [...OF_STOP, requireHealthCheck],
  restart: [...OF_RESCUE, requireOneActive, requireFinalized],
  rescue: OF_RESCUE,
}

const QUORUM_KEYS = { journalnode: 'dfs.namenode.shared.edits.dir', server: 'ha.zookeeper.quorum' }

const ADMIT_DAEMON =
  "Allow the daemon's account in security.ha.service.protocol.acl, or let it read /jmx of the NameNodes. With Kerberos, check its keytab and the KDC."
export const ADVICE_ON_RIGHTS: Readonly<Record<Loss['purpose'], string>> = {
  stop: `Use the account of this host's NameNode or JournalNode: ${cmd`sudo -u hdfs baton ok-to-stop`}`,
  fence: `Use the NameNode's account: put ${cmd`sudo -u hdfs`} before this command.`,
  restart: ADMIT_DAEMON,
  rescue: ADMIT_DAEMON,
}

export const UPGRADING: Obstacle = {
  text: 'An upgrade of HDFS is not finalized.',
  remedy: 'Complete the upgrade and finalize it, or roll it back.',
}

export function findObstacles(cluster: ClusterView, loss: Loss): readonly Obstacle[] {
  const ofNameservices = cluster.nameservices.flatMap(one =>
    RULES[loss.purpose]
      .flatMap(rule => rule(one, loss))
      .map(obstacle => ({ ...obstacle, nameservice: one.name })),
  )
  return [...ofNameservices, ...cluster.otherJournals.flatMap(one => keepJournal(one, loss))]
}

function keepMajorities(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  const all = QUORUMS.flatMap((part): readonly Obstacle[] => {
    const members = nameservice[part]
    if (members === undefined) return []
    if (members.length > 0) return requireMajority({ part, members }, loss)
    const text = `${QUORUM_KEYS[part]} is missing or cannot be used, so no ${NOUNS[part]} was asked.`
    return [
      {
        kind: 'unseen',
        text,
        remedy: `Use the NameNodes' site files, and run ${cmd`baton check`}.`,
      },
    ]
  })
  // Without an active NameNode, `requireOneActive` names the cause of an unchecked majority.
  return listActive(nameservice).length === 0 ? all.filter(({ risk }) => risk === undefined) : all
}

/** A restart takes seconds, so only a quorum that loses a voter matters. */
function keepOwnMajority(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  return QUORUMS.flatMap(part => {
    const quorum = { part, members: nameservice[part] ?? [] }
    const { lostCount, voterCount } = tally(quorum, loss)
    // HDFS serves without a coordination service, but the active NameNode exits without its journal.
    const isHarmless = lostCount === 0 || (part === 'server' && lostCount === voterCount)
    return isHarmless ? [] : requireMajority(quorum, loss)
  })
}

function keepJournal({ id, members, writer }: OtherJournal, loss: Loss): readonly Obstacle[] {
  if (writer === 'abandoned' || !loss.parts.includes('journalnode')) return []
  const wayOut =
    writer === 'unknown'
      ? ` If no NameNode uses that journal any more, add ${id} to ${ABANDONED_JOURNALS.key}.`
      : ''
  return requireMajority({ part: 'journalnode', members }, loss).map(obstacle => ({
    ...obstacle,
    text: `The JournalNode also keeps the journal ${id}. ${obstacle.text}`,
    remedy: `${obstacle.remedy} For that journal, commands need its NameNodes' site files.${wayOut}`,
  }))
}

function requireOneActive(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  const { nameNodes } = nameservice
  const [active, second] = listActive(nameservice)
  if (second !== undefined)
    return [{ text: 'Several NameNodes say that they are active.', remedy: SEE_STATUS }]
  if (active?.isInSafeMode) {
    const remedy = 'Run this command again when safe mode has ended.'
    return [{ text: 'The active NameNode is in safe mode.', remedy }]
  }
  if (active !== undefined || nameNodes.length === 0) return []
  const denial = nameNodes.find(node => node.denial !== undefined)?.denial
  const obstacle =
    denial === undefined
      ? { text: 'No NameNode says that it is active.', remedy: SEE_STATUS }
      : deny(`ask which NameNode is active (${denial})`, loss)
  const isBlind = nameNodes.every(({ state, isHere }) => !state && !isHere)
  return [isBlind ? { ...obstacle, risk: 'unverified' } : obstacle]
}

function requireService(nameservice: Nameservice): readonly Obstacle[] {
  return listActive(nameservice).flatMap(({ id, whyNotServing }) =>
    whyNotServing ? { text: `${id} is active, but ${whyNotServing}.`, remedy: SEE_STATUS } : [],
  )
}

function requireHealthCheck(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  return listActive(nameservice)
    .filter(({ isHealthHidden }) => isHealthHidden)
    .map(({ id }) => deny(`run the health check of ${id}`, loss))
}

function requireFinalized({ nameNodes }: Nameservice): readonly Obstacle[] {
  return nameNodes.some(({ isUpgrading }) => isUpgrading) ? [UPGRADING] : []
}

function keepActive(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  if (!stopsRole(loss)) return []
  return nameservice.nameNodes
    .filter(node => node.isHere && hasRole(node))
    .map(({ id }) => ({
      kind: 'active',
      text: `${id} on ${loss.purpose === 'fence' ? 'the same' : 'this'} host is the active NameNode.`,
      remedy: adviseOnRole(nameservice, loss),
    }))
}

function adviseOnRole({ nameNodes }: Nameservice, { purpose }: Loss): string {
  if (purpose === 'restart' || purpose === 'rescue')
    return `Do the other hosts first. Then run ${cmd`baton switchover`} as the NameNode's account.`
  const others = nameNodes.filter(node => !node.isHere)
  if (others.length === 0) return 'Add a NameNode on another host, or plan for an outage of HDFS.'
  if (!others.some(canTakeOver)) {
    return `No NameNode on another host is seen to be ready. When ${cmd`baton status`} shows one, run ${cmd`baton switchover`}.`
  }
  return others.some(({ controller }) => controller)
    ? `First run ${cmd`sudo -u hdfs baton switchover`}.`
    : `First make another NameNode active with ${cmd`baton haadmin -failover`}.`
}

/** A NameNode always restarts as a standby, so it must be known to be one. */
function keepState({ nameNodes }: Nameservice, { parts }: Loss): readonly Obstacle[] {
  if (!parts.includes('namenode')) return []
  const own = nameNodes.filter(node => node.isHere && !hasRole(node))
  return own.flatMap(({ id, state, fault }): readonly Obstacle[] => {
    if (state === undefined) return [{ text: `${id} ${fault}.`, remedy: SEE_STATUS }]
    if (state !== 'observer') return []
    const text = `${id} is an observer, and would restart as a standby.`
    const remedy = `Run ${cmd`hdfs haadmin -transitionToStandby ${id}`}, and make it an observer again afterwards.`
    return [{ kind: 'unsupported', text, remedy }]
  })
}

function keepLastDataNode({ dataNodes = [] }: Nameservice, loss: Loss): readonly Obstacle[] {
  const { purpose, isWholeHost, running = [] } = loss
  // A DataNode may register under a name that does not lead to its host.
  const lostCount = Math.max(
    dataNodes.filter(({ isHere }) => isHere).length,
    running.filter(kind => kind === 'datanode').length,
  )
  if (!isWholeHost || dataNodes.length === 0 || lostCount < dataNodes.length) return []
  const text = 'The host has the last live DataNode, so no file could be read or written.'
  const byParts =
    purpose === 'stop' ? ' To accept that outage, name the other parts of this host instead.' : ''
  const remedy = `Start a DataNode on another host, and wait until ${cmd`hdfs fsck /`} shows enough replicas.${byParts}`
  return [{ kind: 'datanode', text, remedy }]
}

function deny(action: string, { purpose }: Loss): Obstacle {
  return { text: `This caller may not ${action}.`, remedy: ADVICE_ON_RIGHTS[purpose] }
}

export function listActive({ nameNodes }: Nameservice): readonly NameNodeView[] {
  return nameNodes.filter(({ state }) => state === 'active')
}

export function stopsRole({ parts }: Loss): boolean {
  return parts.includes('namenode') || parts.includes('zkfc')
}

export function canTakeOver({ state, fault, controller }: NameNodeView): boolean {
  return state === 'standby' && fault === undefined && controller?.fault === undefined
}

function hasRole({ state, controller }: NameNodeView): boolean {
  return state === 'active' || controller?.holdsLock === true
}
