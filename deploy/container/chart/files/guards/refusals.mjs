/** The changes that would harm an installation. Each rule compares what is wanted with what runs. */

/** Pods that differ in one of these keys cannot talk to each other. The values are the defaults. */
const SECURITY_KEYS = {
  'hadoop.security.authentication': 'simple',
  'hadoop.rpc.protection': 'authentication',
  'dfs.data.transfer.protection': 'none',
  'dfs.http.policy': 'HTTP_ONLY',
  'dfs.namenode.kerberos.principal': 'none',
}

export const isRestoreDue = (wanted, running) =>
  wanted.restore !== '' && wanted.restore !== running.restored && !wanted.stop.includes('namenode')

function* checkVolumes(wanted, running) {
  for (const prefix of running.prefixes.filter(each => each !== wanted.prefix)) {
    yield `The prefix cannot change, because the volumes have the old names. Set namePrefix="${prefix}".`
  }
  for (const [role, { name, replicas, storage, disks }] of Object.entries(wanted.roles)) {
    const old = running.roles[role]
    const dropped = old.claims.find(
      ({ disk, ordinal }) =>
        ordinal < replicas && disk?.startsWith('disk-') && !disks.includes(disk),
    )
    if (dropped !== undefined) {
      yield `A disk cannot be removed, because it may have the only replica of a block. Keep ${dropped.disk.replace('disk-', 'datanode.disks.')}.`
    } else if (old.storage !== undefined && old.storage !== storage) {
      yield `Kubernetes cannot change the storage of ${name}, which is ${old.storage}. Enlarge each claim yourself. To add a disk as values.yaml describes, or to give new claims the new values, first run: kubectl delete statefulset ${name} --cascade=orphan`
    }
  }
}

function* checkSite(wanted, { site, roles }) {
  if (site === undefined) return
  const nameservice = site['dfs.nameservices']
  if (nameservice !== wanted.nameservice) {
    yield `The nameservice cannot change, because the journal has its name. Set nameservice=${nameservice}.`
  }
  const journalNodes = site['dfs.namenode.shared.edits.dir'].split(';').length
  if (journalNodes !== wanted.roles.journalnode.replicas) {
    yield `The number of JournalNodes cannot change, because NameNodes with different lists could each find a majority. Set journalnode.replicas=${journalNodes}.`
  }
  const servers = site['ha.zookeeper.quorum'].split(',').length
  if (servers > wanted.roles.server.replicas) {
    yield `The ensemble cannot shrink, because it would lose its majority during the rollout. Set server.replicas=${servers}. Only if the new servers have never started, go back with --no-hooks.`
  }
  if (Object.values(roles).every(({ isStopped }) => isStopped)) return
  for (const [key, usual] of Object.entries(SECURITY_KEYS)) {
    const [from, to] = [site[key] ?? usual, wanted.site[key] ?? usual]
    if (from === to) continue
    yield `The values under kerberos and tls would change ${key} from ${from} to ${to}, and old pods could not talk to new ones. Keep the old setting, or first upgrade with only stop=[datanode,namenode,journalnode,server], and wait until the pods are gone.`
    return
  }
}

/** All pods and clients must know a NameNode for as long as it can become active. */
function* checkNameNodes(wanted, { site, roles }) {
  const count = Math.max(roles.namenode.replicas ?? 0, roles.namenode.pods.length)
  if (site === undefined || count === 0) return
  const { replicas } = wanted.roles.namenode
  const known = site[`dfs.ha.namenodes.${site['dfs.nameservices']}`].split(',').length
  if (replicas > known) {
    yield `Running pods and clients know only ${known} NameNodes, and could not follow a failover to another. First upgrade with namenode.replicas=${count} and namenode.listed=${replicas}. When all pods and clients have restarted, set namenode.replicas=${replicas}.`
  } else if (wanted.listed < count) {
    yield `The other pods must know a NameNode until it has stopped. First upgrade with namenode.replicas=${replicas} and namenode.listed=${count}. Then remove namenode.listed.`
  } else if (replicas > count) {
    if ([roles.journalnode, roles.namenode, roles.datanode].some(({ isRolling }) => isRolling)) {
      yield 'Some pods do not know the new NameNode yet. Wait for: kubectl rollout status statefulset'
    }
  }
}

function* checkDataNodes(wanted, { dataNodes: { count }, roles }) {
  const { replicas } = wanted.roles.datanode
  // Without any DataNode in the chart, they all run elsewhere.
  if (replicas < wanted.replication && replicas + count > 0) {
    yield `${replicas} DataNodes cannot hold the ${wanted.replication} replicas of a block. Raise datanode.replicas, or lower dfs.replication in common.hdfsSite. To stop the DataNodes, use the value stop.`
  } else if (replicas < count && (wanted.stop.length > 0 || !roles.namenode.set?.spec.replicas)) {
    yield `Set datanode.replicas=${count}. Lower it only while HDFS runs, because the NameNodes must move the blocks.`
  }
}

function* checkRestore(wanted, running) {
  if (!isRestoreDue(wanted, running)) return
  if (!running.roles.namenode.isStopped) {
    yield `The backup ${wanted.restore} cannot be restored while NameNodes run. Remove backup.restore, or first upgrade with stop=[datanode,namenode], and wait until the pods are gone.`
  } else if (!wanted.stop.includes('datanode')) {
    yield 'Keep stop=[datanode] until a NameNode is active. Otherwise a restore can delete the newer blocks.'
  }
}

/** Returns a message for each reason to refuse the change. */
export function findRefusals(wanted, running) {
  const rules = [checkVolumes, checkSite, checkNameNodes, checkDataNodes, checkRestore]
  return rules.flatMap(rule => [...rule(wanted, running)])
}
