import { silentLogger, type Logger } from '../logger.ts'
import type { Runtime } from '../runtime.ts'
import { hostDisk } from './host-root.ts'
import { nodeClock } from './node-clock.ts'
import { NodeDisk, type NodeDiskOptions } from './node-disk.ts'
import { NodeExec } from './node-exec.ts'
import { NodeNetwork, type NodeNetworkOptions } from './node-network.ts'
import { nodeRandom } from './node-random.ts'

export { attachedNetworksOf } from './attached-networks.ts'
export { childDirectory } from './child-directory.ts'
export * from './create-logger.ts'
export { nodeHttp } from './http-server.ts'
export { LogFile } from './log-file.ts'
export { findNameError, tlsFault } from './node-tls.ts'
export { findJavaError, judgeChain } from './trust-store.ts'
export { runInNode, startChild } from './start-child.ts'
export { nodeClock, nodeRandom, NodeDisk, NodeExec, NodeNetwork }
export type { NodeDiskOptions, NodeNetworkOptions }

export interface NodeRuntimeOptions extends NodeDiskOptions, NodeNetworkOptions {
  /** The logger of the runtime. If it is omitted, nothing is logged. */
  readonly logger?: Logger
}

/**
 * Creates the runtime that uses the real clock, network and disk. To keep startup fast, this does
 * not load the library for logging (pino).
 */
export function createNodeRuntime(options: NodeRuntimeOptions = {}): Runtime {
  return {
    clock: nodeClock,
    random: nodeRandom,
    network: new NodeNetwork(options),
    disk: hostDisk(new NodeDisk(options)),
    exec: new NodeExec(),
    logger: options.logger ?? silentLogger,
  }
}
