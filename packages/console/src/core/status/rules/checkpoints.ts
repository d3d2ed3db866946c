import { durationText } from '@baton/runtime'
import { isCheckpointOverdue } from '@baton/zkfc'
import type { Rule } from './rule.ts'

const SAVE = 'hdfs dfsadmin -safemode enter, then -saveNamespace, then -safemode leave'

export const CHECKPOINT_RULES: readonly Rule[] = [
  {
    name: 'checkpoint-overdue',
    severity: 'warning',
    find: ({ active }) =>
      active.flatMap(({ id, checkpoint }) => {
        if (checkpoint === undefined || !isCheckpointOverdue(checkpoint)) return []
        const { ageMs, txnCount, periodMs } = checkpoint
        return {
          about: id,
          why:
            `its last checkpoint is ${durationText(ageMs)} old, although one is due every ${durationText(periodMs)}.` +
            ` ${txnCount} edits have gathered since, which fill the JournalNodes and slow down the start of a NameNode`,
          remedy:
            'a standby makes checkpoints and uploads them, the first one a period after its start. Check that one runs, and search' +
            ` its log for "Exception in doCheckpoint". To make one now, while clients cannot write: ${SAVE}`,
          never: 'delete edits by hand: the NameNodes need all of them to start',
        }
      }),
  },
]
