/** Advice for JournalNodes and coordination servers that do not answer. */
import { causeOf, hostOf, whyNot } from '../answers.ts'
import { adviseOnUnit, commandTo, verbFor } from '../commands.ts'
import type { Answer, Daemon } from '../facts.ts'
import type { View } from '../view.ts'

interface Member {
  readonly address: string
  readonly answer: Answer<unknown>
}

/** Returns the advice for a member that needs something other than a start or a restart. */
function adviseOtherwise(view: View, daemon: Daemon, member: Member): string | undefined {
  const host = hostOf(member.address)
  return causeOf(member.answer) === 'diskFull'
    ? `on ${host}: free some space on its disk`
    : adviseOnUnit(view, daemon, host, member.answer)
}

export function adviseRecovery(view: View, daemon: Daemon, member: Member): string {
  const verb = verbFor(member.answer)
  const more = verb === 'start' ? 'if it exits again' : 'if it still does not answer'
  const command = `on ${hostOf(member.address)}: ${commandTo(view, verb, daemon)}`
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
