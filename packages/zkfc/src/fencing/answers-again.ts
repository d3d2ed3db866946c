import type { IpcClient, ServiceState } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import { fetchState } from '../name-node/ha-service-client.ts'

export interface AnswerWatch {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly ipc: IpcClient
  readonly address: Address
  /** True while the NameNode has received no request to step down, and can still write. */
  readonly wasUnreachable: () => boolean
  /** Aborting this signal stops the polling of the NameNode. */
  readonly signal: AbortSignal
}

const POLL_MS = 400
const ANSWER_MS_MAX = 2000

/**
 * Polls a NameNode while it is being fenced. The returned signal aborts when forced fencing is no
 * longer needed, because a new request to step down would work. That is the case if the NameNode is
 * no longer active, or if its host is reachable again after a network outage. Without this,
 * `sshfence` would wait up to 30 s for such a host and then kill a healthy NameNode.
 */
export function whenAnswersAgain(watch: AnswerWatch): AbortSignal {
  const answered = new AbortController()
  void poll(watch).then(state => state && answered.abort(state))
  return answered.signal
}

async function poll(watch: AnswerWatch): Promise<ServiceState | undefined> {
  const { clock, ipc, address, wasUnreachable, signal } = watch
  const limits = { rpcTimeoutMs: ANSWER_MS_MAX, connectTimeoutMs: POLL_MS, signal }
  for (;;) {
    await sleep(clock, POLL_MS, signal)
    if (signal.aborted) return undefined
    const outcome = await fetchState(ipc, address, limits)
    if (outcome.ok && (wasUnreachable() || outcome.state !== 'active')) return outcome.state
  }
}
