/*
 * Finds out whether the servers of `ha.zookeeper.quorum` share their writes. The proof needs a session
 * at each server, so it is tried only if the answers to `srvr` raise a doubt.
 */
import { withTls, ZooKeeper, ZooKeeperError } from '@baton/client'
import { parseAddress, type Runtime } from '@baton/runtime'
import { zooKeeperAccess, type ZooKeeperAccess } from '@baton/zkfc'
import { isServing } from '../../core/standing/server.ts'
import { findGap, hasRivalModes } from '../../core/standing/ensemble.ts'
import {
  ANSWER_WITHIN_MS,
  type CoordinationServerFacts,
  type EnsembleFacts,
} from '../../core/facts/facts.ts'
import type { AnswerCache } from '../answer-cache.ts'
import { askCoordinationServer } from './ask-coordination-server.ts'
import { orError } from './or-error.ts'
import { compareLeaders, readZxidAfterSync, type Relation } from './same-leader.ts'
import { modeOf, zxidOf } from '../../core/facts/answers.ts'

const PAUSES_MS = [200]
const CLOSE_WITHIN_MS = 500

type Proof = Omit<EnsembleFacts, 'listed'>

export interface ComparisonTools {
  readonly runtime: Runtime
  readonly access: ZooKeeperAccess
  readonly cache: AnswerCache
}

/** `listed` has the answers that the servers have just given. */
export async function compareServers(
  tools: ComparisonTools,
  listed: readonly CoordinationServerFacts[],
): Promise<EnsembleFacts> {
  const serving = listed.filter(isServing)
  return { listed, ...(await proveIfInDoubt(tools, serving, hasRivalModes(serving))) }
}

/** True if `server` is proven to follow another leader than `member`. */
export async function isForeignServer(
  tools: ComparisonTools,
  server: CoordinationServerFacts,
  member: CoordinationServerFacts,
): Promise<boolean> {
  const { gap } = await proveIfInDoubt(tools, [member, server].filter(isServing), false)
  return gap !== undefined
}

async function proveIfInDoubt(
  tools: ComparisonTools,
  serving: readonly CoordinationServerFacts[],
  areRivals: boolean,
): Promise<Proof> {
  const modes = serving.map(one => one.address + modeOf(one)).join()
  // A proof is reused unless a server changes its mode.
  const known = tools.cache.peek<Proof>('sameLeader', modes)
  if (known !== undefined) return known
  const addresses = serving.map(({ address }) => address)
  const isInDoubt =
    areRivals ||
    (findGap(serving, serving) !== undefined &&
      findGap(serving, await Promise.all(addresses.map(one => ask(tools, one)))) !== undefined)
  return isInDoubt ? tools.cache.reuse('sameLeader', modes, () => prove(tools, addresses)) : {}
}

async function prove(tools: ComparisonTools, addresses: readonly string[]): Promise<Proof> {
  const sessions = new Map(addresses.map(address => [address, open(tools, address)]))
  try {
    const synced = await keepSynced(sessions)
    // Any server could be the reference, but the newest needs the fewest requests.
    const [newest] = [...synced].toSorted(([, a], [, b]) => b.lastZxidSeen - a.lastZxidSeen)
    if (newest === undefined || synced.size < 2) return {}
    const [reference] = newest
    const others = addresses.filter(address => address !== reference)
    const read = async (address: string): Promise<number> => {
      const session = synced.has(address) ? sessions.get(address) : undefined
      if (session !== undefined) return readZxidAfterSync(session, ANSWER_WITHIN_MS)
      return zxidOf(await ask(tools, address)) ?? 0
    }
    // The end of a session is a write. It comes first, because a server may limit the connections.
    const renewSession = async (): Promise<void> => {
      await sessions.get(reference)?.close()
      sessions.set(reference, open(tools, reference))
    }
    const toProof = (relations: readonly Relation[]): Proof => {
      const being = (relation: Relation) => others.filter((_, at) => relations[at] === relation)
      const [ahead = reference] = being('ahead')
      const lagging = [
        ...being('behind'),
        ...(ahead === reference ? [] : [reference, ...being('same')]),
      ]
      const lacking = addresses.filter(one => synced.has(one) && lagging.includes(one))
      if (lacking.length > 0) return { gap: { ahead, behind: lacking } }
      return {
        areInStep: synced.size === addresses.length && being('same').length === others.length,
      }
    }
    const relations = await compareLeaders(tools.runtime.clock, {
      ours: () => read(reference),
      theirs: others.map(address => () => read(address)),
      pausesMs: PAUSES_MS,
      write: first => (toProof(first).gap ? undefined : renewSession()),
    })
    return toProof(relations)
  } finally {
    await Promise.all([...sessions.values()].map(session => session.close()))
  }
}

function ask(tools: ComparisonTools, address: string): Promise<CoordinationServerFacts> {
  return askCoordinationServer(withTls(tools.runtime, tools.access.tls), parseAddress(address))
}

function open(tools: ComparisonTools, address: string): ZooKeeper {
  return new ZooKeeper({
    runtime: tools.runtime,
    ...zooKeeperAccess({ ...tools.access, quorum: address }),
    closeTimeoutMs: CLOSE_WITHIN_MS,
  })
}

type Sessions = ReadonlyMap<string, ZooKeeper>

/** Returns the sessions whose `sync` has succeeded. The lag of another server proves nothing. */
async function keepSynced(sessions: Sessions): Promise<Sessions> {
  const results = await Promise.all(
    [...sessions.values()].map(one => orError(one.sync('/', { timeoutMs: ANSWER_WITHIN_MS }))),
  )
  return new Map([...sessions].filter((_, at) => !(results[at] instanceof ZooKeeperError)))
}
