/*
 * Finds out whether the servers of `ha.zookeeper.quorum` share their writes. Names cannot show that,
 * because one server may have several addresses. Modes cannot either, because the list may omit a
 * leader, and a deposed leader keeps its mode for a while.
 *
 * The proof is that after a `sync`, a server has every zxid that its ensemble had before. That needs
 * a session at each server, so it is tried only if the answers to `srvr` raise a doubt.
 */
import { withTls, ZooKeeper, ZooKeeperError } from '@baton/client'
import { formatAddress, parseAddress, sleep, type Address, type Runtime } from '@baton/runtime'
import { zooKeeperAccess, type ZooKeeperAccess } from '@baton/zkfc'
import { isServing, valueOf } from '../core/status/facts/answers.ts'
import { findGap, hasRivalModes } from '../core/status/evidence/ensemble.ts'
import {
  ANSWER_WITHIN_MS,
  type CoordinationServerFacts,
  type EnsembleFacts,
  type Gap,
} from '../core/status/facts/facts.ts'
import type { AnswerCache } from './answer-cache.ts'
import { askCoordinationServer } from './ask-coordination-server.ts'

/** A leader answers `sync` at once, and may apply a txn a moment after its followers. */
const APPLY_MS = 200
const CLOSE_WITHIN_MS = 500

type Proof = Omit<EnsembleFacts, 'listed'>

interface Session {
  readonly server: Address
  readonly zookeeper: ZooKeeper
}

export class EnsembleComparison {
  readonly #runtime: Runtime
  readonly #access: ZooKeeperAccess
  readonly #cache: AnswerCache

  constructor(runtime: Runtime, access: ZooKeeperAccess, cache: AnswerCache) {
    this.#cache = cache
    this.#runtime = runtime
    this.#access = access
  }

  /** `listed` has the answers that the servers have just given. */
  async compare(listed: readonly CoordinationServerFacts[]): Promise<EnsembleFacts> {
    const serving = listed.filter(isServing)
    return { listed, ...(await this.#proveIfInDoubt(serving, hasRivalModes(serving))) }
  }

  /** True if `server` is proven to follow another leader than `member`. */
  async isForeign(
    server: CoordinationServerFacts,
    member: CoordinationServerFacts,
  ): Promise<boolean> {
    const { gap } = await this.#proveIfInDoubt([member, server].filter(isServing), false)
    return gap !== undefined
  }

  async #proveIfInDoubt(
    serving: readonly CoordinationServerFacts[],
    areRivals: boolean,
  ): Promise<Proof> {
    const modes = serving.map(({ address, answer }) => address + valueOf(answer)?.mode).join()
    // A proof is reused unless a server changes its mode.
    const known = this.#cache.peek<Proof>('sameLeader', modes)
    if (known !== undefined) return known
    const servers = serving.map(({ address }) => parseAddress(address))
    const isInDoubt =
      areRivals ||
      (findGap(serving, serving) !== undefined &&
        findGap(serving, await this.#ask(servers)) !== undefined)
    return isInDoubt ? this.#cache.reuse('sameLeader', modes, () => this.#prove(servers)) : {}
  }

  async #prove(servers: readonly Address[]): Promise<Proof> {
    const sessions = servers.map(server => ({ server, zookeeper: this.#open(server) }))
    try {
      const [first, ...others] = await keepSynced(sessions)
      if (first === undefined || others.length === 0) return {}
      const gap = await this.#findGapAfterSync(servers, [first, ...others])
      if (gap !== undefined) return { gap }
      // Copies of one database may have the same zxid. The end of a session is a write to one of them.
      await first.zookeeper.close()
      const later = await this.#findGapAfterSync(servers, others)
      return later === undefined
        ? { areInStep: others.length + 1 === servers.length }
        : { gap: later }
    } finally {
      await Promise.all(sessions.map(({ zookeeper }) => zookeeper.close()))
    }
  }

  async #findGapAfterSync(
    servers: readonly Address[],
    sessions: readonly Session[],
  ): Promise<Gap | undefined> {
    const before = await this.#ask(servers)
    const [synced] = await Promise.all([keepSynced(sessions), sleep(this.#runtime.clock, APPLY_MS)])
    return findGap(before, await this.#ask(synced.map(({ server }) => server)))
  }

  #ask(servers: readonly Address[]): Promise<readonly CoordinationServerFacts[]> {
    const runtime = withTls(this.#runtime, this.#access.tls)
    return Promise.all(servers.map(server => askCoordinationServer(runtime, server)))
  }

  #open(server: Address): ZooKeeper {
    return new ZooKeeper({
      runtime: this.#runtime,
      ...zooKeeperAccess({ ...this.#access, quorum: formatAddress(server) }),
      closeTimeoutMs: CLOSE_WITHIN_MS,
    })
  }
}

/** Returns the sessions whose `sync` has succeeded. The other servers prove nothing. */
async function keepSynced(sessions: readonly Session[]): Promise<readonly Session[]> {
  const synced = sessions.map(async session => {
    try {
      await session.zookeeper.sync('/', { timeoutMs: ANSWER_WITHIN_MS })
      return [session]
    } catch (error) {
      if (error instanceof ZooKeeperError) return []
      throw error
    }
  })
  return (await Promise.all(synced)).flat()
}
