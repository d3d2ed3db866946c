/** Advice for JournalNodes and coordination servers that do not answer. */
import { batonCmd, hdfsCmd, withSudo } from '@baton/hadoop/cluster-commands'
import { causeOf, hostOf, isRefused, mayServeOthers, whyNot } from '../../facts/answers.ts'
import { commandOn, commandTo, commandToRestart, runsJava } from '../advice/commands.ts'
import type { AnswerAt } from '../evidence/evidence.ts'
import type { Daemon, NameserviceFacts } from '../../facts/facts.ts'
import { refusesNewWriter } from '../../standing/journal-node.ts'
import { mayBeLeaving } from '../../spare/lists.ts'
import { NOUNS } from '../../spare-text/words.ts'
import { lacksMajority } from '../../spare/majority.ts'
import { adviseBeforeStart, adviseInsteadOfStart, verbFor } from '../advice/silent-daemons.ts'

/** Hadoop's JournalNode cannot fill an empty journal. A copy that lags could outvote an acknowledged edit. */
export const COPY_JOURNAL = `run ${hdfsCmd('dfsadmin', '-rollEdits')}, and copy the directory of the journal, with its owner, from a JournalNode that ${batonCmd('status')} shows with the newest txid`

/** Says how a JournalNode gets a new journal in place of one that cannot be used. */
export function adviseNewJournal(facts: NameserviceFacts, host: string): string {
  const move = 'move the directory of the journal out of dfs.journalnode.edits.dir'
  return runsJava(facts, 'journalnode', host)
    ? `stop the JournalNode, ${move}, ${COPY_JOURNAL}`
    : `${move}, and Baton's JournalNode copies everything from the others`
}

/** Returns the advice for a member that needs something other than a start or a restart. */
function adviseOtherwise(
  facts: NameserviceFacts,
  daemon: Daemon,
  member: AnswerAt,
): string | undefined {
  const host = hostOf(member.address)
  const cause = causeOf(member.answer)
  const part = daemon === 'server' ? daemon : 'journalnode'
  if (
    (isRefused(member.answer) || mayServeOthers(member.answer)) &&
    mayBeLeaving(facts, part, member.address)
  )
    return `first make the lists of the ${NOUNS[part]}s agree. Start only those that the wanted list has: ${commandTo(facts, 'start', daemon, host)}`
  if (cause === 'diskFull') return `on ${host}: free some space on its disk`
  if (cause === 'rejectsTicket')
    return `on ${host}: run ${withSudo('root', batonCmd('check'))}, which tests its keytab. Also compare the clocks of both hosts`
  if (cause === 'outOfService') return adviseOnUnusableJournal(facts, member)
  return adviseInsteadOfStart(facts, daemon, host, member.answer)
}

/** A journal may be replaced only if the other JournalNodes are a majority, and so have all edits. */
function adviseOnUnusableJournal(facts: NameserviceFacts, { address, answer }: AnswerAt): string {
  const { journalNodes = [] } = facts
  const hasCopies = !lacksMajority(journalNodes, refusesNewWriter)
  const restart = commandToRestart(facts, 'journalnode', hostOf(address))
  const onDamage = hasCopies
    ? adviseNewJournal(facts, hostOf(address))
    : `move nothing, because it may hold the only copy of an edit: first bring back the other JournalNodes`
  const error = hasCopies ? 'the cause' : `the cause (${whyNot(answer)})`
  return `on ${hostOf(address)}: correct ${error}, such as a mount, a permission or a segment that was copied in. Only if a file is damaged or was restored from a backup, ${onDamage}. Then ${restart}`
}

export function adviseRecovery(facts: NameserviceFacts, daemon: Daemon, member: AnswerAt): string {
  const verb = verbFor(member.answer)
  const more = verb === 'start' ? 'if it exits again' : 'if it still does not answer'
  const command = commandOn(facts, verb, daemon, hostOf(member.address))
  const first = adviseBeforeStart(facts, [member.answer])
  return adviseOtherwise(facts, daemon, member) ?? `${first}${command}; ${more}, see its log`
}

/**
 * Returns the advice for several members. `lead` introduces the commands that start them. `check`
 * replaces the usual words of `adviseBeforeStart`.
 */
export function adviseStarts(
  facts: NameserviceFacts,
  daemon: Daemon,
  members: readonly AnswerAt[],
  lead: string,
  check?: string,
): string {
  const plain = members.filter(member => adviseOtherwise(facts, daemon, member) === undefined)
  const commandFor = ({ address, answer }: AnswerAt): string =>
    commandTo(facts, verbFor(answer), daemon, hostOf(address))
  const commands = [...new Set(plain.map(commandFor))].map(command => {
    const list = plain.filter(member => commandFor(member) === command)
    return `${command} on ${list.map(({ address, answer }) => `${address} (${whyNot(answer)})`).join(', ')}`
  })
  const first =
    check ??
    adviseBeforeStart(
      facts,
      plain.map(({ answer }) => answer),
    )
  return [
    ...(commands.length === 0 ? [] : [`${first}${lead}: ${commands.join('; ')}`]),
    ...new Set(members.flatMap(member => adviseOtherwise(facts, daemon, member) ?? [])),
  ].join('. ')
}
