/** An RPC client for all controllers of one nameservice. */
import type { Caller } from '@baton/diagnosis/status'
import {
  getNameNodeIds,
  isAutomaticFailoverEnabled,
  isDenial,
  zkfcAddress,
  type Configuration,
  type IpcClient,
} from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { ControlClient, type ControllerAnswer, type ControllerReport } from '@baton/zkfc'
import type { CliIo } from '../shared/io/cli-io.ts'
import { openLogin } from '../shared/cluster/command-login.ts'
import { ipcClients } from '../shared/cluster/ipc-clients.ts'
import { oneNameservice } from '../shared/cluster/named-nameservice.ts'

const ANSWER_WITHIN_MS = 5_000

export interface Controller {
  readonly namenodeId: string
  readonly address: Address
}

export interface Answered extends Controller {
  readonly answer: ControllerAnswer<ControllerReport>
}

export class Controllers {
  readonly conf: Configuration
  readonly nameservice: string
  readonly all: readonly Controller[]
  readonly caller: Caller
  /** True once a controller has denied a request to the caller. */
  isDenied = false
  readonly #ipc: IpcClient
  readonly #control: ControlClient

  private constructor(conf: Configuration, nameservice: string, ipc: IpcClient, caller: Caller) {
    this.caller = caller
    this.conf = conf
    this.nameservice = nameservice
    this.all = getNameNodeIds(conf, nameservice).map(namenodeId => {
      return { namenodeId, address: zkfcAddress(conf, nameservice, namenodeId) }
    })
    this.#ipc = ipc
    const limits = { rpcTimeoutMs: ANSWER_WITHIN_MS, connectTimeoutMs: ANSWER_WITHIN_MS }
    this.#control = new ControlClient(ipc, limits)
  }

  /**
   * Finds the addresses of the nameservice's controllers in the configuration, without connecting
   * to them. Rejects with `ConfigurationError` or `GssError`.
   */
  static async find(
    io: CliIo,
    conf: Configuration,
    named: string | undefined,
  ): Promise<Controllers> {
    const nameservice = oneNameservice(conf, named)
    if (!isAutomaticFailoverEnabled(conf, nameservice)) {
      const key = 'dfs.ha.automatic-failover.enabled'
      throw conf.problem(key, `is not true, so ${nameservice} has no failover controllers`)
    }
    const login = await openLogin(io, conf)
    const makeClient = await ipcClients(io, conf, login)
    return new Controllers(conf, nameservice, makeClient(), login.caller)
  }

  /**
   * Calls `question`, which sends one RPC request, for each of the given controllers in parallel.
   * Returns the answers of all of them.
   */
  ask(
    question: (control: ControlClient, address: Address) => Promise<Answered['answer']>,
    controllers = this.all,
  ): Promise<readonly Answered[]> {
    return Promise.all(
      controllers.map(async controller => {
        const answer = await question(this.#control, controller.address)
        this.isDenied ||= answer.kind !== 'answered' && isDenial(answer.error)
        return { ...controller, answer }
      }),
    )
  }

  close(): void {
    this.#ipc.close()
  }
}
