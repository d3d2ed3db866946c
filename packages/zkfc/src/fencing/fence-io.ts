import {
  HAServiceProtocol,
  IpcError,
  javaAddressText,
  RemoteException,
  unlessOfPeer,
} from '@baton/hadoop'
import type { CallOptions, IpcClient } from '@baton/hadoop'
import {
  assert,
  CoreRunner,
  fail,
  findAddresses,
  lookUpAhead,
  preferredIp,
  succeed,
  unreachable,
  within,
} from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import type { InputBody, NodeRef } from '../core/inputs-and-effects.ts'
import type {
  Answered,
  Answers,
  FencingEffect,
  FencingInput,
  Request,
} from '../core/fencing/fencing-messages.ts'
import { FencingSequence, HADOOP_CONNECT_MS } from '../core/fencing/fencing-sequence.ts'
import {
  describeError,
  fetchState,
  isRefusedAsManual,
  isUnhealthy,
} from '../name-node/ha-service-client.ts'
import { fetchReadiness } from '../name-node/own-name-node.ts'
import { logFields } from './index.ts'
import type { FenceTarget, NodeFencer } from './index.ts'
import { checkOldHost } from '../lease/old-host.ts'
import type { OtherLeases } from '../lease/other-leases.ts'
import { addressOf } from '../config/ha-service-target.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import type { Return } from '../core/name-node/contacts.ts'
import { Rehearser } from './rehearser.ts'
import type { RehearserOptions } from './rehearser.ts'
import type { FencingProof } from '../core/fencing/rehearsals.ts'
import type { Fencing } from '../core/readiness/takeover.ts'

export interface FenceIoOptions extends RehearserOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly ipc: IpcClient
  readonly connectTimeoutMs: number
  readonly stepDownLimitMs: number
  /** The address of our own NameNode. */
  readonly ownAddress: Address
  /** Returns why the controller cannot log in to its own NameNode, or undefined if it can. */
  readonly whyLockedOut: () => string | undefined
  /** Returns the names of the JournalNodes that our NameNode could not resolve now. */
  readonly findUnresolved: () => Promise<readonly string[]>
  /**
   * The NameNodes with their configured addresses. Fencing prefers a configured address to the host
   * name in a znode, because that name is spelled as Java prints it and may not be reachable.
   */
  readonly targets: readonly HaServiceTarget[]
  /** Undefined if the lease is turned off, or the shared edits are not on JournalNodes. */
  readonly lease: OtherLeases | undefined
  readonly step: (input: InputBody) => void
}

const UNREACHABLE: ReadonlySet<string> = new Set(['connectTimeout', 'unreachable'])
const NOT_ACTIVE: ReadonlySet<string | undefined> = new Set(['standby', 'observer'])
const OLD_STATE_LIMITS = { connectTimeoutMs: 400, rpcTimeoutMs: 2000 }
const IS_MANUAL = { ok: false, text: 'automatic failover is off in it', isManual: true } as const

const confirmed = (state: string | undefined) =>
  ({ ok: true, text: `it confirmed ${state}` }) as const

type Senders = {
  readonly [R in Request]: (node: NodeRef, signal: AbortSignal) => Promise<Answers[R]>
}

/**
 * Carries out the effects of `FencingSequence`, which makes all decisions. While that is idle, it
 * tests the methods in dry runs.
 */
export class FenceIo {
  readonly #options: FenceIoOptions
  readonly #sequence = new FencingSequence(HADOOP_CONNECT_MS)
  readonly #runner: CoreRunner<FencingInput, FencingEffect>
  readonly #requests = new Map<Request, AbortController>()
  readonly #rehearser: Rehearser
  #plan: { readonly fencer: NodeFencer; readonly target: FenceTarget } | undefined
  #running: AbortController | undefined
  #refreshed: Promise<void> | undefined
  #wasBusy = false

  constructor(options: FenceIoOptions) {
    this.#options = options
    this.#runner = new CoreRunner({
      core: this.#sequence,
      clock: options.runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.step({ kind: 'tick' }),
    })
    this.#rehearser = new Rehearser(options, node => this.#resolveTarget(node))
  }

  /**
   * Starts the dry runs of the fencing methods, which `stop` ends. It also looks up all NameNodes, so
   * that their addresses are known if the name servers fail together with one of them.
   */
  start(): void {
    const { runtime, targets } = this.#options
    lookUpAhead(
      runtime.network,
      targets.map(({ address }) => address),
    )
    this.#rehearser.start()
  }

  onMethodsChanged(): void {
    this.#rehearser.onMethodsChanged()
  }

  onReturned(back: Return): void {
    this.#rehearser.onReturned(back)
  }

  /** Returns the result of the last rehearsal of each method. */
  proofs(): readonly FencingProof[] {
    return this.#rehearser.proofs()
  }

  /** Finds out how each other NameNode would be fenced now. Before a rehearsal, that is `partly`. */
  async survey(): Promise<Readonly<Record<string, Fencing>>> {
    const { others, fencers, lease } = this.#options
    const judge = async (node: NodeRef): Promise<Fencing> => {
      const mayUseLease = fencers.get(node.namenodeId)?.needsOperator === false
      if (mayUseLease && (await lease?.read(node))?.kind === 'valid') return 'lease'
      const proofs = this.proofs().filter(one => one.namenodeId === node.namenodeId && !one.isOld)
      const outcomes = proofs.map(({ outcome, checkOutcome }) => checkOutcome ?? outcome)
      if (outcomes.includes('proven')) return 'proven'
      return outcomes.length > 0 && outcomes.every(one => one === 'failed') ? 'failed' : 'partly'
    }
    return Object.fromEntries(
      await Promise.all(others.map(async node => [node.namenodeId, await judge(node)] as const)),
    )
  }

  step(input: FencingInput): void {
    this.#runner.step(input)
    const { isBusy } = this.#sequence
    if (isBusy !== this.#wasBusy) this.#rehearser.onFence(isBusy ? 'fenceBegan' : 'fenceEnded')
    this.#wasBusy = isBusy
  }

  stop(): void {
    this.#runner.close()
    this.#rehearser.stop()
    this.#running?.abort()
    for (const request of this.#requests.values()) request.abort()
  }

  #carryOut(effect: FencingEffect): void {
    const { events, lease, runtime, step } = this.#options
    switch (effect.kind) {
      case 'send':
        return void this.#send(effect.request, effect.node)
      case 'cancel':
        return this.#requests.get(effect.request)?.abort()
      case 'startMethod':
        return void this.#runMethod(effect.index)
      case 'stopMethod':
        return this.#running?.abort()
      case 'recordStepDown':
        return lease?.recordStepDown(effect.node)
      case 'event':
        return events.send(effect.event)
      case 'log':
        return runtime.logger[effect.level](logFields([effect.node]), effect.text)
      case 'fenced':
        return step(effect)
      default:
        return unreachable(effect)
    }
  }

  async #send(request: Request, node: NodeRef): Promise<void> {
    const abort = new AbortController()
    this.#requests.set(request, abort)
    const answer = await this.#senders[request](node, abort.signal)
    if (abort.signal.aborted) return
    // A call to the JournalNodes is answered by a majority. The calls to the others end here.
    abort.abort()
    this.step({ kind: 'answered', request, answer } as Answered)
  }

  readonly #senders: Senders = {
    stepDown: (node, signal) => this.#askToStepDown(node, signal),
    oldState: (node, signal) =>
      fetchState(this.#options.ipc, this.#addressOf(node), {
        ...OLD_STATE_LIMITS,
        signal,
        isUrgent: true,
      }),
    oldHost: (node, signal) => {
      const { runtime, ipc } = this.#options
      const address = { ...this.#addressOf(node), zkfcPort: node.zkfcPort }
      return checkOldHost({ ...runtime, ipc }, address, signal)
    },
    plan: (node, signal) => this.#readPlan(node, signal),
    lease: async node => this.#options.lease?.read(node) ?? { kind: 'off' },
    ownState: (_, signal) => fetchReadiness(this.#options.ipc, this.#options.ownAddress, signal),
    names: async () => {
      const [name] = await this.#options.findUnresolved()
      if (name === undefined) return succeed(undefined)
      return fail(`our own NameNode would exit, as ${name} does not resolve`)
    },
    namespace: () => this.#lease.learnNamespace(),
    journal: (node, signal) => this.#lease.readProbeAges(node, signal),
    raiseEpoch: (_, signal) => this.#lease.raiseEpoch(signal),
  }

  get #lease(): OtherLeases {
    assert(this.#options.lease !== undefined, 'only a valid lease is awaited')
    return this.#options.lease
  }

  #addressOf(node: NodeRef): Address {
    return addressOf(node, this.#options.targets)
  }

  /** The sequence cancels the call at its limit. Until then, even a slow login may go on. */
  async #askToStepDown(node: NodeRef, signal: AbortSignal): Promise<Answers['stepDown']> {
    const { ipc, connectTimeoutMs, stepDownLimitMs, fencers, runtime } = this.#options
    const untilMs = runtime.clock.now() + stepDownLimitMs
    const limits = { rpcTimeoutMs: stepDownLimitMs, connectTimeoutMs, signal, isUrgent: true }
    this.#refreshed = fencers.refresh()
    try {
      const { transitionToStandby } = HAServiceProtocol
      await ipc.call(this.#addressOf(node), transitionToStandby, { source: 'zkfc' }, limits)
      return confirmed('standby')
    } catch (error) {
      if (isRefusedAsManual(error)) {
        // The answer must come before the limit, at which the NameNode would count as silent.
        const leftMs = (untilMs - runtime.clock.now()) * 0.8
        const answer = await within(runtime.clock, leftMs, this.#askManual(node, limits))
        return answer ?? IS_MANUAL
      }
      // An observer denies the request. Its state is as good as a confirmation, because a NameNode
      // tells it only between transitions.
      if (error instanceof RemoteException && error.className.endsWith('.AccessControlException')) {
        const said = await fetchState(ipc, this.#addressOf(node), limits)
        if (said.ok && NOT_ACTIVE.has(said.state)) return confirmed(said.state)
      }
      // Hadoop 3.4.3 `NameNodeRpcServer.checkNNStartup`. The client itself repeats after an overload.
      if (error instanceof RemoteException && error.className.endsWith('.RetriableException')) {
        return { ok: false, text: describeError(error), isStarting: true }
      }
      const code = error instanceof IpcError ? error.code : ''
      const isUnreachable = UNREACHABLE.has(code)
      const isWithdrawn = runtime.network
        .slowLookups()
        .some(lookup => lookup.name === node.host && lookup.isWithdrawn === true)
      const unresolved = code === 'unknownHost' || (isUnreachable && isWithdrawn)
      const isFencingHarmless = fencers.get(node.namenodeId)?.fencesNothing === true
      const closed = code === 'refused' && ({ unreached: 'portClosed', isFencingHarmless } as const)
      return { ok: false, text: describeError(error), unresolved, isUnreachable, ...closed }
    }
  }

  /** Asks a NameNode in which automatic failover is off whether it is active and healthy. */
  async #askManual(node: NodeRef, limits: CallOptions): Promise<Answers['stepDown']> {
    const { ipc } = this.#options
    const address = this.#addressOf(node)
    const [said, fault] = await Promise.all([
      fetchState(ipc, address, limits),
      ipc.call(address, HAServiceProtocol.monitorHealth, {}, limits).then(
        () => undefined,
        (error: unknown) => (isUnhealthy(error) ? describeError(error) : unlessOfPeer(error)),
      ),
    ])
    if (said.ok && NOT_ACTIVE.has(said.state)) return confirmed(said.state)
    if (fault === undefined) return IS_MANUAL
    return { ok: false, text: `${IS_MANUAL.text}, and it is not healthy: ${fault}` }
  }

  async #readPlan(node: NodeRef, signal: AbortSignal): Promise<Answers['plan']> {
    const { whyLockedOut, fencers } = this.#options
    const why = whyLockedOut()
    if (why !== undefined) {
      const text = `${why}, so no NameNode could take over. ${node.namenodeId} is not fenced`
      return { ok: false, text, lacksTickets: true }
    }
    const [target] = await Promise.all([this.#resolveTarget(node), this.#refreshed])
    const fencer = fencers.get(node.namenodeId)
    if (fencer === undefined) {
      return { ok: false, text: `no fencing method is configured for ${node.namenodeId}` }
    }
    if (!signal.aborted) this.#plan = { fencer, target }
    return { methods: fencer.methods, addressText: target.addressText }
  }

  async #runMethod(index: number): Promise<void> {
    const method = this.#plan?.fencer.methods[index]
    assert(this.#plan !== undefined && method !== undefined, 'only a planned method may run')
    const { fencer, target } = this.#plan
    const abort = new AbortController()
    this.#running = abort
    const onLimit = (limitMs: number): void => {
      if (this.#running === abort) this.step({ kind: 'limitDeclared', limitMs })
    }
    const verdict = await fencer.runMethod(method, {
      target,
      role: 'zkfc',
      signal: abort.signal,
      onLimit,
    })
    this.#running = undefined
    this.step({ kind: 'methodEnded', verdict })
  }

  async #resolveTarget(node: NodeRef): Promise<FenceTarget> {
    const { runtime, targets } = this.#options
    const ip = preferredIp(await findAddresses(runtime, addressOf(node, targets).host, 0))
    const { nameserviceId, namenodeId, host, port } = node
    const addressText = javaAddressText(host, ip, port)
    return { nameserviceId, namenodeId, host, port, addressText }
  }
}
