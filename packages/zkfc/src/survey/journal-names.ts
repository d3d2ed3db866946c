/**
 * Predicts whether our NameNode can resolve its JournalNodes when it becomes active. Baton goes on
 * with a remembered address if the name servers fail, but a NameNode does not.
 */
import { COMMON_KEYS, fatalJournalLookups, namesToLookUp, readSearchDomains } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { isMajority, NetworkError, within } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import type { HostsFile } from '../name-node/hosts-file.ts'

export interface JournalNames {
  readonly local: { readonly conf: Configuration }
  readonly journal:
    | { readonly configured: readonly Address[]; readonly journalNodes: readonly Address[] }
    | undefined
  /** See `readSearchDomains`. */
  readonly searchDomains: readonly string[] | undefined
}

interface Sources extends JournalNames {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'network'>
  readonly hostsFile: Pick<HostsFile, 'has'> | undefined
}

/** The NameNode finds `host` if one of `names` resolves. */
interface Lookup {
  readonly host: string
  readonly names: readonly string[]
}

/** A remembered address arrives sooner than this. */
const REMEMBERED_MS = 200
const FIRST_LOOKUP_MS = 10_000
/** The time for reading /etc/resolv.conf. */
const READ_MS = 200

/** Returns all names that the NameNode may pass to its resolver for the JournalNodes. */
export function listJournalNames(sources: JournalNames): readonly string[] {
  const { configured, members } = planLookups(sources)
  return [...configured, ...members].flatMap(({ names }) => names)
}

/** Looks up the completed names. Without an earlier answer, a silent name server would look like a slow one. */
export function lookUpCompletedNames(runtime: Sources['runtime'], sources: JournalNames): void {
  const { configured, members } = planLookups(sources)
  for (const lookup of [...configured, ...members]) {
    void listNeeded(runtime, lookup.names, FIRST_LOOKUP_MS).then(async needed => {
      const asked = needed.filter(name => name.endsWith('.'))
      const answers = await Promise.all(
        asked.map(name => runtime.network.resolve(name).catch(unlessUnresolved)),
      )
      // Every survey will then make this check, which needs earlier answers too.
      if (answers.every(ips => ips.length === 0)) await mayHaveOtherDomain(runtime, lookup)
    })
  }
}

/** Returns the JournalNodes whose names would end the NameNode, as a message should name them. */
export async function findUnresolved(s: Sources, limitMs: number): Promise<readonly string[]> {
  // The file is read at most once, so that both decisions below see the same list.
  let read: Promise<boolean> | undefined
  const hasChanged = () => (read ??= hasSearchListChanged(s))
  // A known change of the search list excuses no name, because it must then be judged again.
  const isExcused = async (lookup: Lookup) =>
    (await mayHaveOtherDomain(s.runtime, lookup)) && !(await hasChanged())
  const found = await findFatalNames(s, limitMs, isExcused)
  if (found.length === 0 || !(await hasChanged())) return found
  // The NameNode may have been restarted with the new list, so only the configured names can be judged.
  return findFatalNames({ ...s, searchDomains: undefined }, limitMs, isExcused)
}

async function hasSearchListChanged({ runtime, local, searchDomains }: Sources): Promise<boolean> {
  if (searchDomains === undefined) return false
  const read = readSearchDomains(local.conf, runtime.disk)
  const present = await within(runtime.clock, READ_MS, read)
  return present !== undefined && present.join(' ') !== searchDomains.join(' ')
}

async function findFatalNames(
  s: Sources,
  limitMs: number,
  isExcused: (lookup: Lookup) => Promise<boolean>,
): Promise<readonly string[]> {
  const { configured, members } = planLookups(s)
  const findLost = async (lookups: readonly Lookup[]): Promise<readonly Lookup[]> => {
    const areLost = await Promise.all(
      lookups.map(async one => (await isLost(s, one.names, limitMs)) && !(await isExcused(one))),
    )
    return lookups.filter((_, at) => areLost[at])
  }
  const [lost, lostMembers] = await Promise.all([findLost(configured), findLost(members)])
  const fatal = fatalJournalLookups(
    s.local.conf,
    configured.map(({ host }) => host),
    host => lost.some(one => one.host === host),
  )
  const found = [
    ...lost.filter(({ host }) => fatal.includes(host)),
    ...(isMajority(members.length - lostMembers.length, members.length) ? [] : lostMembers),
  ]
  return [...new Set(found.map(describeLookup))]
}

/** Returns the addresses that a JVM would get now for this name, which may be none. */
export function lookUp({ runtime }: Sources, name: string): Promise<readonly string[]> {
  return runtime.network.resolve(name, { isStrict: true }).catch(unlessUnresolved)
}

function unlessUnresolved(error: unknown): readonly string[] {
  if (!(error instanceof NetworkError)) throw error
  return []
}

/**
 * A name that stands for several JournalNodes is looked up as it is. The NameNode then needs the names
 * of a majority of these `members` (Hadoop 3.4.3 `Util.getAddressesList`). It has just looked them up,
 * so they can fail only if it adds a dot.
 */
function planLookups({ local, journal, searchDomains }: JournalNames): {
  readonly configured: readonly Lookup[]
  readonly members: readonly Lookup[]
} {
  const { configured = [], journalNodes = [] } = journal ?? {}
  const complete = ({ host }: Address): Lookup => ({
    host,
    names: namesToLookUp(host, searchDomains),
  })
  if (searchDomains === undefined || !local.conf.read(COMMON_KEYS.resolvesJournalNodes)) {
    return { configured: configured.map(complete), members: [] }
  }
  return {
    configured: configured.map(({ host }) => ({ host, names: [host] })),
    members: journalNodes.map(complete),
  }
}

/**
 * Returns only the first name if it still resolves. The NameNode then asks for no other, and the name
 * servers of the other domains may never answer.
 */
async function listNeeded(
  { clock, network }: Sources['runtime'],
  names: readonly string[],
  limitMs: number,
): Promise<readonly string[]> {
  const [first, ...others] = names
  if (first === undefined || others.length === 0) return names
  const ips = await within(clock, limitMs, network.resolve(first).catch(unlessUnresolved))
  const isOnlyRemembered = network
    .slowLookups()
    .some(one => one.name === first && (one.isWithdrawn || one.hasFailed))
  return ips !== undefined && ips.length > 0 && !isOnlyRemembered ? [first] : names
}

/** True if one name has failed and none resolves. A first lookup that is only slow proves nothing. */
async function isLost(s: Sources, all: readonly string[], limitMs: number): Promise<boolean> {
  if (all.some(name => s.hostsFile?.has(name))) return false
  const names = all.length > 1 ? await listNeeded(s.runtime, all, REMEMBERED_MS) : all
  const { clock, network } = s.runtime
  const asked = names.map(name => within(clock, limitMs, lookUp(s, name)))
  let hasOneFailed = false
  for (const [at, name] of names.entries()) {
    const ips = await asked[at]
    const isUnanswered = network.slowLookups().some(one => one.name === name && one.hasFailed)
    if (isUnanswered || ips?.length === 0) hasOneFailed = true
    else if (ips !== undefined) return false
  }
  return hasOneFailed
}

/**
 * True if our search list may be the only reason why the completed names fail. The NameNode has another
 * list if it runs with `-Ddns.search`, or if /etc/resolv.conf changed before this controller started.
 * Our list counts as right if a completed name has resolved since that start, with or without its dot.
 * If /etc/hosts has only the short name, a record that was withdrawn earlier looks like another list.
 */
async function mayHaveOtherDomain(
  { clock, network }: Sources['runtime'],
  { host, names }: Lookup,
): Promise<boolean> {
  const completed = names.filter(name => name !== host && name !== `${host}.`)
  const isSilent = network.slowLookups().some(one => one.hasFailed && completed.includes(one.name))
  if (isSilent || completed.length === 0) return false
  // These lookups return a remembered address in time. The answer "no such name" may come later.
  const resolve = (name: string) =>
    within(clock, REMEMBERED_MS, network.resolve(name).catch(unlessUnresolved))
  const spellings = [...names, ...completed.map(name => name.slice(0, -1))]
  const [[ip] = [], ...answers] = await Promise.all([host, ...spellings].map(resolve))
  if (ip === undefined || answers.some(ips => ips !== undefined && ips.length > 0)) return false
  if (!host.includes('.')) return true
  // A name with dots needs the search list only if it is the beginning of the host's full name.
  const fullName = await within(clock, REMEMBERED_MS, network.reverse(ip))
  return fullName?.toLowerCase().startsWith(`${host.toLowerCase()}.`) === true
}

function describeLookup({ host, names: [first] }: Lookup): string {
  return first === host ? host : `${host} (which the NameNode looks up as "${first}")`
}
