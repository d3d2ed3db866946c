/**
 * A test harness that feeds inputs to the client's session state machine and returns the resulting
 * effects as lines of text.
 */
import { formatAddress } from '@baton/runtime'
import { ClientCnxn } from '../src/core/client-cnxn.ts'
import type { ClientCnxnOptions } from '../src/core/client-cnxn.ts'
import type { Effect, Input, Operation, Reply, Watch, ZooKeeperError } from '../src/index.ts'
import { Chroot } from '../src/core/paths.ts'
import { connectText, grant, requestText, text } from './wire.ts'

/** A fake random source that keeps the order of the servers and picks the longest pause. */
export const plainRandom = {
  int: (below: number): number => below - 1,
  bytes: (count: number): Uint8Array => new Uint8Array(count),
}

export interface BenchOptions extends Partial<ClientCnxnOptions> {
  readonly serverCount?: number
}

export class CoreBench {
  readonly core: ClientCnxn
  /** The errors of all failed calls. */
  readonly errors: ZooKeeperError[] = []
  now = 0
  #generation = 0
  #hello = false
  readonly #names = new Map<unknown, string>()

  constructor({ serverCount = 1, ...options }: BenchOptions = {}) {
    const servers = Array.from({ length: serverCount }, (_, i) => ({ host: `s${i + 1}`, port: 1 }))
    this.core = new ClientCnxn({
      servers,
      random: plainRandom,
      chroot: new Chroot(''),
      auth: [],
      session: undefined,
      renewSession: false,
      mayBeReadOnly: false,
      logsIn: false,
      sessionTimeoutMs: 6_000,
      connectTimeoutMs: 2_000,
      closeTimeoutMs: 2_000,
      outstandingMax: 100,
      outstandingBytesMax: 1_000_000,
      requestBytesMax: 0xfffff,
      responseBytesMax: 0xfffff,
      ...options,
    })
  }

  step(input: Input): string[] {
    return this.core.step(input, this.now).map(effect => this.#line(effect))
  }

  /** Tells the state machine that its latest attempt to open a TCP connection has succeeded. */
  connected(): string[] {
    return this.step({ kind: 'connected', generation: this.#generation })
  }

  data(...pieces: Uint8Array[]): string[] {
    const bytes = Buffer.concat(pieces)
    return this.step({ kind: 'data', generation: this.#generation, bytes })
  }

  /**
   * Gives the state machine the next token of the SASL mechanism. Passing undefined means that the
   * login is complete.
   */
  say(words: string | undefined, ticket?: 'replaceable' | 'final'): string[] {
    const token = words === undefined ? undefined : Buffer.from(words)
    return this.step({ kind: 'saslToken', generation: this.#generation, token, ticket })
  }

  refuseToLogIn(reason: string): string[] {
    return this.step({ kind: 'saslFailed', generation: this.#generation, reason })
  }

  closed(reason = 'cut'): string[] {
    return this.step({ kind: 'closed', generation: this.#generation, reason })
  }

  tick(atMs: number): string[] {
    this.now = atMs
    return this.step({ kind: 'tick' })
  }

  /**
   * Advances the clock to `atMs`. On the way, sends a `tick` input to the state machine at each
   * time for which it has requested one.
   */
  ticksUntil(atMs: number): string[] {
    const lines: string[] = []
    for (let at = this.core.wakeAt; at <= atMs; at = this.core.wakeAt) {
      lines.push(...this.tick(Math.max(at, this.now)).map(line => `${Math.round(at)}: ${line}`))
    }
    this.now = atMs
    return lines
  }

  submit(operation: Operation): string[] {
    const path = 'path' in operation ? ` ${operation.path}` : ''
    return this.step({ kind: 'submit', operation, reply: this.reply(operation.kind + path) })
  }

  ping(name = 'ping'): string[] {
    return this.step({ kind: 'ping', reply: this.reply(name) })
  }

  close(name = 'close'): string[] {
    return this.step({ kind: 'close', reply: this.reply(name) })
  }

  addAuth(scheme: string): string[] {
    const auth = { scheme, auth: Buffer.from('u:p') }
    return this.step({ kind: 'addAuth', auth, reply: this.reply(`addAuth ${scheme}`) })
  }

  detach(): string[] {
    return this.step({ kind: 'detach' })
  }

  /** Connects and completes the session handshake. */
  goLive(bytes: Uint8Array = grant()): string[] {
    return [...this.step({ kind: 'start' }), ...this.connected(), ...this.data(bytes)]
  }

  reply(name: string): Reply<unknown> {
    return this.#named(name, () => {})
  }

  watch(name: string): Watch {
    return this.#named(name, () => {})
  }

  #named<T>(name: string, value: T): T {
    this.#names.set(value, name)
    return value
  }

  #line(effect: Effect): string {
    switch (effect.kind) {
      case 'connect':
        this.#generation = effect.generation
        this.#hello = true
        return `connect ${formatAddress(effect.server)}`
      case 'send':
        if (!this.#hello) return `send ${requestText(effect.bytes)}`
        this.#hello = false
        return `send ${connectText(effect.bytes)}`
      case 'evaluate':
        return `evaluate ${effect.challenge === undefined ? 'nothing' : Buffer.from(effect.challenge)}`
      case 'replaceTicket':
        return 'replace the ticket'
      case 'disconnect':
        return `disconnect: ${effect.reason}`
      case 'reply':
        if (effect.error !== undefined) {
          this.errors.push(effect.error)
          return `fail ${effect.error.message}`
        }
        return `answer ${this.#names.get(effect.reply)}: ${text(effect.value)}`
      case 'event':
        return `event ${this.#names.get(effect.watch)}: ${text(effect.event)}`
      case 'state':
        return `state ${effect.state}`
      case 'loginRefused':
        return `refused: ${effect.reason}`
    }
  }
}
