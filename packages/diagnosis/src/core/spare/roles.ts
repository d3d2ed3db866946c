/** The checks of NameNodes and DataNodes that the table in `obstacles.ts` names. */
import { cmd } from '@baton/runtime'
import { SEE_STATUS } from './cluster.ts'
import type { ClusterView, Loss, NameNodeView, Nameservice, Obstacle } from './cluster.ts'
import { adviseDetour } from './observers.ts'

const ADMIT_DAEMON =
  "Allow the daemon's account in security.ha.service.protocol.acl, or let it read /jmx of the NameNodes. With Kerberos, check its keytab and the KDC."
export const ADVICE_ON_RIGHTS: Readonly<Record<'stop' | 'fence', string>> = {
  stop: `Use the account of this host's NameNode or JournalNode: ${cmd`sudo -u hdfs baton ok-to-stop`}`,
  fence: `Use the NameNode's account: put ${cmd`sudo -u hdfs`} before this command.`,
}

export const UPGRADING: Obstacle = {
  text: 'An upgrade of HDFS is not finalized.',
  remedy: 'Complete the upgrade and finalize it, or roll it back.',
}

export function requireOneActive(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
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

export function requireService(nameservice: Nameservice): readonly Obstacle[] {
  return listActive(nameservice).flatMap(({ id, whyNotServing }) =>
    whyNotServing ? { text: `${id} is active, but ${whyNotServing}.`, remedy: SEE_STATUS } : [],
  )
}

export function requireHealthCheck(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  return listActive(nameservice)
    .filter(({ isHealthHidden }) => isHealthHidden)
    .map(({ id }) => deny(`run the health check of ${id}`, loss))
}

export function requireFinalized({ nameNodes }: Nameservice): readonly Obstacle[] {
  return nameNodes.some(({ isUpgrading }) => isUpgrading) ? [UPGRADING] : []
}

export function keepActive(
  nameservice: Nameservice,
  loss: Loss,
  cluster: ClusterView,
): readonly Obstacle[] {
  if (!stopsRole(loss)) return []
  return nameservice.nameNodes
    .filter(node => node.isHere && hasRole(node))
    .map(({ id }) => ({
      kind: 'active',
      text: `${id} on ${loss.purpose === 'fence' ? 'the same' : 'this'} host is the active NameNode.`,
      remedy: adviseOnRole(nameservice, loss, cluster),
    }))
}

function adviseOnRole(
  { nameNodes }: Nameservice,
  { purpose }: Loss,
  { isInPods }: ClusterView,
): string {
  if (purpose === 'restart' || purpose === 'rescue')
    return `Do the other hosts first. Then run ${cmd`baton switchover`} as the NameNode's account.`
  const others = nameNodes.filter(node => !node.isHere)
  if (others.length === 0) return 'Add a NameNode on another host, or plan for an outage of HDFS.'
  const observer = others.every(node => node.observer) ? others[0]?.observer : undefined
  if (observer !== undefined)
    return `An observer never takes over. As the HDFS superuser, first run ${observer.toStandby}`
  if (!others.some(canTakeOver)) {
    return `No NameNode on another host is seen to be ready. When ${cmd`baton status`} shows one, run ${cmd`baton switchover`}.`
  }
  if (!others.some(({ controller }) => controller))
    return `First make another NameNode active with ${cmd`baton haadmin -failover`}.`
  return isInPods
    ? `First run ${cmd`baton switchover`} in a controller's container.`
    : `First run ${cmd`sudo -u hdfs baton switchover`}.`
}

/** A NameNode must be known to restart in the state that it has now. */
export function keepState({ nameNodes }: Nameservice, { parts }: Loss): readonly Obstacle[] {
  if (!parts.includes('namenode')) return []
  const own = nameNodes.filter(node => node.isHere && !hasRole(node))
  return own.flatMap(({ id, state, fault, observer }): readonly Obstacle[] => {
    if (state === undefined) return [{ text: `${id} ${fault}.`, remedy: SEE_STATUS }]
    if (observer === undefined || observer.startsAsObserver) return []
    const text = `${id} is an observer, and would restart as a standby.`
    return [{ kind: 'unsupported', text, remedy: adviseDetour(observer) }]
  })
}

export function keepLastDataNode({ dataNodes = [] }: Nameservice, loss: Loss): readonly Obstacle[] {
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

export function keepSuccessor(
  { nameNodes }: Nameservice,
  { successor }: Loss,
): readonly Obstacle[] {
  return nameNodes
    .filter(({ id, isHere }) => id === successor && isHere)
    .map(({ id }) => ({
      text: `${id} runs on the same host`,
      remedy: 'Add a NameNode on another host.',
    }))
}

export function keepSingleNameNodes(
  { singleNameNodes = [] }: ClusterView,
  loss: Loss,
): readonly Obstacle[] {
  if (!loss.parts.includes('namenode')) return []
  return singleNameNodes.flatMap(({ nameservice, address }): readonly Obstacle[] => {
    if (address !== undefined) {
      const text = `The host has the only NameNode of this nameservice (${address}).`
      const remedy = `Give it a standby with ${cmd`baton init`}. Or plan for its outage, and stop that NameNode first.`
      return [{ kind: 'unseen', nameservice, text, remedy }]
    }
    // A stop finds a further NameNode in the process table.
    if (loss.running !== undefined) return []
    const text = 'This nameservice was not judged, because the site files do not name its NameNode.'
    return [
      { kind: 'unseen', nameservice, text, remedy: `Set dfs.namenode.rpc-address.${nameservice}.` },
    ]
  })
}

function deny(action: string, { purpose }: Loss): Obstacle {
  return {
    text: `This caller may not ${action}.`,
    remedy: purpose === 'stop' || purpose === 'fence' ? ADVICE_ON_RIGHTS[purpose] : ADMIT_DAEMON,
  }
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
