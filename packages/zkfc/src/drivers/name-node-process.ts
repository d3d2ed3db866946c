import type { Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config.ts'
import type { Effect, InputBody, ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { EventSender } from './event-sender.ts'
import type { HaServiceClient } from './ha-service-client.ts'
import type { LocalProcesses } from './local-processes.ts'
import type { RemoteNodes } from './remote-nodes.ts'
import { fetchProgress, fetchThreadDump, fetchTxid } from './thread-dump.ts'
import type { NameNodeWeb } from './thread-dump.ts'

export interface NameNodeProcessOptions {
  readonly runtime: Pick<Runtime, 'network' | 'logger'>
  readonly localProcesses: LocalProcesses
  readonly nameNode: HaServiceClient
  /** All on which the NameNode serves RPC: its process owns every one of them. */
  readonly ports: readonly number[]
  readonly web: NameNodeWeb
  readonly remoteNodes: RemoteNodes
  readonly config: Pick<
    ZkfcConfig,
    'hungLimitMs' | 'healthTimeoutMs' | 'threadDumpTimeoutMs' | 'threadDumpBytesMax'
  >
  readonly events: Pick<EventSender, 'send'>
  readonly step: (input: InputBody) => void
}

/** What the core wants to know of the process of our NameNode, and does to it. */
export class NameNodeProcess {
  readonly #options: NameNodeProcessOptions
  #isVisibilityChecked = false

  constructor(options: NameNodeProcessOptions) {
    this.#options = options
  }

  /**
   * Called as soon as the NameNode answers, so that people know early what is done if it hangs. Only the
   * first call does something.
   */
  async warnIfInvisible(): Promise<void> {
    const { runtime, config } = this.#options
    if (this.#isVisibilityChecked || config.hungLimitMs === 0) return
    this.#isVisibilityChecked = true
    const why = await this.#whyInvisible()
    if (why === undefined) return
    const text =
      `cannot watch the NameNode's process: ${why}. Should it hang, another takes over after ` +
      `${config.healthTimeoutMs} ms of silence and a fence; should it be busy for so long, too`
    runtime.logger.warn({}, text)
  }

  async #whyInvisible(): Promise<string | undefined> {
    const { runtime, localProcesses, nameNode, ports } = this.#options
    if (localProcesses.look === undefined) return 'this system has no /proc'
    if (!(await nameNode.sharesHost(runtime.network))) return 'it is on another host'
    const identity = await localProcesses.listener(ports)
    const look = identity && (await localProcesses.look(identity, false))
    return look === undefined ? 'it runs as another account or in another container' : undefined
  }

  async record(id: number): Promise<void> {
    const { runtime, nameNode, localProcesses, ports, step } = this.#options
    const shared = await nameNode.sharesHost(runtime.network)
    const identity = shared ? await localProcesses.listener(ports) : undefined
    step({ kind: 'processRecorded', id, ...(identity === undefined ? {} : { identity }) })
  }

  async proveGone(id: number, identity: ProcessIdentity): Promise<void> {
    const { localProcesses, ports, step } = this.#options
    step({ kind: 'evidence', id, verdict: await localProcesses.gone(identity, ports) })
  }

  async look(effect: Extract<Effect, { kind: 'lookAtProcess' }>): Promise<void> {
    const { id, identity, isThorough } = effect
    const { localProcesses, remoteNodes, web, step } = this.#options
    const others = isThorough ? remoteNodes.isAnyReady() : undefined
    const look = await localProcesses.look?.(identity, isThorough)
    if (look === undefined) return step({ kind: 'processLooked', id })
    const txid = look.isStopped ? undefined : await fetchTxid(web)
    const more = {
      ...(others && { hasSuccessor: await others }),
      ...(txid !== undefined && { txid }),
    }
    step({ kind: 'processLooked', id, look: { ...look, ...more } })
  }

  /** The signal is sent when this returns: what comes next asks whether the process is gone. */
  end(identity: ProcessIdentity): void {
    const { localProcesses, events } = this.#options
    if (localProcesses.signal(identity, 'kill') !== 'refused') return
    const text = `process ${identity.pid} hangs and cannot be ended from here: it has to be fenced`
    events.send({ kind: 'decision', text })
  }

  async sampleProgress(id: number): Promise<void> {
    const { web, step } = this.#options
    step({ kind: 'progressSampled', id, sample: await fetchProgress(web) })
  }

  async dumpThreads(): Promise<void> {
    const { config, web, events } = this.#options
    const limits = { timeoutMs: config.threadDumpTimeoutMs, bytesMax: config.threadDumpBytesMax }
    const text = await fetchThreadDump(web, limits)
    if (text !== undefined) events.send({ kind: 'threadDump', text })
  }
}
