import { NamenodeProtocol } from '@baton/hadoop'
import type { CallOptions, IpcClient } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { ControlClient, type ControllerAnswer } from '../control/control-client.ts'
import type { CallOutcome, Effect, InputBody } from '../core/inputs-and-effects.ts'
import type { PauseRequest } from '../core/pause-requests.ts'
import { addressOf, type HaServiceTarget } from '../config/ha-service-target.ts'
import { classifyCallError, fetchState } from './ha-service-client.ts'

/** How long to wait for the result of a handover. The controllers continue it after this time. */
const HANDOVER_MS = 90_000
/** A standby waits as long for its roll (`dfs.ha.tail-edits.rolledits.timeout`). */
const ROLL_MS = 60_000
/** A controller answers a pause request after at most 2 s, even if its disk does not. */
const PAUSE_LIMITS = { rpcTimeoutMs: 3000, connectTimeoutMs: 2000 }

/** Calls NameNodes and the other controllers, and passes each result to this controller. */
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
    this.#callController(id, namenodeId, address =>
      control.cedeActive(address, { millisToCede: periodMs }).then(outcomeOf),
    )
  }

  /** Asks another controller to make its NameNode active. */
  failOver({ id, namenodeId, callerContext }: Extract<Effect, { kind: 'failOverTo' }>): void {
    const control = new ControlClient(this.#ipc, { ...this.#limits(HANDOVER_MS), callerContext })
    this.#callController(id, namenodeId, address =>
      control.gracefulFailover(address).then(outcomeOf),
    )
  }

  /** Sends a pause to the other controllers. Resolves to a message for each that does not confirm. */
  async pause(request: PauseRequest): Promise<readonly string[]> {
    const control = new ControlClient(this.#ipc, PAUSE_LIMITS)
    const asked = this.#targets.map(async ({ ref, zkfcAddress }) => {
      const answer = await control.pause(zkfcAddress, request)
      if (answer.kind === 'answered') return []
      return `the controller of ${ref.namenodeId} has not confirmed the pause (${answer.why}). If it is Hadoop's controller, stop it at once, or it takes over`
    })
    return (await Promise.all(asked)).flat()
  }

  rollEditLog(id: number, nameNode: Address): void {
    const rolled = this.#ipc.call(nameNode, NamenodeProtocol.rollEditLog, {}, this.#limits(ROLL_MS))
    this.#report(
      id,
      rolled.then(() => ({ ok: true }), classifyCallError),
    )
  }

  /** Queries the HA state of another NameNode. */
  askState({ id, node, limitMs }: Extract<Effect, { kind: 'askState' }>): void {
    this.#report(id, fetchState(this.#ipc, addressOf(node, this.#targets), this.#limits(limitMs)))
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

function outcomeOf(answer: ControllerAnswer<unknown>): CallOutcome {
  return answer.kind === 'answered' ? { ok: true } : classifyCallError(answer.error)
}

/**
 * Determines from a status reply whether a controller is Baton's or Hadoop's. A refused request,
 * for example for lack of a Kerberos ticket, leaves that unknown.
 */
function whoseController(answer: ControllerAnswer<unknown>): CallOutcome {
  if (answer.kind === 'answered' || answer.kind === 'silent') return outcomeOf(answer)
  return { ok: false, how: answer.kind === 'foreign' ? 'remote' : 'noAnswer', text: answer.why }
}
