import { type RecoveryPlan, planRecovery } from '@baton/journal/inspection/plan-recovery'
import { majorityOf } from '@baton/runtime'
import { InputError } from '@baton/runtime/command-errors'
import { printJson } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { askJournal } from './journal-run.ts'
import type { JournalRun } from './journal-run.ts'
import { printWarnings } from '../shared/io/cli-io.ts'

/**
 * `baton journal recover --dry-run`: predicts how the next active NameNode would recover the last
 * edit log segment. The command sends only read-only requests. The prediction can be wrong if the
 * JournalNodes have accepted an earlier recovery (`acceptRecovery`) that was never finished. A
 * NameNode would complete that earlier recovery, but read-only requests cannot detect it.
 */
export async function recover(run: JournalRun): Promise<number> {
  const { io, options } = run
  if (!options.dryRun) {
    const why = 'only a NameNode that becomes active can recover a segment'
    throw new InputError(`${why}:`, 'add --dry-run to see what it would do')
  }
  const { peers, answers, answered } = await askJournal(run, 1)
  for (const answer of answers) if ('why' in answer) printWarnings(io, [answer.why])
  const majority = majorityOf(peers.all.length)
  if (answered.length < majority) {
    const problem = `${answered.length} of ${peers.all.length} JournalNodes answered, but ${majority} are needed`
    const remedy = 'Start the others, or correct their addresses'
    io.stderr(`${problem}. ${remedy}\n`, { remedy })
    return EXIT.problem
  }
  const plan = planRecovery(answered)
  if (options.json) printJson(io, plan)
  else io.stdout(describe(plan))
  return plan.choice.kind === 'contradiction' ? EXIT.problem : EXIT.ok
}

function describe({ epoch, segmentTxid, choice, holders }: RecoveryPlan): string {
  const first = `The next writer would take epoch ${epoch} or a later one.\n`
  switch (choice.kind) {
    case 'nothing':
      return `${first}There is no segment to recover.\n`
    case 'contradiction':
      return `${first}It could not recover segment ${segmentTxid}: ${choice.why}.\n`
    case 'segment': {
      const { startTxId, endTxId, isInProgress } = choice.segment
      if (!isInProgress) return `${first}Segment ${startTxId}-${endTxId} is finalized already.\n`
      const from = holders.join(', ')
      return `${first}It would finalize segment ${startTxId}-${endTxId}, as ${from} has it.\n`
    }
  }
}
