import { ZooKeeper, type BeginSaslLogin } from '@baton/client'
import type { Address, Runtime } from '@baton/runtime'
import type { OwnConfig } from '../../core/facts/facts.ts'
import { toOwnConfig } from './server-sessions.ts'

export const ANSWER_MS_MAX = 3000

/**
 * Describes how to connect to the ensemble's servers. `runtime` provides the network, with TLS if
 * that is configured. `named` holds the server addresses that the user gave.
 */
export interface ServerAccess {
  readonly runtime: Runtime
  readonly sasl?: BeginSaslLogin | undefined
  readonly named: readonly Address[]
  /** Takes the end of sessions, which the caller awaits together with the end of its own. */
  readonly awaitLater: (closing: Promise<void>) => void
}

/** What a server tells in a session. */
export interface OwnAnswer extends OwnConfig {
  readonly session: ZooKeeper
}

/** Keeps one session at each address, because the beginning and the end of a session are writes. */
export class MemberSessions {
  readonly #access: ServerAccess
  readonly #answers = new Map<string, Promise<OwnAnswer>>()
  readonly #opened: ZooKeeper[] = []

  constructor(access: ServerAccess) {
    this.#access = access
  }

  get isEmpty(): boolean {
    return this.#opened.length === 0
  }

  /** Rejects with `ZooKeeperError` if the server gives this caller no session. */
  ask(address: string): Promise<OwnAnswer> {
    const answer = this.#answers.get(address) ?? this.open(address)
    this.#answers.set(address, answer)
    return answer
  }

  /** Like `ask`, but always opens a new session. */
  async open(connectString: string): Promise<OwnAnswer> {
    const { runtime, sasl } = this.#access
    const options = { runtime, connectString, closeTimeoutMs: ANSWER_MS_MAX }
    const session = new ZooKeeper({ ...options, ...(sasl && { sasl }) })
    this.#opened.push(session)
    try {
      const { data } = await session.getConfig({ timeoutMs: ANSWER_MS_MAX })
      return { session, ...toOwnConfig(session, data) }
    } catch (error) {
      await session.close()
      throw error
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.map(session => session.close()))
  }
}
