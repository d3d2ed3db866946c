/** The routines that stop and start daemons, and keep their files. */

/** The orders of Hadoop's `stop-dfs.sh` and `start-dfs.sh`, and those of Ambari and Cloudera. */
const STOP_ORDERS = [
  ['nameNodes', 'dataNodes', 'journalNodes', 'controllers', 'servers'],
  ['controllers', 'nameNodes', 'dataNodes', 'journalNodes', 'servers'],
  ['dataNodes', 'controllers', 'nameNodes', 'journalNodes', 'servers'],
]
const START_ORDERS = [
  ['servers', 'nameNodes', 'dataNodes', 'journalNodes', 'controllers'],
  ['servers', 'journalNodes', 'dataNodes', 'controllers', 'nameNodes'],
  ['servers', 'journalNodes', 'nameNodes', 'controllers', 'dataNodes'],
]

export const unitsOf = (site, ...groups) => groups.flatMap(group => [...site[group].values()])
const hostsOf = site => [...new Set(site.units.map(({ host }) => host))]

/** Enters safe mode and saves the namespace, or does less than that. */
export async function prepareStop(operator) {
  const { random } = operator
  if (random.chance(0.35)) return
  operator.enterSafeMode()
  await operator.pause()
  if (random.chance(0.7)) await operator.saveNamespace()
}

/** Stops all daemons: host by host, service by service, or in any order. */
export async function shutDown(operator) {
  const { site, random } = operator
  const how = random.pick(['hosts', 'services', 'daemons'])
  if (how === 'daemons') return operator.stopInAnyOrder(site.units)
  const steps =
    how === 'hosts'
      ? operator.shuffle(hostsOf(site)).map(host => () => operator.powerOff(host))
      : random.pick(STOP_ORDERS).map(group => () => operator.stop(...unitsOf(site, group)))
  for (const step of steps) {
    await step()
    await operator.pause()
  }
}

/** Starts all daemons, except those of the host `absent`. */
export async function startUp(operator, absent) {
  const { site, random } = operator
  const how = random.pick(['hosts', 'services', 'daemons'])
  const batches = {
    hosts: () => operator.shuffle(hostsOf(site)).map(host => operator.unitsOn(host)),
    services: () => random.pick(START_ORDERS).map(group => unitsOf(site, group)),
    daemons: () => operator.shuffle(site.units).map(unit => [unit]),
  }
  for (const batch of batches[how]()) {
    for (const unit of operator.shuffle(batch)) if (unit.host !== absent) operator.start(unit)
    await operator.pause()
  }
  await operator.untilServing()
}

async function coldStart(operator) {
  await prepareStop(operator)
  await shutDown(operator)
  await startUp(operator)
}

/** One host does not return until HDFS has served without it. */
async function coldStartWithoutHost(operator) {
  const { site, random, sim } = operator
  const { nodes, methods } = site.options
  const canFenceAbsent = methods.length > 1 || methods[0] !== 'sshfence'
  const names = canFenceAbsent ? [...nodes, ...site.journalHosts] : operator.standbyIds
  const absent = sim.host(random.pick(names))
  await prepareStop(operator)
  // `sshfence` alone fails for an absent host. Hadoop's parts then return only if the breadcrumb
  // does not name that host, so it must not get the role during the shutdown.
  if (!canFenceAbsent) await operator.powerOff(absent)
  await shutDown(operator)
  if (absent.up) absent.crash()
  await startUp(operator, absent)
  operator.powerOn(absent)
}

/** Restarts a NameNode, with or without its controller. Some tools move the role away first. */
export async function restartNameNode(operator, id, { failsOver = true } = {}) {
  const { site, random } = operator
  const units = [site.nameNodes.get(id), ...(random.chance(0.5) ? [site.controllers.get(id)] : [])]
  const successor = random.pick(operator.standbyIds)
  if (failsOver && operator.active.id === id) await operator.failOverTo(successor)
  await operator.stopInAnyOrder(units)
  await operator.startInAnyOrder(units)
  await operator.untilServing()
}

/** Restarts daemons other than NameNodes, one at a time. */
export async function restartEach(operator, units) {
  for (const unit of operator.shuffle(units)) {
    await operator.stop(unit)
    await operator.pause()
    operator.start(unit)
    if (unit.part === 'server' || unit.part === 'journalnode') await operator.untilQuorums()
    await operator.untilServing()
    if (unit.part === 'journalnode') await operator.rollEdits()
  }
}

async function rollingRestart(operator) {
  const { site, random } = operator
  const groups = ['servers', 'journalNodes', 'controllers', 'dataNodes', 'nameNodes']
  for (const group of operator.shuffle(groups).slice(random.int(groups.length))) {
    if (group !== 'nameNodes') await restartEach(operator, unitsOf(site, group))
    else
      for (const id of operator.shuffle(site.options.nodes))
        await restartNameNode(operator, id, { failsOver: random.chance(0.5) })
  }
}

async function rollingReboot(operator) {
  const { site, random } = operator
  for (const host of operator.shuffle(hostsOf(site))) {
    const successor = random.pick(operator.standbyIds)
    if (random.chance(0.5) && operator.active.id === host.name) await operator.failOverTo(successor)
    await operator.powerOff(host)
    await operator.pause()
    operator.powerOn(host)
    await operator.untilQuorums()
    await operator.untilServing()
    await operator.rollEdits()
  }
}

/** A checkpoint by hand. Sometimes the controllers are restarted during its safe mode. */
async function checkpoint(operator) {
  const { site, random } = operator
  operator.enterSafeMode()
  await operator.saveNamespace()
  const controllers = unitsOf(site, 'controllers').filter(() => random.chance(0.6))
  await operator.stopInAnyOrder(controllers)
  await operator.startInAnyOrder(controllers)
  operator.leaveSafeMode()
}

export const RESTARTS = {
  coldStart,
  coldStartWithoutHost,
  rollingRestart,
  rollingReboot,
  checkpoint,
}
