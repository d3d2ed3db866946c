import { STATUS_FATAL } from '../../../../packages/hadoop/src/ipc/rpc-constants.ts'
import { encodeError } from '../../../../packages/hadoop/src/ipc/rpc-messages.ts'

/* What a real NameNode has, and the stand-in lacks: garbage collections and RPC backoff. */

const collections = new WeakMap()

/** Halts all threads of a NameNode. Unlike a stopped process, it keeps a processor busy. */
export function collectGarbage(cluster, id, durationMs) {
  const { process } = cluster.nameNodes.get(id)
  if (process?.paused !== false) return
  collections.set(process, { fromMs: cluster.sim.now, durationMs, cpuMs: cpuMsOf(process) })
  cluster.pauseNameNode(id, durationMs)
}

export function isCollecting(process) {
  const { fromMs = 0, durationMs = 0 } = collections.get(process) ?? {}
  return process.sim.now < fromMs + durationMs && !process.frozen
}

export function cpuMsOf(process) {
  const { fromMs = 0, durationMs = 0, cpuMs = 0 } = collections.get(process) ?? {}
  return cpuMs + Math.min(durationMs, process.sim.now - fromMs)
}

/** Answers as Hadoop's server does if its queue is full. */
export const rejectAsTooBusy = link => reject(link, 'Server too busy - disconnecting')

/** Answers as Hadoop's NameNode does between the opening of its port and the end of its start. */
export const rejectAsStarting = link => reject(link, 'NameNode still not started')

function reject(link, message) {
  const call = { callId: 0, clientId: new Uint8Array(0), retryCount: 0 }
  const className = 'org.apache.hadoop.ipc.RetriableException'
  link.send(encodeError(call, STATUS_FATAL, { className, message, detail: 4 }))
  link.close()
}
