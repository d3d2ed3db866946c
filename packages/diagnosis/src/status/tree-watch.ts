/** Finds the coordination servers whose tree differs, if Apache's server leads or follows. */
import type { ZooKeeper } from '@baton/client'
import { parseAddress, type Runtime } from '@baton/runtime'
import { isServing, valueOf } from '../core/status/facts/answers.ts'
import type { CoordinationServerFacts } from '../core/status/facts/facts.ts'
import { haveDifferentTrees, needsOutsideComparison } from './compare-trees.ts'

/** Repeated polls reuse a comparison for this long. */
const REUSE_MS = 30_000

export class TreeWatch {
  readonly #runtime: Runtime
  readonly #sessionAt: (address: string) => ZooKeeper | undefined
  /** The recent comparisons, by the addresses of the two servers. */
  readonly #results = new Map<string, { untilMs: number; differs: Promise<boolean> }>()

  constructor(runtime: Runtime, sessionAt: (address: string) => ZooKeeper | undefined) {
    this.#runtime = runtime
    this.#sessionAt = sessionAt
  }

  /** Returns the addresses of those of `servers` whose tree is not their leader's. */
  async findDiffering(servers: readonly CoordinationServerFacts[]): Promise<readonly string[]> {
    const [leader, rival] = servers.filter(({ answer }) => valueOf(answer)?.mode === 'leader')
    if (leader === undefined || rival !== undefined) return []
    const compared = servers.filter(
      one =>
        one !== leader && isServing(one) && needsOutsideComparison([one.software, leader.software]),
    )
    const differ = await Promise.all(compared.map(one => this.#differ(leader.address, one.address)))
    return compared.filter((_, at) => differ[at]).map(({ address }) => address)
  }

  async #differ(leader: string, follower: string): Promise<boolean> {
    const now = this.#runtime.clock.now()
    const key = `${leader} ${follower}`
    const known = this.#results.get(key)
    if (known !== undefined && now <= known.untilMs) return known.differs
    const [one, other] = [leader, follower].map(address => {
      const session = this.#sessionAt(address)
      return session && { address: parseAddress(address), session }
    })
    if (one === undefined || other === undefined) return false
    const differs = haveDifferentTrees(this.#runtime, [one, other])
    this.#results.set(key, { untilMs: now + REUSE_MS, differs })
    return differs
  }
}
