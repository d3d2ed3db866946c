import { HAServiceProtocol, IpcError, javaAddressText } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import { assert, findAddresses, lookUpAhead, preferredIp, sleep } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import type { Fenced, InputBody, NodeRef } from '../core/inputs-and-effects.ts'
import { nodeName } from '../core/election/active-breadcrumb.ts'
import { describeError } from '../name-node/ha-service-client.ts'
import { whenAnswersAgain } from './answers-again.ts'
import { summarizeAttempts } from './index.ts'
import type { FenceTarget } from './index.ts'
import type { LeaseFence } from '../lease/lease-fence.ts'
import { addressOf } from '../config/ha-service-target.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import { ANSWERS_AGAIN } from './node-fencer.ts'
import { Rehearser } from './rehearser.ts'
import type { RehearserOptions } from './rehearser.ts'
import { HOST_IS_SILENT } from '../core/fencing/fence-results.ts'
import type { FencingProof } from '../core/fencing/rehearsals.ts'
import type { Fencing } from '../core/readiness/takeover.ts'

export interface FenceIoOptions extends RehearserOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly ipc: IpcClient
  readonly connectTimeoutMs: number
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
  readonly lease: LeaseFence | undefined
  readonly step: (input: InputBody) => void
}

const UNREACHABLE: ReadonlySet<string> = new Set(['connectTimeout', 'unreachable'])
const HOST_IS_GONE = { ok: false, text: HOST_IS_SILENT, unresolved: false }
/** Hadoop's controller tries for this long to connect to a silent host, before it runs any method. */
const HADOOP_CONNECT_MS = 40_000
const NAMES_POLL_MS = 500

/**
 * Performs the two stages of fencing for the controller: graceful fencing (transitionToStandby) and
 * the configured fencing methods. While neither is running, it tests the methods in dry runs.
 */
export class FenceIo {
  readonly #options: FenceIoOptions
  readonly #running = new Map<number, AbortController>()
  #refreshed: Promise<void> | undefined
  #lastMethods: Promise<unknown> = Promise.resolve()
  readonly #rehearser: Rehearser
  /** True if the last request to the old active NameNode to step down failed to connect. */
  #wasUnreachable = false

  constructor(options: FenceIoOptions) {
    this.#options = options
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

  /** Returns the result of the last rehearsal of each method. */
  proofs(): readonly FencingProof[] {
    return this.#rehearser.proofs()
  }

  /** Finds out how each other NameNode would be fenced now. Before a rehearsal, that is `partly`. */
  async survey(): Promise<Readonly<Record<string, Fencing>>> {
    const { others, fencers, lease } = this.#options
    const judge = async (node: NodeRef): Promise<Fencing> => {
      const mayUseLease = fencers.get(node.namenodeId)?.needsOperator === false
      if (mayUseLease && (await lease?.readLease(node))?.ok) return 'lease'
      const proofs = this.proofs().filter(one => one.namenodeId === node.namenodeId && !one.isOld)
      if (proofs.some(({ outcome }) => outcome === 'proven')) return 'proven'
      return proofs.length > 0 && proofs.every(one => one.outcome === 'failed')
        ? 'failed'
        : 'partly'
    }
    return Object.fromEntries(
      await Promise.all(others.map(async node => [node.namenodeId, await judge(node)] as const)),
    )
  }

  /**
   * Asks the old active NameNode once to step down. `limitMs` covers the connect and the call. The
   * request is given up early if the lease shows meanwhile that the NameNode's host is gone.
   */
  graceful(id: number, node: NodeRef, limitMs: number): void {
    const { ipc, connectTimeoutMs, step, runtime, targets, lease } = this.#options
    const abort = this.#begin(id)
    this.#refreshed = this.#options.fencers.refresh()
    const cancelLimit = runtime.clock.after(limitMs, () => abort.abort())
    const options = {
      rpcTimeoutMs: limitMs,
      connectTimeoutMs: Math.min(limitMs, connectTimeoutMs),
      signal: abort.signal,
    }
    const address = addressOf(node, targets)
    const request = { source: 'zkfc' } as const
    let isGone = false
    void lease?.isGone(node, abort.signal).then(result => {
      isGone = result
      if (isGone) abort.abort()
    })
    void ipc
      .call(address, HAServiceProtocol.transitionToStandby, request, options)
      .then(
        () => ({ ok: true, text: 'it confirmed standby', unresolved: false }),
        (error: unknown) => {
          this.#wasUnreachable =
            isGone || (error instanceof IpcError && UNREACHABLE.has(error.code))
          return isGone ? HOST_IS_GONE : gracefulFailure(error, limitMs)
        },
      )
      .then(result => {
        cancelLimit()
        abort.abort()
        this.#end(id)
        if (result.ok) lease?.onSteppedDown(node)
        step({ kind: 'fenced', id, ...result })
      })
  }

  methods(id: number, node: NodeRef): void {
    const { step, whyLockedOut, fencers } = this.#options
    const why = whyLockedOut()
    if (why !== undefined) {
      const text = `${why}, so no NameNode could take over. ${node.namenodeId} is not fenced`
      return step({ kind: 'fenced', id, ok: false, text, lacksTickets: true })
    }
    if (fencers.get(node.namenodeId) === undefined) {
      const text = `no fencing method is configured for ${node.namenodeId}`
      return step({ kind: 'fenced', id, ok: false, text })
    }
    const { signal } = this.#begin(id)
    // If an earlier fencing attempt was canceled, wait until it has finished. Its program was
    // killed, but may need up to two seconds to exit.
    const before = Promise.all([this.#lastMethods, this.#refreshed])
    const result = before.then(() => this.#run(node, signal))
    this.#lastMethods = result
    void result.then(ended => {
      this.#end(id)
      step({ kind: 'fenced', id, ...ended })
    })
  }

  abort(id: number): void {
    this.#running.get(id)?.abort()
  }

  stop(): void {
    this.#rehearser.stop()
    for (const running of this.#running.values()) running.abort()
  }

  #begin(id: number): AbortController {
    const abort = new AbortController()
    this.#running.set(id, abort)
    this.#rehearser.onFence('fenceBegan')
    return abort
  }

  #end(id: number): void {
    this.#running.delete(id)
    this.#rehearser.onFence('fenceEnded')
  }

  async #run(node: NodeRef, signal: AbortSignal): Promise<{ ok: boolean; text: string }> {
    const { events, fencers, lease, ipc, runtime, targets } = this.#options
    const fencer = fencers.get(node.namenodeId)
    assert(fencer !== undefined, 'a reload may replace a fencer but must not remove it')
    if (signal.aborted) return { ok: false, text: 'the failover was called off' }
    const why = this.#wasUnreachable ? await this.#awaitNames(signal) : undefined
    if (why !== undefined) return { ok: false, text: why }
    const { methodCount } = fencer
    const target = nodeName(node)
    events.send({ kind: 'fencingStarted', target, methodCount })
    const fenceTarget = await this.#resolveTarget(node)
    if (signal.aborted) return { ok: false, text: 'the failover was called off' }
    const watch = new AbortController()
    const wasUnreachable = this.#wasUnreachable
    let isEpochRaised = false
    const onRaise = (): void => void (isEpochRaised = true)
    const answersAgain = whenAnswersAgain({
      clock: runtime.clock,
      ipc,
      address: addressOf(node, targets),
      wasUnreachable: () => wasUnreachable && !isEpochRaised,
      signal: watch.signal,
    })
    const { ok, attempts } = await fencer.fence(fenceTarget, {
      signal,
      answersAgain,
      lease:
        lease &&
        ((signal, methodsEnded) =>
          lease.tryFence(node, { signal, methodsEnded, wasUnreachable, onRaise })),
      onAttempt: (attempt, number) => {
        const count = Math.max(number, methodCount)
        events.send({ kind: 'fencingAttempt', target, attempt, number, methodCount: count })
      },
    })
    watch.abort()
    if (!ok && answersAgain.aborted) return { ok, text: ANSWERS_AGAIN }
    return { ok, text: summarizeAttempts(ok ? attempts.slice(-1) : attempts) }
  }

  /**
   * A NameNode exits if it cannot resolve the JournalNodes while it becomes active, and a network
   * outage may hide both the name servers and the old NameNode. So the methods wait for the names as
   * long as Hadoop's controller would wait for that NameNode. After that they run, because the JVM may
   * have cached the addresses. Returns why the attempt should begin again with the request to step down.
   */
  async #awaitNames(signal: AbortSignal): Promise<string | undefined> {
    const { runtime, findUnresolved } = this.#options
    const untilMs = runtime.clock.now() + HADOOP_CONNECT_MS
    const [name] = await findUnresolved()
    if (name === undefined) return undefined
    const text = `our own NameNode would exit, as ${name} does not resolve`
    runtime.logger.warn({ host: name }, `fencing waits for the name servers: ${text}`)
    while (runtime.clock.now() < untilMs) {
      await sleep(runtime.clock, NAMES_POLL_MS, signal)
      if (signal.aborted) return 'the failover was called off'
      if ((await findUnresolved()).length > 0) continue
      return `${name} resolves again, so the next attempt first asks the NameNode to step down`
    }
    return undefined
  }

  async #resolveTarget(node: NodeRef): Promise<FenceTarget> {
    const { runtime, targets } = this.#options
    const ip = preferredIp(await findAddresses(runtime, addressOf(node, targets).host, 0))
    const { nameserviceId, namenodeId, host, port } = node
    const addressText = javaAddressText(host, ip, port)
    return { nameserviceId, namenodeId, host, port, addressText }
  }
}

function gracefulFailure(error: unknown, limitMs: number): Omit<Fenced, 'kind' | 'id'> {
  const code = error instanceof IpcError ? error.code : undefined
  const text = code === 'aborted' ? `no answer within ${limitMs} ms` : describeError(error)
  return { ok: false, text, unresolved: code === 'unknownHost' }
}
