/** The steps towards two NameNodes. No step formats a NameNode or deletes any data. */
import { launcherOf } from '../../host/hadoop-script.ts'
import { unitsFor } from '../../host/starter.ts'
import { checkEmptyNameDirectories, checkHost, checkOtherDaemons } from './checks.ts'
import {
  awaitBlocks,
  awaitEqualStandby,
  baton,
  checkpoint,
  createZnode,
  hasZnode,
} from './cluster.ts'
import { hdfsOf, isNn1Active, journalExists, leaveSafeMode, nameNodeTool } from './cluster.ts'
import { standbyMark, zkcli } from './cluster.ts'
import { createDirectories, installAll, restoreFiles, uninstall } from './install.ts'
import { setNameDirectoriesAside, startNameNode } from './name-node.ts'
import {
  finishStop,
  holds,
  recall,
  remember,
  restartDataNode,
  retireSecondary,
} from './restarts.ts'
import { startAsBefore, startWithUnit, stop } from './restarts.ts'
import { failure, STATE, type Step } from './step.ts'

/** Lists what this host's first step would refuse, while no host has been changed. */
export async function check(step: Step): Promise<void> {
  if ((await step.isDone('prepare')) || (await step.isDone('edits-shared')))
    return step.say('This host was set up before')
  await checkHost(step)
  step.endChecks()
  await step.say('Nothing on this host stands in the way')
}

/** Installs the files, and starts Baton's daemons. A single NameNode keeps serving meanwhile. */
export async function prepare(step: Step): Promise<void> {
  await checkHost(step)
  step.endChecks()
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
  await step.host.remove(`${STATE}/done/installed`)
  await uninstall(step)
  if (!(await recall(step, 'datanode'))) return
  await finishStop(step)
  await restartDataNode(step)
  await step.say(
    `The DataNode runs with its earlier files. If its log blames a new key, provide what that key needs, or remove it from the site files in ${step.plan.directory}.`,
  )
}

/** Turns the single NameNode into nn1. Until the JournalNodes have its edits, a failure undoes that. */
export async function convert(step: Step): Promise<void> {
  const { oldAddress, host2 } = step.plan
  await step.once('edits-shared', async () => {
    await checkHost(step)
    await checkOtherDaemons(step, 'Run "step prepare" there first, and open that port.')
    step.endChecks()
    // After a killed run, the files are the new ones, and only the first record fits the old ones.
    if (!(await step.hasReplacedFiles())) await remember(step, 'namenode')
    step.onFailure = returnToSingleNameNode
    await installAll(step)
    await step.once('znode', createZnode)
    await step.say('HDFS is unavailable from now until the end of this step')
    await checkpoint(step, oldAddress)
    await stop(step, 'namenode')
    await backUp(step)
    await step.say('Copying the edits to the JournalNodes')
    await step.require(nameNodeTool(step, ['-initializeSharedEdits', '-nonInteractive']))
  })
  step.defersInterrupt = true
  step.onFailure = () =>
    step.say(
      `HDFS MAY STILL BE DOWN. To return to the single NameNode instead, run "step undo" on ${host2}, and then here.`,
    )
  await startNameNode(step)
  await startController(step)
  step.defersInterrupt = false
  await retireSecondary(step)
  await restartDataNode(step)
  await awaitService(step)
  await step.say('HDFS is available again')
}

async function returnToSingleNameNode(step: Step): Promise<void> {
  await step.say('Returning to the single NameNode')
  await restoreFiles(step)
  await finishStop(step)
  if (await step.runs('namenode')) await leaveSafeMode(step)
  else await startAsBefore(step, 'namenode')
  await uninstall(step)
  if (step.inSafeMode) await awaitBlocks(step, step.plan.oldAddress)
}

async function backUp(step: Step): Promise<void> {
  const backup = `${STATE}/backup-${await step.timeStamp()}`
  await step.say(`Copying the NameNode's directories to ${backup}`)
  await step.require(step.run(['mkdir', backup]))
  for (const directory of await step.directories('name')) {
    await step.require(step.run(['cp', '-a', '--parents', `${directory}/current`, backup]))
  }
  await step.require(step.run(['find', backup, '-exec', 'sync', '{}', '+']))
}

async function requirePrepared(step: Step): Promise<void> {
  if (!(await step.isDone('prepare'))) throw failure('Run "step prepare" on this host first.')
}

async function startController(step: Step): Promise<void> {
  await step.say('Starting the controller')
  await step.mark('controller')
  await step.systemctl('enable', '--now', 'baton-zkfc')
}

async function awaitService(step: Step): Promise<void> {
  await step.until(300, 'nn1 does not become active. baton status says why.', () =>
    isNn1Active(step),
  )
  await awaitBlocks(step, `${step.plan.host1}:${step.plan.rpcPort}`)
}

/** Starts nn1 of a new cluster. */
export async function start(step: Step): Promise<void> {
  await requirePrepared(step)
  if (!(await step.exists(`${(await step.directories('name'))[0]}/current/VERSION`))) {
    throw failure(
      `The NameNode is not formatted yet. The command is in ${step.plan.directory}/steps.txt.`,
    )
  }
  await step.once('znode', createZnode)
  await startNameNode(step)
  await startController(step)
  await awaitService(step)
}

/** Starts nn2. Its controller comes last, so that nn2 cannot become active before it knows the blocks. */
export async function standby(step: Step): Promise<void> {
  const { host1, host2, rpcPort } = step.plan
  await requirePrepared(step)
  if (!(await isNn1Active(step)))
    throw failure(`nn1 is not active. Finish the steps on ${host1} first.`)
  await step.once('bootstrapped', async () => {
    await checkEmptyNameDirectories(step)
    step.endChecks()
    await step.say('Copying the namespace from nn1')
    step.onFailure = setNameDirectoriesAside
    await step.require(nameNodeTool(step, ['-bootstrapStandby', '-nonInteractive']))
  })
  step.onFailure = undefined
  const mark = standbyMark(step)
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
    'Both NameNodes run, but a failover would not work. baton status says why.',
    async () => (await baton(step, ['status'])).code === 0,
  )
}

/** Starts a DataNode of a new cluster. */
export async function datanode(step: Step): Promise<void> {
  const { host, plan } = step
  await requirePrepared(step)
  if (!(await step.listens(plan.host1, plan.rpcPort)))
    throw failure(`nn1 does not run. Finish the steps on ${plan.host1} first.`)
  await createDirectories(step, 'data')
  await step.say('Starting the DataNode')
  const [unit] = await unitsFor(host, 'datanode')
  if (unit) await startWithUnit(step, 'datanode', unit.name)
  else if (!(await step.runs('datanode'))) {
    await step.require(
      step.asAccount([...(await launcherOf(host, hdfsOf(step))), 'start', 'datanode']),
    )
  }
  const directories = await step.directories('data')
  await step.until(300, 'The DataNode has not opened its directories. See its log.', () =>
    holds(step, 'datanode', directories),
  )
}
