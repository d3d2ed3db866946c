import { HAServiceProtocol } from '@baton/hadoop'
import type { CallOptions, IpcClient } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { ControlClient, type ControllerAnswer } from '../control/control-client.ts'
import type { CallOutcome, Effect, InputBody } from '../core/inputs-and-effects.ts'
import { addressOf } from '../config/ha-service-target.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import { classifyCallError } from './ha-service-client.ts'

/** Calls the other NameNodes and their controllers, and passes each result to this controller. */
export class RemoteNodes {
  readonly #ipc: IpcClient
  readonly #targets: readonly HaServiceTarget[]
  readonly #connectTimeoutMs: number
  readonly #step: (input: InputBody) => void

  constructor(
    ipc: IpcClient,
    targets: readonly HaServiceTarget[],
    connectTimeoutMs: number,
    step: (input: InputBody) => void,
  ) {
    this.#ipc = ipc
    this.#targets = targets
    this.#connectTimeoutMs = connectTimeoutMs
    this.#step = step
  }

  /** Asks another controller to cede, which takes it out of the election for a period. */
  cede(effect: Extract<Effect, { kind: 'cedeRemote' }>): void {
    const { id, namenodeId, periodMs, limitMs, callerContext } = effect
    const control = new ControlClient(this.#ipc, { ...this.#limits(limitMs), callerContext })
    this.#callController(id, namenodeId, async address => {
      const answer = await control.cedeActive(address, { millisToCede: periodMs })
      return answer.kind === 'answered' ? { ok: true } : classifyCallError(answer.error)
    })
  }

  /** Queries the HA state of another NameNode. */
  askState({ id, node, limitMs }: Extract<Effect, { kind: 'askState' }>): void {
    const address = addressOf(node, this.#targets)
    const outcome = this.#ipc
      .call(address, HAServiceProtocol.getServiceStatus, {}, this.#limits(limitMs))
      .then(({ state }) => ({ ok: true, state }) as const, classifyCallError)
    this.#report(id, outcome)
  }

  /** Checks whether another NameNode's controller is Baton's. */
  askController({ id, node, limitMs }: Extract<Effect, { kind: 'askController' }>): void {
    const control = new ControlClient(this.#ipc, this.#limits(limitMs))
    this.#callController(id, node.namenodeId, async address =>
      whoseController(await control.getControllerStatus(address)),
    )
  }

  #callController(
    id: number,
    namenodeId: string,
    call: (address: Address) => Promise<CallOutcome>,
  ): void {
    const target = this.#targets.find(({ ref }) => ref.namenodeId === namenodeId)
    if (target !== undefined) return this.#report(id, call(target.zkfcAddress))
    const text = `no controller address is configured for ${namenodeId}`
    this.#step({ kind: 'called', id, outcome: { ok: false, how: 'notConnected', text } })
  }

  #report(id: number, called: Promise<CallOutcome>): void {
    void called.then(outcome => this.#step({ kind: 'called', id, outcome }))
  }

  #limits(limitMs: number): CallOptions {
    return { rpcTimeoutMs: limitMs, connectTimeoutMs: Math.min(limitMs, this.#connectTimeoutMs) }
  }
}

/**
 * Determines from a status reply whether a controller is Baton's or Hadoop's. A refused request,
 * for example for lack of a Kerberos ticket, leaves that unknown.
 */
function whoseController(answer: ControllerAnswer<unknown>): CallOutcome {
  switch (answer.kind) {
    case 'answered':
      return { ok: true }
    case 'foreign':
      return { ok: false, how: 'remote', text: answer.why }
    case 'refused':
      return { ok: false, how: 'noAnswer', text: answer.why }
    case 'silent':
      return classifyCallError(answer.error)
  }
}
