/** `baton check` prints the findings of all nameservices in one list, so each has to name its own. */
import { isAbout, isAtNameNode, listNameservices, named, type Subject } from '../subjects.ts'
import { mergeAlike, type Finding } from './findings.ts'

/** These rules read the facts of this host, and advise commands that act on its NameNode. */
const OF_OWN_NAMENODE = ['namenode-not-supervised', 'public-key']

/** `own` are the NameNodes of this host. */
export function nameNameservices(
  findings: readonly Finding[],
  own: readonly Subject[],
): readonly Finding[] {
  const located = findings.map(one =>
    OF_OWN_NAMENODE.includes(one.rule) && one.subjects === undefined && own.length > 0
      ? { ...one, ...named(own) }
      : one,
  )
  return mergeAlike(located, identifyShared).map(one => ({ ...one, why: label(one) + one.why }))
}

/** Nameservices share hosts, JournalNodes and servers. A fault there that reads alike appears once. */
function identifyShared({ rule, severity, key, why, remedy, subjects = [] }: Finding): unknown {
  const places = subjects.map(one => [one.kind, one.id, isAtNameNode(one) && one.nameservice])
  return [rule, severity, key, why, remedy, places]
}

function label(finding: Finding): string {
  const names = listNameservices(finding)
  // Such a finding begins with the name already.
  if (names.length === 0 || isAbout(finding, 'nameservice', names[0])) return ''
  const hosts = new Set(finding.subjects?.filter(isAtNameNode).flatMap(({ host }) => host ?? []))
  const where = hosts.size === 0 ? '' : `, on ${[...hosts].join(' and ')}`
  return `nameservice${names.length === 1 ? '' : 's'} ${names.join(' and ')}${where}: `
}
