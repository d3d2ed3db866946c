/** The upgrades of Hadoop's guides "HDFS Rolling Upgrade" and "HDFS High Availability Using QJM". */
import { prepareStop, restartEach, restartNameNode, unitsOf } from './restarts.ts'

/** Stops the NameNodes and the DataNodes. The guides do not say whether the controllers stop too. */
export async function stopHdfs(operator) {
  const { site, random } = operator
  const controllers = random.chance(0.5) ? unitsOf(site, 'controllers') : []
  await operator.stopInAnyOrder([...unitsOf(site, 'nameNodes', 'dataNodes'), ...controllers])
}

/** Starts the NameNode `first`, copies its image to the others, and starts everything else. */
export async function startFrom(operator, first, option) {
  const { site, random } = operator
  if (random.chance(0.5)) operator.start(site.controllers.get(first))
  await operator.startNameNode(first, option)
  // Only the NameNode that has upgraded the journal may write until the others have its image.
  if (option === 'upgrade') operator.start(site.controllers.get(first))
  await operator.pause()
  for (const id of site.options.nodes.filter(other => other !== first)) {
    operator.bootstrapStandby(id)
    await operator.startNameNode(id)
  }
  await operator.startInAnyOrder(unitsOf(site, 'controllers', 'dataNodes'))
}

function installNextVersion(site) {
  const old = site.hadoopVersion
  site.hadoopVersion = old.replace(/\d+$/, patch => Number(patch) + 1)
  return old
}

/** The standbys restart first, and the active NameNode after a failover. */
async function restartNameNodes(operator) {
  for (const id of [...operator.standbyIds, operator.active.id]) await restartNameNode(operator, id)
}

/** Prepares a rolling upgrade, and goes on for `stepCount` steps. Returns the old version. */
async function beginRollingUpgrade(operator, stepCount) {
  const { site } = operator
  const image = await operator.finish(
    'rollingUpgrade prepare',
    operator.active.startRollingUpgrade(),
  )
  await operator.pause()
  for (const nameNode of operator.nameNodes) await operator.finish('tail', nameNode.tail())
  for (const directory of site.directories.values()) directory.rollbackImage = image
  const old = installNextVersion(site)
  await operator.untilServing()
  if (stepCount > 0) await restartNameNodes(operator)
  if (stepCount > 1) await restartEach(operator, site.dataNodes)
  return old
}

async function finalizeRollingUpgrade(operator) {
  await operator.finish('rollingUpgrade finalize', operator.active.finalizeRollingUpgrade())
  for (const directory of operator.site.directories.values()) {
    if (directory.rollbackImage.txid > directory.image.txid)
      directory.image = directory.rollbackImage
    directory.rollbackImage = undefined
  }
}

async function rollingUpgrade(operator) {
  await beginRollingUpgrade(operator, 2)
  await finalizeRollingUpgrade(operator)
}

async function rollingDowngrade(operator) {
  const { site, random } = operator
  const stepCount = random.pick([1, 2])
  site.hadoopVersion = await beginRollingUpgrade(operator, stepCount)
  if (stepCount > 1) await restartEach(operator, site.dataNodes)
  await restartNameNodes(operator)
  await finalizeRollingUpgrade(operator)
}

async function rollingRollback(operator) {
  const { site, random } = operator
  const old = await beginRollingUpgrade(operator, random.int(3))
  await operator.letClientsWork()
  const first = random.pick(site.options.nodes)
  await prepareStop(operator)
  await stopHdfs(operator)
  site.hadoopVersion = old
  site.clients.giveUpAfter(site.directories.get(first).rollbackImage.txid)
  await startFrom(operator, first, 'rollingRollback')
  await forceExitIfAdvised(operator)
}

/**
 * The DataNodes keep the blocks from the time of the rolling upgrade. If another NameNode than the
 * one with `-rollingUpgrade rollback` is active, it finds them, and its message advises `forceExit`.
 */
async function forceExitIfAdvised(operator) {
  const isDecided = ({ isInSafeMode, blocks }) => !isInSafeMode || blocks.futureBytes > 0
  await operator.until(
    () => !(operator.active && isDecided(operator.active)) && 'HDFS does not return by itself',
  )
  const { blocks } = operator.active
  if (blocks.futureBytes === 0) return
  await operator.sim.runFor(operator.random.between(1000, 10_000))
  operator.site.count('safemode forceExit')
  blocks.leaveSafeMode({ isForced: true })
}

/** An upgrade with downtime. Returns the NameNode that has run it, and the old version. */
async function beginUpgrade(operator) {
  const { site, random } = operator
  const first = random.pick(site.options.nodes)
  await prepareStop(operator)
  await stopHdfs(operator)
  const old = installNextVersion(site)
  await startFrom(operator, first, 'upgrade')
  const { txid } = site.directories.get(first).image
  await operator.untilServing()
  if (random.chance(0.5)) await operator.failOverTo(operator.standbyIds[0])
  return { first, old, txid }
}

async function upgrade(operator) {
  await beginUpgrade(operator)
  for (const { directory, runtime, state } of operator.nameNodes)
    await operator.finish('finalizeUpgrade', directory.finalizeUpgrade(runtime, state === 'active'))
  for (const dataNode of operator.site.dataNodes) dataNode.finalizeUpgrade()
}

async function rollback(operator) {
  const { site } = operator
  const { first, old, txid } = await beginUpgrade(operator)
  await operator.letClientsWork()
  await prepareStop(operator)
  await stopHdfs(operator)
  site.hadoopVersion = old
  await operator.run('namenode -rollback', runtime => site.directories.get(first).rollBack(runtime))
  site.clients.giveUpAfter(txid)
  for (const dataNode of site.dataNodes) dataNode.rollBack()
  await startFrom(operator, first)
}

export const UPGRADES = { rollingUpgrade, rollingDowngrade, rollingRollback, upgrade, rollback }
