/** Reads with which JournalNodes and servers each NameNode and each controller runs. */
import { fetchKeys, JOURNAL_STATUS, parseJournalNodes, type WebEndpoint } from '@baton/hadoop'
import { parseQuorumUri } from '@baton/journal'
import { formatAddress, isLoopback } from '@baton/runtime'
import type { MemberList, Places, QuorumPart } from '../core/facts/member-list.ts'
import { hostOf, isActive, portOf, reportOf, valueOf } from '../core/facts/answers.ts'
import type { Answer, NameNodeFacts } from '../core/facts/facts.ts'
import { toAnswer } from './answer-of.ts'
import { askBean } from './ask-bean.ts'
import type { NameNodeTools } from './name-nodes/ask-name-node.ts'
import { locate, type Viewpoint } from './hosts/shared-hosts.ts'

type Addresses = readonly string[]

/** The members that this host's site files name, and those that have been asked. */
export interface KnownMembers {
  readonly configured: Readonly<Record<QuorumPart, Addresses>>
  readonly asked: Readonly<Record<QuorumPart, Addresses>>
  /** The only configured coordination server, if further ones were found. It may stand for all. */
  readonly onlyServer: string | undefined
  /** The asked addresses of each configured name that stands for several servers. */
  readonly sharedNames?: Readonly<Record<string, Addresses>>
  /** The asked servers that vote, and those that run as observers. */
  readonly voters: Addresses
  readonly observers: Addresses
}

interface ReportedList extends Pick<MemberList, 'part' | 'party'> {
  readonly node: NameNodeFacts
  readonly answer: Answer<Addresses>
}

type ListTools = Pick<NameNodeTools, 'web' | 'cache'> & Viewpoint

const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
const NOT_REPORTED = {
  kind: 'withheld',
  cause: 'notAsked',
  why: 'it does not report that',
} as const

/** Returns the lists, in which every asked member has the address under which it was asked. */
export async function askPartyLists(
  tools: ListTools,
  nodes: readonly NameNodeFacts[],
  { configured, asked, onlyServer, sharedNames = {}, voters, observers }: KnownMembers,
): Promise<readonly MemberList[]> {
  const running = nodes.filter(
    ({ status }) => status.kind !== 'silent' && asked.journalnode.length > 0,
  )
  const ofNameNodes = running.map(async (node): Promise<ReportedList> => {
    const query = askNameNode(tools, node, asked.journalnode)
    const answer = await tools.cache.orLast(`list of ${node.id}`, query)
    return { part: 'journalnode', party: 'namenode', node, answer }
  })
  const all = [...(await Promise.all(ofNameNodes)), ...nodes.flatMap(readController)]
  const places = await locate(tools, [
    ...asked.journalnode,
    ...asked.server,
    ...all.flatMap(({ node, answer }) => [node.address, ...(valueOf(answer) ?? [])]),
  ])
  const spell = speller(all, asked, places)
  // A load balancer has the address of no server, and a name in the DNS has those of several.
  const standsForAll = (address: string): boolean =>
    address === onlyServer &&
    !isLoopback(hostOf(address)) &&
    [...voters, ...observers].filter(one => places.isSame(one, address)).length !== 1
  // If the NameNodes answer calls, but no web port does, a firewall or a proxy is in the way.
  const isWebHidden = running.every(({ lastTxid }) => lastTxid.kind !== 'answered')
  return all.map(told => {
    const { part, party, node } = told
    const list = { part, party, name: node.id }
    const expand = (one: ReportedList): Addresses => {
      const named = valueOf(one.answer) ?? []
      if ([...named, ...spell(one)].some(standsForAll)) return asked.server
      const value = named.flatMap(address => sharedNames[address] ?? address)
      return spell({ ...one, answer: { kind: 'answered', value } })
    }
    const addresses = expand(told)
    // Names of another network say nothing about the servers that this host sees.
    const isForeign = part === 'server' && !addresses.some(one => asked.server.includes(one))
    const answer = isForeign ? NOT_REPORTED : told.answer
    if (answer.kind === 'answered') return { ...list, addresses }
    const isLasting = answer.kind === 'withheld' && (answer.cause !== undefined || isWebHidden)
    return {
      ...list,
      addresses: expand({ ...told, answer: { kind: 'answered', value: configured[part] } }),
      unknown: { why: answer.why, isLasting },
    }
  })
}

async function askNameNode(
  tools: ListTools,
  { webUrl: url = '', lastTxid, software }: NameNodeFacts,
  known: Addresses,
): Promise<Answer<Addresses>> {
  // The txid comes from the same bean, so a second attempt would only wait again.
  if (lastTxid.kind !== 'answered') return lastTxid
  const web = { access: tools.web, url }
  const bean = await toAnswer(askBean(web, JOURNAL_STATUS))
  if (bean.kind !== 'answered') return bean
  const reported = parseJournalNodes(String(bean.value[JOURNAL_STATUS.attribute]))
  if (reported.length === 0) return NOT_REPORTED
  // The reference NameNode reports names.
  if (software?.implementation === 'baton') return { kind: 'answered', value: reported }
  const { isSame } = await locate(tools, [...known, ...reported])
  const areKnown = reported.every(
    address => !isLoopback(hostOf(address)) && known.some(one => isSame(one, address)),
  )
  return { kind: 'answered', value: areKnown ? reported : await askNames(tools, web, reported) }
}

/** The reported IP addresses may be outdated or translated. A transition resolves the names anew. */
async function askNames(
  tools: ListTools,
  web: WebEndpoint,
  reported: Addresses,
): Promise<Addresses> {
  const key = `${web.url} ${reported.join()}`
  const { cache } = tools
  const names = await cache.reuse('journalNodeNames', key, async () => {
    const keys = await fetchKeys(web, SHARED_EDITS)
    return keys.ok ? journalNodesIn(keys.value.get(SHARED_EDITS)?.value ?? '') : undefined
  })
  if (names === undefined) cache.forget('journalNodeNames', other => other === key)
  // One name may stand for all JournalNodes.
  return names?.length === reported.length ? names : reported
}

function journalNodesIn(uri: string): Addresses {
  try {
    return parseQuorumUri(uri.trim()).all.map(formatAddress)
  } catch (error) {
    if (error instanceof RangeError) return []
    throw error
  }
}

/** Hadoop's controller does not report its servers, and uses no JournalNodes. */
function readController(node: NameNodeFacts): readonly ReportedList[] {
  if (node.controller?.answer.kind !== 'answered') return []
  const members = reportOf(node.controller)?.members
  const journalNodes = members?.journalNodes ?? []
  const tell = (part: QuorumPart, value: Addresses | undefined): ReportedList => {
    return { part, party: 'zkfc', node, answer: value ? { kind: 'answered', value } : NOT_REPORTED }
  }
  return [
    tell('server', members?.servers),
    ...(journalNodes.length > 0 ? [tell('journalnode', journalNodes)] : []),
  ]
}

/** Returns a function that writes a list so that one member has the same address in all lists. */
function speller(
  all: readonly ReportedList[],
  asked: KnownMembers['asked'],
  { isHere, isSame }: Places,
): (told: ReportedList) => Addresses {
  // In the list of another host, a loopback address means that host.
  const read = ({ node, answer }: ReportedList): Addresses =>
    (valueOf(answer) ?? []).map(address =>
      isLoopback(hostOf(address)) && !isHere(node.address)
        ? `${hostOf(node.address)}:${portOf(address)}`
        : address,
    )
  const spellings = [...asked.journalnode, ...asked.server, ...all.flatMap(read)]
  const unify = (told: ReportedList): Addresses =>
    read(told).map(address =>
      asked[told.part].includes(address)
        ? address
        : (spellings.find(one => isSame(one, address)) ?? address),
    )
  const writer = all.find(({ party, node }) => party === 'namenode' && isActive(node))
  const written = writer ? unify(writer) : []
  // If all parties have other names for all JournalNodes, they use another network.
  const isTranslated =
    written.length === asked.journalnode.length &&
    !all.flatMap(unify).some(one => asked.journalnode.includes(one))
  const translate = (address: string): string =>
    (isTranslated && asked.journalnode[written.indexOf(address)]) || address
  return told => unify(told).map(translate)
}
