import type { IpcClient } from '@baton/hadoop'
import { findAddresses, isSilence, NetworkError, sleep } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { ControlClient } from '../control/control-client.ts'
import { SILENCE_CHECK_MS } from '../core/lease/lease-as-fence.ts'
import type { OldHost, PortState } from '../core/lease/lease-as-fence.ts'

const ROUNDS = 3
const STATUS_MS_MAX = 1000
const PORT_STATES: Readonly<Record<string, PortState>> = {
  ABORTED: 'silent',
  ECONNREFUSED: 'refuses',
  ECONNRESET: 'accepts',
}

type Io = Pick<Runtime, 'network' | 'clock'>

/**
 * Checks the ports of the old active NameNode and of its controller, for which the kernel answers
 * even if these programs hang. Then it asks the controller whether it has frozen its NameNode.
 */
export async function checkOldHost(
  io: Io & { readonly ipc: IpcClient },
  { host, port, zkfcPort }: Address & { readonly zkfcPort: number },
  signal: AbortSignal,
): Promise<OldHost> {
  // The name is resolved first, because a slow name server must not look like a silent host.
  const ips = await findAddresses(io, host)
  const [nameNodePort, controllerPort] = await Promise.all([
    checkPort(io, ips, port, signal),
    checkPort(io, ips, zkfcPort, signal),
  ])
  const ports = { atMs: io.clock.now(), nameNodePort, controllerPort }
  if (controllerPort !== 'accepts') return ports
  const limits = { rpcTimeoutMs: STATUS_MS_MAX, connectTimeoutMs: STATUS_MS_MAX, signal }
  const answer = await new ControlClient(io.ipc, limits).getControllerStatus({
    host,
    port: zkfcPort,
  })
  if (answer.kind === 'silent' || answer.kind === 'refused') return ports
  const lease = answer.kind === 'answered' ? answer.value.lease : undefined
  if (!lease) return { ...ports, controller: 'hasNoLease' }
  return { ...ports, controller: lease.isFrozen ? 'hasFrozen' : 'hasNotFrozen' }
}

/**
 * Finds out whether a port accepts connections, refuses them, or is silent. It counts as accepting
 * if any of the host's addresses accepts. The function connects several times, and keeps earlier
 * attempts open, so that neither a lost packet nor a stall of this process looks like silence.
 */
async function checkPort(
  { network, clock }: Io,
  ips: readonly string[],
  port: number,
  signal: AbortSignal,
): Promise<PortState> {
  const states = ips.map((): PortState => 'silent')
  const done = new AbortController()
  const options = { timeoutMs: SILENCE_CHECK_MS, signal: AbortSignal.any([signal, done.signal]) }
  const note = (at: number, state: PortState): void => {
    if (states[at] === 'silent') states[at] = state
    if (state === 'accepts' || !states.includes('silent')) done.abort()
  }
  for (let round = 0; round < ROUNDS && !options.signal.aborted; round++) {
    for (const [at, host] of ips.entries()) {
      void network.connect({ host, port }, options).then(
        connection => {
          connection.close()
          note(at, 'accepts')
        },
        (error: unknown) => {
          if (!(error instanceof NetworkError)) throw error
          note(at, isSilence(error) ? 'silent' : (PORT_STATES[error.code] ?? 'unknown'))
        },
      )
    }
    await sleep(clock, SILENCE_CHECK_MS / ROUNDS, options.signal)
  }
  done.abort()
  if (signal.aborted) return 'unknown'
  const ranking = ['accepts', 'refuses', 'unknown', 'silent'] as const
  return ranking.find(state => states.includes(state)) ?? 'unknown'
}
