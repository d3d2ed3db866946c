/** Advice for JournalNodes and coordination servers that do not answer. */
import { causeOf, hostOf, whyNot } from '../answers.ts'
import {
  adviseInsteadOfStart,
  commandOn,
  commandTo,
  commandToRestart,
  verbFor,
} from '../commands.ts'
import type { Answer, Daemon } from '../facts.ts'
import { lacksMajority, refusesNewWriter } from '../journal-faults.ts'
import type { View } from '../view.ts'

interface Member {
  readonly address: string
  readonly answer: Answer<unknown>
}

/** Returns the advice for a member that needs something other than a start or a restart. */
function adviseOtherwise(view: View, daemon: Daemon, member: Member): string | undefined {
  const host = hostOf(member.address)
  const cause = causeOf(member.answer)
  if (cause === 'diskFull') return `on ${host}: free some space on its disk`
  if (cause === 'outOfService') return adviseOnUnusableJournal(view, member)
  return adviseInsteadOfStart(view, daemon, host, member.answer)
}

/** A journal may be replaced only if the other JournalNodes are a majority, and so have all edits. */
function adviseOnUnusableJournal(view: View, { address, answer }: Member): string {
  const { journalNodes = [] } = view
  const hasCopies = !lacksMajority(journalNodes, refusesNewWriter)
  const restart = commandToRestart(view, 'journalnode', hostOf(address))
  const onDamage = hasCopies
    ? `move the directory of the journal out of dfs.journalnode.edits.dir, and Baton's JournalNode copies everything from the others`
    : `move nothing, because it may hold the only copy of an edit: first bring back the other JournalNodes`
  const error = hasCopies ? 'the cause' : `the cause (${whyNot(answer)})`
  return `on ${hostOf(address)}: correct ${error}, such as a mount, a permission or a segment that was copied in. Only if a file is damaged, ${onDamage}. Then ${restart}`
}

export function adviseRecovery(view: View, daemon: Daemon, member: Member): string {
  const verb = verbFor(member.answer)
  const more = verb === 'start' ? 'if it exits again' : 'if it still does not answer'
  const command = commandOn(view, verb, daemon, hostOf(member.address))
  return adviseOtherwise(view, daemon, member) ?? `${command}; ${more}, see its log`
}

/** Returns the advice for several members. `lead` introduces the commands that start them. */
export function adviseStarts(
  view: View,
  daemon: Daemon,
  members: readonly Member[],
  lead: string,
): string {
  const plain = members.filter(member => adviseOtherwise(view, daemon, member) === undefined)
  const commands = (['start', 'restart'] as const).flatMap(verb => {
    const list = plain.filter(({ answer }) => verbFor(answer) === verb)
    const listed = list.map(({ address, answer }) => `${address} (${whyNot(answer)})`)
    return listed.length === 0 ? [] : `${commandTo(view, verb, daemon)} on ${listed.join(', ')}`
  })
  return [
    ...(commands.length === 0 ? [] : [`${lead}: ${commands.join('; ')}`]),
    ...members.flatMap(member => adviseOtherwise(view, daemon, member) ?? []),
  ].join('. ')
}
