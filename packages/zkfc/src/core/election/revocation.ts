import type { EndedCall, LocalNameNode } from '../name-node/local-name-node.ts'
import type { StepContext } from '../step-context.ts'

/**
 * Undoes an activation that was not confirmed: every transitionToActive that was sent is followed
 * by a transitionToStandby. The breadcrumb stays, so our NameNode is fenced if that call fails.
 */
export class Revocation {
  readonly #context: StepContext
  readonly #nameNode: LocalNameNode

  constructor(context: StepContext, nameNode: LocalNameNode) {
    this.#context = context
    this.#nameNode = nameNode
  }

  /** Drops the calls that were not sent yet. Returns true if nothing else is left to undo. */
  begin(): boolean {
    const nameNode = this.#nameNode
    nameNode.cancelActivation()
    // A pending transitionToActive ends in `onCalledTooLate`.
    if (nameNode.has('activate', 'active')) return false
    if (nameNode.isUnconfirmed) this.sendStandby()
    return !nameNode.has('revoke')
  }

  /** Undoes a transitionToActive that was not answered. The state is read first, for the log. */
  afterNoAnswer(): undefined {
    this.#nameNode.call({ call: 'status', purpose: 'revoke' })
    this.sendStandby()
  }

  /** Handles the end of a call that an activation made before it was revoked. */
  onCalledTooLate({ call }: EndedCall): undefined {
    if (call === 'active') this.sendStandby()
    if (call === 'open') this.#nameNode.closeUnused()
  }

  sendStandby(): undefined {
    if (this.#nameNode.has('revoke', 'standby')) return
    this.#nameNode.call({ call: 'standby', purpose: 'revoke' })
  }

  /** Handles the end of a call of this class. Returns true if the revocation is complete. */
  onCalled({ call, outcome }: EndedCall): boolean {
    if (call === 'standby') {
      this.#nameNode.onRevoked()
      return true
    }
    const found = outcome.ok
      ? `reports ${outcome.state ?? 'nothing'}`
      : `does not report its state (${outcome.text})`
    const text = `transitionToActive was not answered and the NameNode ${found}: sending it to standby`
    this.#context.event({ kind: 'decision', text })
    return false
  }
}
