import { CoreRunner, isSilence, NetworkError, unreachable } from '@baton/runtime'
import type { Address, Clock, Network } from '@baton/runtime'
import { Watchdog, WATCHDOG_SILENCE_MS } from '../core/lease/watchdog.ts'
import type {
  WatchdogDuty,
  WatchdogEffect,
  WatchdogFreeze,
  WatchdogOrder,
} from '../core/lease/watchdog.ts'
import type { LocalProcesses } from '../process/local-processes.ts'

/** The watchdog's message to its controller. It confirms orders, to show that it runs. */
export type WatchdogReport =
  | { readonly kind: 'received' }
  | { readonly kind: 'frozen'; readonly freeze: WatchdogFreeze }

export interface WatchdogIo {
  readonly clock: Clock
  readonly network: Pick<Network, 'connect'>
  readonly processes: Pick<LocalProcesses, 'signal' | 'isStopped' | 'isStandby'>
  readonly report: (report: WatchdogReport) => void
  readonly exit: () => void
}

export interface RunningWatchdog {
  onOrder(order: WatchdogOrder): void
  onControllerEnded(): void
}

/** Each confirmation wakes the controller, which looks for one only every 5 s. */
const CONFIRM_EVERY_MS = 4000

/** Many sites disable IPv6. An IPv6 address then has no route, and the host's other addresses decide. */
function lacksIpv6({ code }: NetworkError, { host }: Address): boolean {
  return host.includes(':') && (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT')
}

/** Runs the watchdog's core in the watchdog's own process. It uses no disk and no name server. */
export function runWatchdog(io: WatchdogIo): RunningWatchdog {
  const { clock, processes, report } = io
  let confirmedMs = -Infinity
  const runner = new CoreRunner({
    core: new Watchdog(),
    clock,
    carryOut,
    wake: (): void => runner.step({ kind: 'tick' }),
  })

  function carryOut(effect: WatchdogEffect): void {
    switch (effect.kind) {
      case 'connect':
        return void connect(effect)
      case 'greet':
        if (!mayServe(effect.duty)) return
        for (const address of effect.addresses) void greet(address, effect.bytes)
        return
      case 'checkNameNode':
        if (processes.signal(effect.identity, 'probe') !== 'gone') return
        return runner.step({ kind: 'nameNodeGone' })
      case 'freeze':
        if (effect.sparesStandby && processes.isStandby?.(effect.freeze.identity)) return
        return freezeNameNode(effect.freeze)
      case 'exit':
        runner.close()
        return io.exit()
      default:
        return unreachable(effect)
    }
  }

  /** A failure on this host, such as a lack of descriptors, is no silence, and prevents a freeze. */
  async function connect(effect: Extract<WatchdogEffect, { kind: 'connect' }>): Promise<void> {
    const { address, target } = effect
    try {
      const connection = await io.network.connect(address, { timeoutMs: WATCHDOG_SILENCE_MS })
      connection.close()
      runner.step({ kind: 'answered', target, isAccepted: true })
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      if (isSilence(error) || lacksIpv6(error, address)) return
      runner.step({ kind: 'answered', target, isAccepted: false })
    }
  }

  function mayServe({ identity, wasActive }: WatchdogDuty): boolean {
    if (processes.signal(identity, 'probe') === 'gone' || processes.isStopped(identity))
      return false
    return !(wasActive && processes.isStandby?.(identity))
  }

  /** A JournalNode that cannot be reached misses this greeting, and the next one follows soon. */
  async function greet(address: Address, bytes: readonly number[]): Promise<void> {
    try {
      const connection = await io.network.connect(address, { timeoutMs: WATCHDOG_SILENCE_MS })
      connection.send(Uint8Array.from(bytes))
      connection.close()
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
    }
  }

  /**
   * The controller continues a NameNode that is reported here. So the report follows the signal,
   * and there is none if another program has stopped the NameNode.
   */
  function freezeNameNode(freeze: WatchdogFreeze): void {
    if (processes.isStopped(freeze.identity)) return
    if (processes.signal(freeze.identity, 'stop') === 'done') report({ kind: 'frozen', freeze })
  }

  return {
    onOrder(order) {
      runner.step({ kind: 'ordered', order })
      if (clock.now() < confirmedMs + CONFIRM_EVERY_MS) return
      confirmedMs = clock.now()
      report({ kind: 'received' })
    },
    onControllerEnded: () => runner.step({ kind: 'controllerEnded' }),
  }
}
