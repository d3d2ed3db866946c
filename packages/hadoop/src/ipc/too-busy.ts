/*
 * With `ipc.PORT.backoff.enable`, an overloaded server rejects a call that it would otherwise queue.
 * The client then waits on its own side, so that callers need no second kind of "busy".
 */
import { sleep } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import { IpcError, ipcError, RemoteException } from './ipc-error.ts'

/** The usual pause before a rejected call is sent again. */
const TOO_BUSY_PAUSE_MS = 250

/**
 * True for a rejection for overload, and for the timeout of a call that got only such rejections.
 * Hadoop 3.4.3 `CallQueueOverflowException` has three forms, of which two also end the connection.
 * The class alone does not tell: a NameNode that is starting throws `RetriableException` too.
 */
export function isTooBusy(error: unknown): boolean {
  if (error instanceof IpcError) return isTooBusy(error.cause)
  return error instanceof RemoteException && /^Server (is )?too busy/.test(error.message)
}

export interface Patience {
  /** The limit for all attempts together. 0 means no limit. */
  readonly rpcTimeoutMs: number
  readonly signal?: AbortSignal | undefined
  /** Is called after each rejection for overload, and returns the pause before the next attempt. */
  readonly onTooBusy?: () => number
}

/** Calls `send`, with the time that is left, until the server admits the call or the limit passes. */
export async function repeatWhileTooBusy<T>(
  clock: Clock,
  address: Address,
  { rpcTimeoutMs, signal, onTooBusy }: Patience,
  send: (leftMs: number) => Promise<T>,
): Promise<T> {
  const endMs = clock.now() + (rpcTimeoutMs || Infinity)
  for (let leftMs = rpcTimeoutMs; ;) {
    try {
      return await send(leftMs)
    } catch (cause) {
      if (!isTooBusy(cause)) throw cause
      const pauseMs = Math.min(onTooBusy?.() ?? TOO_BUSY_PAUSE_MS, endMs - clock.now())
      await sleep(clock, Math.max(0, pauseMs), signal)
      if (rpcTimeoutMs === 0) continue
      leftMs = Math.floor(endMs - clock.now())
      if (leftMs > 0) continue
      const what = `the server was too busy to accept the call within ${rpcTimeoutMs} ms`
      throw ipcError('timeout', address, what, { cause })
    }
  }
}
