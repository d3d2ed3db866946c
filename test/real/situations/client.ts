import { userInfo } from 'node:os'
import { IpcClient, IpcError, RemoteException } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { until } from '../../support/child.ts'

const ASK_EVERY_MS = 50
const LIMITS = { rpcTimeoutMs: 1_000, connectTimeoutMs: 1_000 }

/** The longest time without an answer, as wall-clock times. */
export interface Gap {
  readonly fromMs: number
  readonly untilMs: number
}

/** A client that measures an outage. It only reads, so that an idle cluster stays idle. */
export class Client {
  /** If true, the network between the client and the NameNodes is down. */
  isCutOff = false
  readonly #ipc = new IpcClient(createNodeRuntime(), { user: userInfo().username })
  readonly #answeredAtMs: number[] = []
  readonly #timer: NodeJS.Timeout

  constructor(nameNodes: readonly Address[]) {
    this.#timer = setInterval(() => nameNodes.map(one => void this.#read(one)), ASK_EVERY_MS)
  }

  async #read(nameNode: Address): Promise<void> {
    if (this.isCutOff) return
    try {
      await this.#ipc.call(nameNode, NamespaceProtocol.ls, { path: '/' }, LIMITS)
      this.#answeredAtMs.push(Date.now())
    } catch (error) {
      if (!(error instanceof IpcError || error instanceof RemoteException)) throw error
    }
  }

  async untilAnswered(): Promise<void> {
    const count = this.#answeredAtMs.length
    await until('the client gets an answer', () => this.#answeredAtMs.length > count)
  }

  get longestGap(): Gap {
    const times = this.#answeredAtMs
    const gaps = times.map((untilMs, at) => ({ fromMs: times[at - 1] ?? untilMs, untilMs }))
    return gaps.reduce((a, b) => (b.untilMs - b.fromMs > a.untilMs - a.fromMs ? b : a))
  }

  close(): void {
    clearInterval(this.#timer)
    this.#ipc.close()
  }
}
