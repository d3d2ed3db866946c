/**
 * Implements `Gssapi` with the system's MIT Kerberos library. krb5.conf, ticket caches and keytabs
 * therefore work exactly as they do for `kinit` and other programs on the host.
 */
import { GssError } from './gssapi.ts'
import type {
  Gssapi,
  InitiatorCredential,
  KeytabCredential,
  RenewedTickets,
  ReplacementListener,
  SecurityContext,
  SentTicket,
  ServiceNames,
  TicketForm,
} from './gssapi.ts'
import { KeytabTickets } from './keytab-tickets.ts'
import { Lane } from './lanes.ts'
import {
  acquireCredential,
  cachedCredential,
  toGssBuffer,
  Calls,
  COMPLETE,
  initiatorStep,
  isKerberos,
  KRB5_MECHANISM,
  OTHER_MECHANISM,
  releaseCredential,
  USAGE_ACCEPT,
} from './libgssapi-calls.ts'
import { loadLibrary } from './libgssapi-functions.ts'
import type { Functions, GssBuffer, Pointer } from './libgssapi-functions.ts'
import { clientKeytab, keytabPrincipals, keytabProblem } from './node/keytab-problem.ts'
import { hurryLookups } from './node/libkrb5.ts'
import { TicketReplacements } from './node/ticket-replacements.ts'
import type { PrincipalChoice } from './principal-choice.ts'

/**
 * The number of threads for library calls that might contact a KDC. A silent KDC or name server
 * blocks such a call for 25 s or more. Node's pool has four threads. Another one runs the calls that
 * need no KDC, which accept a client or log in with a cached ticket, and one may look up a name. The
 * calls that need no KDC are short, so the disk always gets a thread.
 */
const KDC_THREADS = 2

interface Client {
  /** The tickets that were fetched with a keytab. Without them, the user's ticket cache is used. */
  readonly tickets?: KeytabTickets
  readonly replacements: TicketReplacements
}

export class LibGssapi implements Gssapi {
  static #loaded: Promise<LibGssapi> | undefined
  readonly #kdcLane = new Lane(KDC_THREADS)
  readonly #kdcCalls: Calls
  readonly #localCalls: Calls
  readonly #user: Client
  readonly #keytabClients = new Map<string, Required<Client>>()
  #defaultRealm: string | undefined

  private constructor(native: Functions) {
    this.#kdcCalls = new Calls(native, this.#kdcLane)
    this.#user = { replacements: new TicketReplacements(this.#kdcCalls) }
    const localLane = new Lane(1)
    this.#localCalls = new Calls(native, localLane)
    // A local call reaches a KDC too if its ticket expires at that moment.
    native.exitDespite([this.#kdcLane, localLane])
  }

  /**
   * Loads the GSSAPI library on the first call, and returns the instance that the whole process
   * shares. If loading fails, rejects with a `GssError` that says which package to install.
   */
  static load(): Promise<LibGssapi> {
    this.#loaded ??= loadLibrary().then(native => new LibGssapi(native))
    return this.#loaded
  }

  /**
   * Speeds up the requests to the KDC in a command. Unlike a daemon, a command must wait for its
   * tickets, and has no disk writes for which it must keep a thread.
   */
  hurry(): void {
    hurryLookups()
    this.#kdcLane.threadCount = KDC_THREADS + 1
  }

  initiate(service: ServiceNames, from: InitiatorCredential): SecurityContext {
    const client = from === 'ticketCache' ? this.#user : this.#clientOf(from)
    const lanes = { local: this.#localCalls, kdc: this.#kdcCalls }
    return new LibContext(
      this.#localCalls,
      new Initiating(lanes, () => [service].flat().map(name => this.principal(name)), client),
    )
  }

  accept(keytab?: string, principal?: string, form?: TicketForm): SecurityContext {
    return new LibContext(
      this.#localCalls,
      new Accepting(this.#localCalls, { keytab, principal, form }),
    )
  }

  async checkKeytab(keytab?: string, principal?: string): Promise<void> {
    try {
      releaseCredential(
        this.#localCalls,
        await acceptorCredential(this.#localCalls, { keytab, principal }),
      )
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      const where = keytab ?? "the system's keytab"
      const isNamed = keytab !== undefined && principal !== undefined
      const cause = isNamed ? await keytabProblem(keytab, principal) : undefined
      const what = `${where} has no key for ${principal ?? 'any principal'}: ${cause ?? error.message}`
      throw new GssError(what, error.lacksCredential)
    }
  }

  renew(
    credential: KeytabCredential,
    services: readonly ServiceNames[] = [],
  ): Promise<RenewedTickets> {
    const { tickets, replacements } = this.#clientOf(credential)
    return tickets.renew(services.map(names => replacements.choiceOf([names].flat())))
  }

  watchReplacements(credential: KeytabCredential, listener: ReplacementListener): void {
    this.#clientOf(credential).replacements.listener = listener
  }

  #clientOf(from: KeytabCredential): Required<Client> {
    const key = `${from.principal}\n${from.keytab}`
    const found = this.#keytabClients.get(key)
    if (found !== undefined) return found
    const tickets = new KeytabTickets(this.#kdcCalls, from)
    const client = { tickets, replacements: new TicketReplacements(this.#kdcCalls, tickets) }
    this.#keytabClients.set(key, client)
    return client
  }

  principal(name: string): string {
    if (name.includes('@')) return name
    // The library may ask DNS for the realm, and would do so on the main thread at every login.
    this.#defaultRealm ??= this.#findDefaultRealm()
    return `${name}@${this.#defaultRealm}`
  }

  readSetting(section: string, key: string): string | undefined {
    return this.#localCalls.native.readSetting(section, key)
  }

  async userPrincipal(): Promise<string | undefined> {
    const keytab = clientKeytab()
    const cached = this.#localCalls.native.userPrincipal()
    return cached ?? (keytab === undefined ? undefined : (await keytabPrincipals(keytab))[0])
  }

  /** Like `userPrincipal`, but returns undefined if the tickets have expired and no keytab renews them. */
  async loggedInPrincipal(): Promise<string | undefined> {
    const principal = await this.userPrincipal()
    if (principal === undefined || clientKeytab() !== undefined) return principal
    const realm = principal.split('@').at(-1)
    const isValid = this.#localCalls.native.hasTicket(undefined, `krbtgt/${realm}@${realm}`)
    return isValid ? principal : undefined
  }

  #findDefaultRealm(): string {
    const calls = this.#localCalls
    const given = calls.importName('somebody')
    const full: [Pointer] = [null]
    try {
      calls.run(calls.native.canonicalize_name, given, KRB5_MECHANISM, full)
      return calls.nameText(full[0]).slice('somebody@'.length)
    } finally {
      calls.releaseName(given)
      calls.releaseName(full[0])
    }
  }
}

/** The handshake steps that differ between the client (initiator) and the server (acceptor). */
interface Side {
  /**
   * Runs one handshake step. Returns a pair: true if the handshake is complete, and the next token
   * for the peer.
   */
  step(context: [Pointer], token: Uint8Array | undefined): Promise<readonly [boolean, Uint8Array]>
  /** Drops the calls of a running step that still wait for a thread. */
  giveUp?(): void
  readonly waitsForKdc?: boolean
  readonly sentTicket?: SentTicket | undefined
  initiator(context: Pointer): string
  release(): void
}

class LibContext implements SecurityContext {
  readonly #calls: Calls
  readonly #side: Side
  /** The context handle, which the library updates in place. */
  readonly #context: [Pointer] = [null]
  #isEstablished = false
  #isStepping = false
  #isReleased = false

  constructor(calls: Calls, side: Side) {
    this.#calls = calls
    this.#side = side
  }

  get isEstablished(): boolean {
    return this.#isEstablished
  }

  get waitsForKdc(): boolean {
    return this.#side.waitsForKdc === true
  }

  get sentTicket(): SentTicket | undefined {
    return this.#isEstablished ? undefined : this.#side.sentTicket
  }

  get initiator(): string {
    return this.#side.initiator(this.#handle())
  }

  async step(token?: Uint8Array): Promise<Uint8Array> {
    this.#isStepping = true
    try {
      const [isDone, answer] = await this.#side.step(this.#context, token)
      this.#isEstablished = isDone
      return answer
    } finally {
      this.#isStepping = false
      if (this.#isReleased) this.#free()
    }
  }

  wrap(bytes: Uint8Array, { encrypted }: { readonly encrypted: boolean }): Uint8Array {
    const { native } = this.#calls
    const wrapped: GssBuffer = {}
    const isEncrypted = [0]
    const context = this.#handle()
    this.#calls.run(
      native.wrap,
      context,
      Number(encrypted),
      0,
      toGssBuffer(bytes),
      isEncrypted,
      wrapped,
    )
    const token = this.#calls.take(wrapped)
    if (encrypted && isEncrypted[0] === 0) throw new GssError('this context cannot encrypt', false)
    return token
  }

  unwrap(token: Uint8Array): { readonly bytes: Uint8Array; readonly encrypted: boolean } {
    const { native } = this.#calls
    const plain: GssBuffer = {}
    const isEncrypted = [0]
    this.#calls.run(native.unwrap, this.#handle(), toGssBuffer(token), plain, isEncrypted, null)
    return { bytes: this.#calls.take(plain), encrypted: isEncrypted[0] !== 0 }
  }

  /**
   * Returns the GSSAPI context handle. Throws if the context has already been released, which
   * happens when its connection closes.
   */
  #handle(): Pointer {
    if (this.#isReleased) throw new GssError('the connection has ended', false)
    return this.#context[0]
  }

  /**
   * Releases the context. If a handshake step is running on another thread, the memory is freed
   * when that step has finished.
   */
  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    if (this.#isStepping) this.#side.giveUp?.()
    else this.#free()
  }

  #free(): void {
    if (this.#context[0] !== null) {
      this.#calls.run(this.#calls.native.delete_sec_context, this.#context, null)
    }
    this.#side.release()
  }
}

class Initiating implements Side {
  /** The calls that need no KDC, and so never wait behind a call that does. */
  readonly #calls: Calls
  readonly #kdcCalls: Calls
  readonly #ended = new AbortController()
  /** Returns the server's possible principals. It throws if they need a default realm and there is none. */
  readonly #service: () => readonly string[]
  readonly #client: Client
  sentTicket: SentTicket | undefined
  waitsForKdc = false
  #target: Pointer = null
  #credential: Pointer = null

  constructor(
    lanes: Readonly<Record<'local' | 'kdc', Calls>>,
    service: () => readonly string[],
    client: Client,
  ) {
    this.#calls = lanes.local
    this.#kdcCalls = lanes.kdc.until(this.#ended.signal)
    this.#service = service
    this.#client = client
  }

  async step(context: [Pointer], token?: Uint8Array): Promise<readonly [boolean, Uint8Array]> {
    const { isDone, answer } = await (this.#target === null
      ? this.#begin(context).finally(() => (this.waitsForKdc = false))
      : this.#runStep(this.#calls, context, token))
    return [isDone, answer]
  }

  giveUp(): void {
    this.#ended.abort()
  }

  /**
   * Runs the client's first handshake step. If all tickets have expired, it renews them and tries
   * once more.
   */
  async #begin(context: [Pointer]): ReturnType<typeof initiatorStep> {
    const { tickets, replacements } = this.#client
    const choice = replacements.choiceOf(this.#service())
    const present = () => choice.attempt(name => this.#presentTicket(context, name, choice))
    if (tickets === undefined) return present()
    if (tickets.cache !== undefined) {
      try {
        return await present()
      } catch (error) {
        if (!(error instanceof GssError) || !error.lacksCredential) throw error
      }
    }
    this.waitsForKdc = true
    await tickets.renew()
    return present()
  }

  async #presentTicket(
    context: [Pointer],
    service: string,
    choice: PrincipalChoice,
  ): ReturnType<typeof initiatorStep> {
    const { tickets, replacements } = this.#client
    const target = this.#calls.importName(service)
    this.#calls.releaseName(this.#target)
    this.#target = target
    const ticket = replacements.choose(service, choice)
    const cacheName = ticket.cache ?? tickets?.cache
    if (cacheName !== undefined) {
      const credential = await cachedCredential(this.#calls, cacheName)
      releaseCredential(this.#calls, this.#credential)
      this.#credential = credential
    }
    const found = await this.#runStep(this.#callsFor(cacheName, service), context)
    tickets?.keep(choice)
    this.sentTicket = ticket
    return found
  }

  /** Chooses the lane for the first step, which asks a KDC unless the cache has a valid ticket. */
  #callsFor(cacheName: string | undefined, service: string): Calls {
    // With a client keytab, the library renews the user's tickets by itself, at a time of its choice.
    const mayRenew = cacheName === undefined && clientKeytab() !== undefined
    const isCached = !mayRenew && this.#calls.native.hasTicket(cacheName, service)
    this.waitsForKdc = !isCached
    return isCached ? this.#calls : this.#kdcCalls
  }

  #runStep(calls: Calls, context: [Pointer], token?: Uint8Array): ReturnType<typeof initiatorStep> {
    const target = this.#target
    return initiatorStep(calls, { credential: this.#credential, context, target, token })
  }

  initiator(context: Pointer): string {
    const name: [Pointer] = [null]
    this.#calls.run(
      this.#calls.native.inquire_context,
      context,
      name,
      null,
      null,
      null,
      null,
      null,
      null,
    )
    try {
      return this.#calls.nameText(name[0])
    } finally {
      this.#calls.releaseName(name[0])
    }
  }

  release(): void {
    this.#calls.releaseName(this.#target)
    releaseCredential(this.#calls, this.#credential)
  }
}

interface Acceptor {
  readonly keytab: string | undefined
  readonly principal: string | undefined
  readonly form?: TicketForm | undefined
}

class Accepting implements Side {
  readonly #calls: Calls
  readonly #acceptor: Acceptor
  #credential: Pointer = null
  #initiator: Pointer = null

  constructor(calls: Calls, acceptor: Acceptor) {
    this.#calls = calls
    this.#acceptor = acceptor
  }

  async step(context: [Pointer], token?: Uint8Array): Promise<readonly [boolean, Uint8Array]> {
    const calls = this.#calls
    if (this.#credential === null) {
      this.#credential = await acceptorCredential(calls, this.#acceptor)
    }
    const answer: GssBuffer = {}
    const initiator: [Pointer] = [null]
    const mechanism: [Pointer] = [null]
    const major = await calls.runOnThread(
      calls.native.accept_sec_context,
      context,
      this.#credential,
      toGssBuffer(token ?? new Uint8Array(0)),
      null,
      initiator,
      mechanism,
      answer,
      null,
      null,
      null,
    )
    this.#initiator = initiator[0]
    const next = calls.take(answer)
    const isDone = major === COMPLETE
    if (isDone && !isKerberos(calls.native.objectId(mechanism[0]))) {
      throw new GssError(OTHER_MECHANISM, false)
    }
    return [isDone, next]
  }

  initiator(): string {
    return this.#calls.nameText(this.#initiator)
  }

  release(): void {
    this.#calls.releaseName(this.#initiator)
    releaseCredential(this.#calls, this.#credential)
  }
}

async function acceptorCredential(
  calls: Calls,
  { keytab, principal, form }: Acceptor,
): Promise<Pointer> {
  const store = { ...(keytab !== undefined && { keytab }), ...calls.native.replayCache() }
  const { credential } = await calls.withName(principal, name =>
    acquireCredential(calls, name, USAGE_ACCEPT, store, form),
  )
  return credential
}
