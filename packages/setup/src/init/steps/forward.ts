/** The steps towards two NameNodes, apart from `convert.ts`. None formats a NameNode or deletes data. */
import { batonCmd, hdfsCmdAt } from '@baton/hadoop/cluster-commands'
import { maskedUnit } from '@baton/host/units/masked-unit'
import { maskedUnitsFor, unitsFor } from '@baton/host/daemons/starter'
import { CommandFailure } from '@baton/runtime/command-errors'
import { launcherOf } from '../../operations/hadoop-script.ts'
import { UNIT_PATH } from '../plan/environment.ts'
import { checkEmptyNameDirectories, checkHost } from './checks.ts'
import { awaitBlocks, awaitEqualStandby, awaitService, baton, createZnode } from './cluster.ts'
import { hasZnode, hdfsOf, isNn1Active, journalExists, nameNodeTool } from './cluster.ts'
import { standbyZnode, zkcli } from './cluster.ts'
import { checkDirectories, createDirectories, installAll, uninstall } from './install.ts'
import { setNameDirectoriesAside, startController, startNameNode } from './name-node.ts'
import {
  finishStop,
  locksDirectories,
  readDaemonRecord,
  restartDataNode,
  retireSecondary,
} from './restarts.ts'
import { checkUnit, recordSecondary, startWithUnit, stop } from './restarts.ts'
import type { Step } from './step.ts'

/** An exit code of Hadoop's `BootstrapStandby`. It follows a manual activation without the copied edits. */
const LOGS_UNAVAILABLE = 6

/** Lists what this host's first step would refuse, while no host has been changed. */
export async function check(step: Step): Promise<void> {
  if ((await step.isDone('prepare')) || (await step.isDone('edits-shared')))
    return step.say('This host was set up before')
  if (await step.isDone('converting'))
    throw new CommandFailure('"step convert" has not reached its end on this host. Repeat it.')
  await checkHost(step)
  step.endChecks()
  await step.say('Nothing on this host stands in the way')
}

/** Installs the files, and starts Baton's daemons. A single NameNode keeps serving meanwhile. */
export async function prepare(step: Step): Promise<void> {
  await checkHost(step)
  step.endChecks()
  await recordSecondary(step)
  // If this step was killed and the conversion went on, nn1 needs the daemons of this host.
  if (!(await step.isDone('installed')) || !(await journalExists(step)))
    step.onFailure = returnToEarlierFiles
  await step.once('installed', installAll)
  await restartDataNode(step)
  step.onFailure = undefined
  await retireSecondary(step)
}

/** Only its restart shows whether a DataNode accepts the new files, such as the keys that nn2 inherits. */
async function returnToEarlierFiles(step: Step): Promise<void> {
  await step.unmark('installed')
  await uninstall(step)
  if (!(await readDaemonRecord(step, 'datanode'))) return
  await finishStop(step)
  await restartDataNode(step)
  await step.say(
    `The DataNode runs with its earlier files. If its log blames a new key, provide what that key needs, or remove it from the site files in ${step.plan.directory}.`,
  )
}

async function requirePrepared(step: Step): Promise<void> {
  if (!(await step.isDone('prepare')))
    throw new CommandFailure('Run "step prepare" on this host first.')
}

/** Starts nn1 of a new cluster. */
export async function start(step: Step): Promise<void> {
  await requirePrepared(step)
  if (!(await step.exists(`${(await step.directories('name'))[0]}/current/VERSION`))) {
    throw new CommandFailure(
      `The NameNode is not formatted yet. The command is in ${step.plan.directory}/steps.txt.`,
    )
  }
  await createZnode(step)
  await startNameNode(step)
  await startController(step)
  await awaitService(step)
}

/** Starts nn2. Its controller comes last, so that nn2 cannot become active before it knows the blocks. */
export async function standby(step: Step): Promise<void> {
  const { host1, host2, rpcPort } = step.plan
  await requirePrepared(step)
  if (!(await isNn1Active(step)))
    throw new CommandFailure(`nn1 is not active. Finish the steps on ${host1} first.`)
  await step.once('bootstrapped', async () => {
    await abandonCopy(step)
    await checkEmptyNameDirectories(step)
    step.endChecks()
    await step.say('Copying the namespace from nn1')
    step.onFailure = abandonCopy
    await step.mark('bootstrapping')
    const ran = await nameNodeTool(step, ['-bootstrapStandby', '-nonInteractive'])
    const remedy = `The JournalNodes have not delivered all edits since nn1's last checkpoint. Write a new one with "${hdfsCmdAt(`${host1}:${step.plan.rpcPort}`, 'dfsadmin')}" and -safemode enter, -saveNamespace and -safemode leave.`
    await step.require(ran, ran.code === LOGS_UNAVAILABLE ? remedy : '')
  })
  step.onFailure = undefined
  const mark = standbyZnode(step)
  if ((await zkcli(step, 'create', mark)).code !== 0 && !(await hasZnode(step, mark))) {
    await step.say(
      `${mark} could not be created, so "step undo" on ${host1} will not notice an nn2 that is only stopped`,
    )
  }
  await startNameNode(step)
  await awaitBlocks(step, `${host2}:${rpcPort}`, 'Run "step prepare" on every DataNode\'s host.')
  if ((await step.run(['systemctl', '-q', 'is-active', 'baton-zkfc'])).code !== 0)
    await awaitEqualStandby(step)
  await startController(step)
  await step.say('Waiting until a failover would work')
  await step.until(
    180,
    `Both NameNodes run, but a failover would not work. ${batonCmd('status')} says why.`,
    async () => (await baton(step, ['status'])).code === 0,
  )
}

/** Clears away an unfinished copy of the namespace. The tool of a killed run may still be writing it. */
async function abandonCopy(step: Step): Promise<void> {
  if (!(await step.isDone('bootstrapping'))) return
  await stop(step, 'namenode')
  await setNameDirectoriesAside(step)
  await step.unmark('bootstrapping')
}

/** Starts a DataNode of a new cluster. */
export async function datanode(step: Step): Promise<void> {
  const { host, plan } = step
  await requirePrepared(step)
  if (!(await step.listens(plan.host1, plan.rpcPort)))
    throw new CommandFailure(`nn1 does not run. Finish the steps on ${plan.host1} first.`)
  const [unit] = await unitsFor(host, 'datanode')
  if (unit) await checkUnit(step, 'datanode', unit.name)
  else if (!(await step.runs('datanode')))
    step.refuseAll((await maskedUnitsFor(host, 'datanode')).map(maskedUnit))
  await checkDirectories(step, await step.directories('data'))
  step.endChecks()
  await createDirectories(step, 'data')
  await step.say('Starting the DataNode')
  if (unit) await startWithUnit(step, 'datanode', unit.name)
  else if (!(await step.runs('datanode'))) {
    // With runuser, the DataNode gets the limits that limits.conf gives to its account.
    const env = await step.accountVariables()
    const asLogin = ['runuser', '-u', plan.account, '--', 'env', `PATH=${env['PATH']}`]
    const command = [...asLogin, ...(await launcherOf(host, hdfsOf(step))), 'start', 'datanode']
    await step.require(step.run(command, { env: { ...env, PATH: UNIT_PATH } }))
  }
  const directories = await step.realDirectories('data')
  await step.until(300, 'The DataNode has not opened its directories. See its log.', () =>
    locksDirectories(step, 'datanode', directories),
  )
}
