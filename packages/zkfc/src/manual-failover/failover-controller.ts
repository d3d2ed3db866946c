/**
 * Performs a manual failover without failover controllers, like Hadoop's FailoverController. It
 * checks the target, asks the old active NameNode to step down, fences it if that fails (or always,
 * with --forcefence), and activates the target. If the activation fails and nothing was fenced, it
 * fails back.
 *
 * There are two differences from Hadoop. The final state is read back. And the failback fences the
 * target, because a target that did not answer transitionToActive may have become active.
 */
import {
  RemoteException,
  resolveJavaAddressText,
  type HaTarget,
  type RequestSource,
  type ServiceStatus,
} from '@baton/hadoop'
import type { Logger, Runtime } from '@baton/runtime'
import { NodeFencer } from '../fencing/node-fencer.ts'
import type { FenceTarget } from '../core/fencing/fence-results.ts'
import { HEALTH_CHECK_FAILED, isRemote, type HaCalls } from './ha-calls.ts'
import { targetText } from './ha-target.ts'

export class FailoverFailedError extends Error {
  override readonly name = 'FailoverFailedError'
}

export interface FailoverOptions {
  readonly calls: HaCalls
  readonly runtime: Runtime
  readonly logger: Logger
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly source: RequestSource
  /**
   * When this signal aborts, the running fencing method is stopped, and no further step of the
   * failover is started.
   */
  readonly signal: AbortSignal
}

export interface FailoverForce {
  readonly forceFence: boolean
  readonly forceActive: boolean
}

/**
 * For each step of a failover, the message that says in which state the NameNodes are left if the
 * failover is interrupted during that step.
 */
const LEFT: Readonly<
  Record<'stepDown' | 'fence' | 'activate', (from: string, to: string) => string>
> = {
  stepDown: (from, to) => `${from} may be standby, and ${to} was not asked to become active`,
  fence: (from, to) =>
    `${from} may be standby or partly fenced, and ${to} was not asked to become active`,
  activate: (from, to) => `${from} is standby or fenced, and ${to} may be active`,
}

export class FailoverController {
  readonly #options: FailoverOptions
  #left = 'no NameNode was asked to change its state'

  constructor(options: FailoverOptions) {
    this.#options = options
  }

  /** Describes the state of the NameNodes if the failover were interrupted now. */
  get left(): string {
    return this.#left
  }

  /**
   * Fails over from `from` to `to`. If fencing is needed, it uses the methods that are configured
   * for `from`. Rejects with a `FailoverFailedError` that has the same message as in Hadoop.
   */
  async failover(from: HaTarget, to: HaTarget, force: FailoverForce): Promise<void> {
    const fencer = this.#fencer(from)
    await this.#check(from, to, force.forceActive)
    this.#enter('stepDown', from, to)
    const steppedDown = await this.#tryGracefulFence(from)
    const mustFence = !steppedDown || force.forceFence
    if (mustFence) {
      this.#enter('fence', from, to)
      if (!(await this.#fence(fencer, from, to))) {
        throw new FailoverFailedError(`Unable to fence ${await this.#text(from)}. Fencing failed.`)
      }
    }
    this.#enter('activate', from, to)
    const cause = await this.#activate(to)
    if (cause === undefined) return
    this.#options.signal.throwIfAborted()
    let message = `Unable to failover to ${await this.#text(to)}`
    if (!mustFence) message += await this.#failBack(to, from)
    throw new FailoverFailedError(message)
  }

  #enter(step: keyof typeof LEFT, from: HaTarget, to: HaTarget): void {
    this.#options.signal.throwIfAborted()
    this.#left = LEFT[step](from.namenodeId, to.namenodeId)
  }

  #fencer(target: HaTarget): NodeFencer {
    const { runtime, logger, environment } = this.#options
    return NodeFencer.create(target.conf, { ...runtime, logger }, { environment })
  }

  async #check(from: HaTarget, to: HaTarget, forceActive: boolean): Promise<void> {
    const same = from.address.host === to.address.host && from.address.port === to.address.port
    if (same) throw new FailoverFailedError("Can't failover a service to itself")
    const { calls, logger } = this.#options
    const text = await this.#text(to)
    let status: ServiceStatus
    try {
      status = await calls.getStatus(to, calls.newActiveTimeoutMs)
    } catch (error) {
      logger.error({}, `Unable to get service state for ${text}: ${messageWithoutStack(error)}`)
      throw new FailoverFailedError(`Unable to get service state for ${text}`)
    }
    if (status.state !== 'standby') {
      throw new FailoverFailedError(`Can't failover to an ${status.state} service`)
    }
    if (!status.readyToBecomeActive) {
      const reason = status.notReadyReason ?? ''
      if (!forceActive) {
        throw new FailoverFailedError(`${text} is not ready to become active: ${reason}`)
      }
      logger.warn({}, `Service is not ready to become active, but forcing: ${reason}`)
    }
    await this.#checkHealth(to)
  }

  async #checkHealth(to: HaTarget): Promise<void> {
    const { calls, logger } = this.#options
    try {
      await calls.monitorHealth(to, calls.newActiveTimeoutMs)
    } catch (error) {
      logger.error({}, messageWithoutStack(error))
      const unhealthy = isRemote(error, HEALTH_CHECK_FAILED)
      throw new FailoverFailedError(
        unhealthy ? "Can't failover to an unhealthy service" : 'Got an IO exception',
      )
    }
  }

  /** Returns true only if the old active NameNode confirmed the transition to standby. */
  async #tryGracefulFence(from: HaTarget): Promise<boolean> {
    const { calls, logger, source } = this.#options
    try {
      await calls.transition(from, 'transitionToStandby', source, {
        rpcTimeoutMs: calls.gracefulFenceTimeoutMs,
        connectRetriesOnTimeouts: calls.gracefulFenceRetries,
      })
      return true
    } catch (error) {
      const text = await this.#text(from)
      logger.warn({}, `Unable to gracefully make ${text} standby (${messageWithoutStack(error)})`)
      return false
    }
  }

  async #fence(fencer: NodeFencer, from: HaTarget, to: HaTarget): Promise<boolean> {
    const nodes = {
      becomingActive: await this.#fenceTarget(to),
      becomingStandby: await this.#fenceTarget(from),
    }
    return (await fencer.fenceBoth(nodes, { signal: this.#options.signal })).ok
  }

  /**
   * Makes the target NameNode active. Returns undefined once the target reports that it is active,
   * or else an error message.
   */
  async #activate(to: HaTarget): Promise<string | undefined> {
    const { calls, logger, source, signal } = this.#options
    try {
      const rpcTimeoutMs = calls.newActiveTimeoutMs
      await calls.transition(to, 'transitionToActive', source, { rpcTimeoutMs })
      const { state } = await calls.getStatus(to)
      if (state === 'active') return undefined
      throw new Error(`it accepted the transition and then said that it is ${state}`)
    } catch (error) {
      const cause = messageWithoutStack(error)
      const next = signal.aborted ? '' : ' Failing back.'
      logger.error({}, `Unable to make ${await this.#text(to)} active (${cause}).${next}`)
      return cause
    }
  }

  /**
   * Makes `from` active again after the activation of `to` has failed. `to` is always fenced,
   * because it may have become active without answering the request.
   */
  async #failBack(to: HaTarget, from: HaTarget): Promise<string> {
    try {
      await this.failover(to, from, { forceFence: true, forceActive: true })
      return ''
    } catch (error) {
      const text = `. Failback to ${await this.#text(from)} failed (${messageWithoutStack(error)})`
      this.#options.logger.error({}, `Unable to failover to ${await this.#text(to)}${text}`)
      return text
    }
  }

  #text(target: HaTarget): Promise<string> {
    return targetText(target, this.#options.runtime.network)
  }

  async #fenceTarget(target: HaTarget): Promise<FenceTarget> {
    const { network } = this.#options.runtime
    const { nameserviceId, namenodeId, address } = target
    const addressText = await resolveJavaAddressText(address, network, { named: true })
    const [host = address.host] = addressText.split('/')
    return { nameserviceId, namenodeId, host, port: address.port, addressText }
  }
}

/** Returns the error's message, without the stack trace that a Java server appends. */
function messageWithoutStack(error: unknown): string {
  if (error instanceof RemoteException) return error.shortMessage
  return error instanceof Error ? error.message : String(error)
}
