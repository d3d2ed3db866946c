import type { Clock } from './time/clock.ts'
import type { Disk } from './disk/disk.ts'
import type { Exec } from './processes/exec.ts'
import type { Logger } from './logging/logger.ts'
import type { Network } from './network/network.ts'
import type { Random } from './random.ts'

/**
 * The interfaces through which Baton accesses time, randomness, the network, the disk and child
 * processes. Production uses real implementations, and simulation tests use simulated ones.
 */
export interface Runtime {
  readonly clock: Clock
  readonly random: Random
  readonly network: Network
  readonly disk: Disk
  readonly exec: Exec
  readonly logger: Logger
}
