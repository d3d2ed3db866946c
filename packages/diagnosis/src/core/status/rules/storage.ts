/** The rules for the images and edits that the NameNodes store. */
import { hdfsCmd, hdfsCmdAt } from '@baton/hadoop/cluster-commands'
import { durationText } from '@baton/runtime'
import { isCheckpointOverdue } from '@baton/zkfc'
import { about } from '../../subjects.ts'
import { listActive, valueOf } from '../../facts/answers.ts'
import { dfsadminOn } from '../advice/commands.ts'
import type { NameNodeFacts } from '../../facts/facts.ts'
import { PASSING_FAULT, LASTING_FAULT, defineRules } from './rule.ts'

/**
 * Without `-fs`, the commands go to every NameNode: they fail if one is down, and end the safe mode
 * of a standby that has just started. A safe mode that is already on must not be ended either.
 */
function adviseSave({ address, safeMode }: NameNodeFacts): string {
  if (valueOf(safeMode) !== '') return ''
  const steps = '-safemode enter, then with -saveNamespace, then with -safemode leave'
  return `. To make one now, while clients cannot write, run ${hdfsCmdAt(address, 'dfsadmin')} with ${steps}`
}

export const STORAGE_RULES = defineRules([
  {
    name: 'name-directory-failed',
    ...LASTING_FAULT,
    find: ({ nameNodes }) =>
      nameNodes
        .filter(node => node.failedDirectories?.length)
        .map(node => ({
          ...about('namenode', node.id),
          why: `it has given up ${node.failedDirectories?.join(' and ')} after an error, so the copy of the namespace there is out of date`,
          remedy: `on ${node.host}: correct the error that the log of ${node.id} names, and run ${dfsadminOn(node, '-restoreFailedStorage true')}. The copy is complete again after the next checkpoint`,
        })),
  },
  {
    name: 'rolling-upgrade',
    severity: 'notice',
    check: 'notice',
    stopsSwitchover: false,
    find: facts =>
      listActive(facts).flatMap(({ id, upgradeSinceMs }) =>
        upgradeSinceMs === undefined
          ? []
          : {
              ...about('namenode', id),
              why: `a rolling upgrade began ${durationText(Math.max(0, facts.atMs - upgradeSinceMs))} ago. Until it is finalized, the DataNodes keep deleted blocks on their disks`,
              remedy: `only when all daemons are upgraded, and you will not go back: ${hdfsCmd('dfsadmin', '-rollingUpgrade finalize')}`,
            },
      ),
  },
  {
    name: 'checkpoint-overdue',
    ...PASSING_FAULT,
    logs: 'standbys',
    find: facts =>
      listActive(facts).flatMap(node => {
        const { id, checkpoint } = node
        if (checkpoint === undefined || !isCheckpointOverdue(checkpoint)) return []
        const { ageMs, txnCount, periodMs } = checkpoint
        return {
          ...about('namenode', id),
          why:
            `its last checkpoint is ${durationText(ageMs)} old, although one is due every ${durationText(periodMs)}.` +
            ` ${txnCount} edits have gathered since, which fill the JournalNodes and slow down the start of a NameNode`,
          remedy:
            'a standby makes checkpoints and uploads them, the first one a period after its start. Check that one runs, and search' +
            ` its log for "Exception in doCheckpoint"${adviseSave(node)}`,
          never: 'delete edits by hand: the NameNodes need all of them to start',
        }
      }),
  },
])
