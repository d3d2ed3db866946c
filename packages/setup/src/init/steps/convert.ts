/** Turns the single NameNode into nn1. Until the JournalNodes have its edits, a failure undoes that. */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { CommandFailure } from '@baton/runtime/command-errors'
import { checkHost, checkOtherDaemons } from './checks.ts'
import { awaitBlocks, awaitService, checkpoint, createZnode } from './cluster.ts'
import { hasBeenActive, leaveSafeMode, mayFormatAgain, nameNodeTool } from './cluster.ts'
import { installAll, restoreFiles, uninstall } from './install.ts'
import { nameNodeUnitOf, startController, startNameNode } from './name-node.ts'
import { finishStop, recordDaemon, restartDataNode, retireSecondary } from './restarts.ts'
import { recordSecondary, startAsBefore, startWithUnit, stop } from './restarts.ts'
import { STATE_DIRECTORY, type Step } from './step.ts'

export async function convert(step: Step): Promise<void> {
  await recoverFromKilledRun(step)
  await step.once('edits-shared', shareEdits)
  step.defersInterrupt = true
  step.onFailure = startAnyway
  await startNameNode(step)
  await startController(step)
  step.defersInterrupt = false
  await retireSecondary(step)
  await restartDataNode(step)
  await awaitService(step)
  await step.say('HDFS is available again')
}

/** The mark `converting` names the NameNode's process for as long as that may go on serving. */
async function shareEdits(step: Step): Promise<void> {
  await checkHost(step)
  await checkOtherDaemons(step, 'Run "step prepare" there first, and open that port.')
  step.endChecks()
  // With the new files, only the first record fits the old ones.
  if (!(await step.hasReplacedFiles())) await recordDaemon(step, 'namenode')
  await recordSecondary(step)
  await step.mark('converting', await step.nameNodeProcess())
  step.onFailure = returnToSingleNameNode
  await installAll(step)
  await createZnode(step)
  await step.say('HDFS is unavailable from now until the end of this step')
  await checkpoint(step, step.plan.oldAddress)
  await step.mark('converting')
  await stop(step, 'namenode')
  await backUp(step)
  await step.say('Copying the edits to the JournalNodes')
  const force = (await mayFormatAgain(step)) ? ['-force'] : []
  await step.mark('sharing-edits', step.plan.id)
  await step.require(
    nameNodeTool(step, ['-initializeSharedEdits', '-nonInteractive', ...force]),
    force.length > 0 ? 'If it fails again, run "step undo" on all hosts, and begin again.' : '',
  )
}

async function isSameNameNode(step: Step): Promise<boolean> {
  return (await step.textOfMark('converting')) === (await step.nameNodeProcess())
}

/** Does the clean-up that a killed run has missed, so that the step can begin as the first time. */
async function recoverFromKilledRun(step: Step): Promise<void> {
  if (!(await step.isDone('converting')) || (await step.isDone('edits-shared'))) return
  const hasNewFiles = await step.hasReplacedFiles()
  if (hasNewFiles && (await wasContinuedByHand(step))) return step.mark('edits-shared')
  step.defersInterrupt = true
  step.onFailure = returnToSingleNameNode
  // This NameNode is exiting, or has read the new files, or is the tool that copies the edits.
  if (hasNewFiles && !(await isSameNameNode(step))) await stop(step, 'namenode')
  await returnToSingleNameNode(step)
  step.onFailure = undefined
  step.defersInterrupt = false
}

/** Once a NameNode has been active with the JournalNodes, nn1's own directories may lack changes. */
async function wasContinuedByHand(step: Step): Promise<boolean> {
  if (await isSameNameNode(step)) return false
  // The operator may also have copied the edits, for example after a kill during the backup.
  if (await step.listens(step.plan.controllerHost1, step.plan.controllerPort)) return true
  const wasActive = await hasBeenActive(step)
  if (wasActive !== undefined) return wasActive
  throw new CommandFailure(
    `No majority of the JournalNodes has reported its epoch, so this step cannot see whether nn1 has been active. Repair what "${batonCmd('journal ls')}" reports.`,
  )
}

async function returnToSingleNameNode(step: Step): Promise<void> {
  await step.say('Returning to the single NameNode')
  try {
    await restoreFiles(step)
  } finally {
    // The site files return first, and with the new ones the NameNode would only be a standby.
    await finishStop(step)
    await leaveSafeMode(step)
    await startAsBefore(step, 'namenode')
  }
  await uninstall(step)
  const wasRestarted = !(await isSameNameNode(step))
  await step.unmark('converting')
  if (wasRestarted) await awaitBlocks(step, step.plan.oldAddress)
}

/** It is too late to return, so systemd is told once more to run nn1 and its controller. */
async function startAnyway(step: Step): Promise<void> {
  await step.say(
    `HDFS MAY STILL BE DOWN. To return to the single NameNode instead, run "step undo" on ${step.plan.host2}, and then here.`,
  )
  await startWithUnit(step, 'namenode', await nameNodeUnitOf(step))
  await startController(step)
}

async function backUp(step: Step): Promise<void> {
  const backup = `${STATE_DIRECTORY}/backup-${await step.timeStamp()}`
  await step.say(`Copying the NameNode's directories to ${backup}`)
  await step.require(step.run(['mkdir', backup]))
  for (const directory of await step.realDirectories('name')) {
    const copied = await step.run(['cp', '-a', '--parents', `${directory}/current`, backup])
    // If half a backup has filled the disk, the clean-up needs that room for the earlier files.
    if (copied.code !== 0) await step.run(['rm', '-rf', backup])
    await step.require(copied)
  }
  await step.require(step.run(['find', backup, '-exec', 'sync', '{}', '+']))
}
