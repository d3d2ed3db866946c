/** Finds the obstacles before a step changes anything. A check refuses and goes on, for one list. */
import { cmd, commaList, parseAddress } from '@baton/runtime'
import { findLogin } from '@baton/host/access/accounts'
import { must } from '@baton/host/access/commands'
import { CLIENT_PORT } from '../plan/layout.ts'
import {
  checkServing,
  hasZnode,
  isJournalOfEarlierAttempt,
  journalExists,
  ownsZnode,
} from './cluster.ts'
import { checkInstallation, SERVER_DATA } from './install.ts'
import { checkNameNodeStart, withNewFiles } from './name-node.ts'
import { checkRestart, findRunningDaemon, locksDirectories, lockedDirectories } from './restarts.ts'
import { mergeSiteFiles } from './site-files.ts'
import { STATE_DIRECTORY, type Step } from './step.ts'

export async function checkHost(step: Step): Promise<void> {
  const { plan } = step
  const isConverting = !plan.isNew && plan.role === 'nn1'
  const [hasNameNode, hasDataNode] = [await step.runs('namenode'), await step.runs('datanode')]
  if (plan.isNew && (hasNameNode || hasDataNode)) {
    step.refuse(
      `HDFS runs on this host, but these steps are for a new cluster. Run ${cmd`baton init`} on the NameNode's host, without --new.`,
    )
  } else if (!isConverting && hasNameNode) {
    step.refuse(`A NameNode runs on this host. Name its host first in ${cmd`baton init`}.`)
  }
  if (hasDataNode && !(await step.exists(plan.conf))) {
    step.refuse(`${plan.conf} does not exist. Correct CONF in ${plan.directory}/plan.sh.`)
  }
  await checkRestart(step, 'datanode')
  await checkRestart(step, 'secondarynamenode')
  if (await step.isDone('installed')) return
  await checkKeytabs(step)
  if (!(await step.hasReplacedFiles())) await checkFreePorts(step)
  if (plan.isNameNode && plan.ownsFencing) await checkFencingLogin(step)
  if (isConverting) await checkSingleNameNode(step)
  // The remaining checks need the new files.
  if (!(await mergeSiteFiles(step))) return
  await checkInstallation(step)
  if (!(await step.isDone('owns-daemons'))) await checkNoDaemonData(step)
  await checkDataNodeStorage(step)
  if (!plan.isNameNode) return
  await withNewFiles(step, async conf => {
    await checkNameNodeStart(step, conf)
    if (!isConverting) await checkEmptyNameDirectories(step)
    else if (hasNameNode) await checkNamespace(step, conf)
  })
  if (plan.role === 'nn1' && plan.serverHosts.length === 0 && !(await ownsZnode(step)))
    await checkZooKeeper(step)
}

async function checkKeytabs(step: Step): Promise<void> {
  const { host, plan } = step
  for (const [reader, keytab] of plan.keytabs) {
    const as = await findLogin(host, reader)
    if (as && (await host.run(['test', '-r', keytab], { as })).code === 0) continue
    step.refuse(
      `${reader} cannot read ${keytab}. Create it with the principals that ${plan.directory}/steps.txt lists.`,
    )
  }
}

async function checkFreePorts(step: Step): Promise<void> {
  const { folder, role, hasJournal, hasServer, isNameNode, journalPort, controllerPort, rpcPort } =
    step.plan
  if (hasJournal && (await step.listens(folder, journalPort))) {
    step.refuse(
      `This host already has a JournalNode. Choose another host with ${cmd`baton init --journalnodes`}.`,
    )
  }
  if (hasServer && (await step.listens(folder, CLIENT_PORT))) {
    step.refuse(
      `This host already has a ZooKeeper server. To use it, run ${cmd`baton init`} with --zookeeper.`,
    )
  }
  for (const port of [
    ...(isNameNode ? [controllerPort] : []),
    ...(role === 'nn2' ? [rpcPort] : []),
  ]) {
    if (await step.listens(folder, port))
      step.refuse(`${role} and its controller need port ${port}. Stop the program that uses it.`)
  }
}

async function checkNoDaemonData(step: Step): Promise<void> {
  const { hasJournal, hasServer, nameservice } = step.plan
  const journal = `${(await step.directories('journal'))[0]}/${nameservice}`
  if (hasJournal && (await step.exists(journal))) {
    step.refuse(`This host has the data of a JournalNode in ${journal}. Choose another host.`)
  }
  if (hasServer && (await step.exists(`${SERVER_DATA}/version-2`))) {
    step.refuse(
      `This host has the data of a ZooKeeper server in ${SERVER_DATA}. To use that server, run ${cmd`baton init`} with --zookeeper.`,
    )
  }
}

async function checkZooKeeper(step: Step): Promise<void> {
  const { quorum, znode } = step.plan
  for (const server of commaList(quorum.replace(/\/.*/, ''))) {
    const { host, port } = parseAddress(server, CLIENT_PORT)
    if (!(await step.listens(host, port))) continue
    if (!(await hasZnode(step, znode))) return
    return step.refuse(
      `Your ZooKeeper already has ${znode}. If no other cluster uses it, run: ${cmd`baton zkcli -server ${quorum} deleteall ${znode}`}`,
    )
  }
  step.refuse(`No ZooKeeper answers at ${quorum}. Start it.`)
}

/** The controllers regularly run harmless commands through this login. A forced command would run instead. */
async function checkFencingLogin(step: Step): Promise<void> {
  const { account, role, host1, host2 } = step.plan
  const remedy = `or give ${cmd`baton init`} another method with -D dfs.ha.fencing.methods=METHOD`
  if (/\/(?:nologin|false)$/.test(step.given.login.shell)) {
    step.refuse(`sshfence needs a login shell for ${account}. Set one, ${remedy}.`)
  }
  const peer = role === 'nn2' ? host1 : host2
  const [address] = await step.given.runtime.network.resolve(peer)
  const { stdout } = await step.host.run([
    'sshd',
    '-T',
    '-C',
    `user=${account},host=${peer},addr=${address}`,
  ])
  if (/^forcecommand\s(?!none$)/m.test(stdout)) {
    step.refuse(
      `sshd has a ForceCommand for ${account}, so sshfence would not work. Remove it, ${remedy}.`,
    )
  }
}

/** The files may have been edited since the DataNode was started. */
async function checkDataNodeStorage(step: Step): Promise<void> {
  if ((await findRunningDaemon(step, 'datanode'))?.user !== step.plan.account) return
  const used = await lockedDirectories(step, 'datanode')
  const named = await step.realDirectories('data')
  if (used.every(directory => named.includes(directory))) return
  step.refuse(
    `The DataNode uses ${used.join(' ')}, but its files say ${named.join(' ')}. Set dfs.datanode.data.dir to the directories in use.`,
  )
}

async function checkSingleNameNode(step: Step): Promise<void> {
  const { account, webPort, host1, oldAddress } = step.plan
  const daemon = await findRunningDaemon(step, 'namenode')
  if (daemon === undefined)
    return step.refuse(
      'No NameNode runs on this host. Start it, because it must write a checkpoint.',
    )
  if (daemon.user !== account)
    step.refuse(
      `The NameNode runs as ${daemon.user}, not as ${account}. Run ${cmd`baton init`} again, with --user.`,
    )
  if (webPort > 0 && !(await step.listens(host1, webPort))) {
    step.refuse(
      `The NameNode's web port is not ${webPort}, so the conversion would move it. Set dfs.namenode.http-address or https-address, and run ${cmd`baton init`} again.`,
    )
  }
  await checkRestart(step, 'namenode')
  await checkServing(step, oldAddress)
}

async function checkNamespace(step: Step, conf: string): Promise<void> {
  const { host } = step
  const more = { HADOOP_CONF_DIR: conf }
  if ((await journalExists(step, more)) && !(await isJournalOfEarlierAttempt(step, more))) {
    step.refuse(
      'The JournalNodes have edits from an earlier attempt. Run "step undo" on all hosts, and begin again.',
    )
  }
  const named = await step.realDirectories('name')
  if (!(await locksDirectories(step, 'namenode', named))) {
    const used = await lockedDirectories(step, 'namenode')
    return step.refuse(
      `The NameNode uses ${used.join(' ')}, but its files say ${named.join(' ')}. Set dfs.namenode.name.dir to the directories in use.`,
    )
  }
  let neededMb = 0
  for (const directory of named) {
    const hasRollback = (await host.list(`${directory}/current`)).some(name =>
      name.startsWith('fsimage_rollback'),
    )
    if (hasRollback || (await step.exists(`${directory}/previous`))) {
      step.refuse(`An upgrade of HDFS is not finalized in ${directory}. Finalize it first.`)
    }
    // du exits with 1 if the NameNode removes a file meanwhile, but still prints the sum.
    neededMb += 2 * Number.parseInt((await host.run(['du', '-sm', `${directory}/current`])).stdout)
  }
  const freeMb = Number(
    /\d+/.exec(await must(host, ['df', '-m', '--output=avail', STATE_DIRECTORY])),
  )
  if (!(freeMb > neededMb))
    step.refuse(`The backup needs up to ${neededMb} MB in ${STATE_DIRECTORY}. Make room there.`)
}

export async function checkEmptyNameDirectories(step: Step): Promise<void> {
  const { nameservice, role } = step.plan
  for (const directory of await step.directories('name')) {
    const { type = 'directory' } = (await step.host.stat(directory)) ?? {}
    if (type === 'directory' && (await step.host.list(directory)).length === 0) continue
    step.refuse(
      `${directory} is not empty, and may belong to another NameNode. Give ${cmd`baton init`} an empty directory for this host: -D dfs.namenode.name.dir.${nameservice}.${role}=DIRECTORY`,
    )
  }
}

/** Refuses unless the JournalNodes and coordination servers of the other hosts answer. */
export async function checkOtherDaemons(step: Step, remedy: string): Promise<void> {
  const { hosts, folder, journalHosts, serverHosts, journalPort } = step.plan
  for (const host of hosts.filter(one => one !== folder)) {
    if (journalHosts.includes(host) && !(await step.listens(host, journalPort))) {
      step.refuse(`No JournalNode answers at ${host}:${journalPort}. ${remedy}`)
    } else if (serverHosts.includes(host) && !(await step.listens(host, CLIENT_PORT))) {
      step.refuse(`No coordination server answers at ${host}:${CLIENT_PORT}. ${remedy}`)
    }
  }
}
