/**
 * Looks up names with the system's resolver, so that /etc/hosts, nsswitch.conf and search domains
 * mean what they mean to Hadoop.
 *
 * Node runs a lookup in the small pool of threads that also writes to the disk. The lookup cannot be
 * canceled there, and the process cannot exit before it has ended. So only one lookup at a time uses
 * the pool, and only if it is likely to be quick. The others run `getent`, which asks the same
 * resolver in a process of its own.
 *
 * When a lookup is slow, a second `getent` joins it that leaves a silent name server after 1 s
 * instead of 5 s. That one gives up too early for a slow name server, so only its success counts.
 */
import { lookup, lookupService } from 'node:dns/promises'
import { hostname } from 'node:os'
import type { LookUp, LookupResult } from '../../network/host-names.ts'
import { isIpLiteral, isLoopback } from '../../network/ip-literal.ts'
import { within } from '../../time/waiting.ts'
import { nodeClock } from '../node-clock.ts'
import { nameToLookUp } from './own-pod-name.ts'
import { outputOf } from '../processes/start-child.ts'

/** After this time, the second `getent` joins a lookup. */
const JOIN_AFTER_MS = 150
/** The shortest time for which the resolver can wait for a name server. */
const SERVER_TIMEOUT_MS = 1_000
/** Above this number of running programs, lookups wait for the pool. */
const PROGRAMS_MAX = 64
/** A command with Kerberos changes this variable later, for the lookups of that library. */
const OPERATORS_OPTIONS = process.env['RES_OPTIONS'] ?? ''
/** The codes with which the resolver says that a name or an address has no record. */
const NO_RECORD: ReadonlySet<string> = new Set(['ENOTFOUND', 'ENODATA', 'EAI_NONAME', 'EAI_NODATA'])

/** The pool and the limit of programs belong to the process, so all resolvers share these. */
let poolQueue: Promise<unknown> = Promise.resolve()
let poolCount = 0
let programCount = 0

/**
 * `first` says how a name is looked up for the first time. A daemon uses the pool, because starting a
 * program is expensive in a large process. A command uses `getent`, so that it can exit at any time.
 */
export function systemResolver(first: 'pool' | 'getent'): LookUp {
  return async (requested, previous) => {
    const name = nameToLookUp(requested)
    const isLikelyQuick =
      previous === 'none' ? first === 'pool' || isLoopback(name) : previous === 'quick'
    const ended = new AbortController()
    const result = await new Promise<LookupResult>(resolve => {
      const timer = setTimeout(async () => {
        const joinedMs = performance.now()
        const found = await runGetent(name, ended.signal, 'timeout:1')
        const hasLeftServer = performance.now() - joinedMs >= SERVER_TIMEOUT_MS
        if (found.length > 0) resolve({ found, hasFailed: false, hasLeftServer })
      }, JOIN_AFTER_MS).unref()
      ended.signal.addEventListener('abort', () => clearTimeout(timer))
      void (isLikelyQuick ? askInPoolIfFree : askGetent)(name, ended.signal).then(resolve)
    }).finally(() => ended.abort())
    const hostName = isIpLiteral(name) ? result.found[0] : name
    return { ...result, isOwnName: hostName?.toLowerCase() === hostname().toLowerCase() }
  }
}

/** Waits briefly for the pool, because several quick lookups often begin together. */
async function askInPoolIfFree(name: string, signal: AbortSignal): Promise<LookupResult> {
  const untilMs = performance.now() + JOIN_AFTER_MS
  while (performance.now() < untilMs) {
    if (poolCount === 0) return askInPool(name)
    await within(nodeClock, untilMs - performance.now(), poolQueue)
  }
  return askGetent(name, signal)
}

function askInPool(name: string): Promise<LookupResult> {
  const ask = async (): Promise<LookupResult> => {
    const startedMs = performance.now()
    try {
      const found = isIpLiteral(name)
        ? [(await lookupService(name, 0)).hostname]
        : (await lookup(name, { all: true })).map(({ address }) => address)
      return { found, hasFailed: false }
    } catch (error) {
      // If nsswitch.conf names another source after `dns`, a timeout also ends as "no record".
      const isQuick = performance.now() - startedMs < SERVER_TIMEOUT_MS
      const { code = '' } = error as NodeJS.ErrnoException
      return { found: [], hasFailed: !(isQuick && NO_RECORD.has(code)) }
    } finally {
      poolCount--
    }
  }
  poolCount++
  const result = poolQueue.then(ask)
  poolQueue = result
  return result
}

/**
 * `getent` does not say why it has found nothing. If it ended quickly, the pool can tell at little
 * cost. That also covers a system without this program.
 */
async function askGetent(name: string, signal: AbortSignal): Promise<LookupResult> {
  const startedMs = performance.now()
  const found = await runGetent(name, signal)
  if (found.length > 0) return { found, hasFailed: false }
  const isQuick = performance.now() - startedMs < SERVER_TIMEOUT_MS
  return isQuick && !signal.aborted ? askInPool(name) : { found, hasFailed: true }
}

/** Returns what `getent` has found. `options` are added to those of /etc/resolv.conf. */
async function runGetent(
  name: string,
  signal: AbortSignal,
  options = '',
): Promise<readonly string[]> {
  if (programCount >= PROGRAMS_MAX || signal.aborted) return []
  const isReverse = isIpLiteral(name)
  const env = { ...process.env, RES_OPTIONS: `${OPERATORS_OPTIONS} ${options}` }
  const args = ['--', isReverse ? 'hosts' : 'ahosts', name]
  programCount++
  const output = await outputOf('getent', args, { env, signal })
  programCount--
  if (!output.ok) return []
  const rows = output.value.split('\n').map(line => line.split(/\s+/))
  const found = rows.flatMap(
    ([ip, hostName]) => (isReverse ? hostName : ip?.replace(/^::ffff:(?=\d+\.)/, '')) || [],
  )
  return [...new Set(found)]
}
