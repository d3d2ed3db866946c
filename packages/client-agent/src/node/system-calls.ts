/** The functions of the C library that the agent needs, and that Node does not offer. */
import { messageOf } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'

type Transfer = (descriptor: number, data: Buffer, size: number, flags: number) => number | bigint

/** Each function returns a negative number if it fails, and `errno` then tells why. */
export interface SystemCalls {
  readonly socket: (family: number, type: number, protocol: number) => number
  readonly setsockopt: (of: number, level: number, name: number, to: Buffer, size: number) => number
  readonly send: Transfer
  readonly receive: Transfer
  readonly setns: (descriptor: number, kind: number) => number
  readonly errno: () => number
}

/** Throws `CommandFailure` if this system does not have them. */
export async function loadSystemCalls(): Promise<SystemCalls> {
  if (process.platform !== 'linux') throw new CommandFailure('the agent runs only on Linux')
  const { default: ffi } = await import('koffi').catch((cause: unknown) => {
    throw new CommandFailure(`the native module koffi does not load: ${messageOf(cause)}`)
  })
  const libc = ffi.load(null)
  return {
    socket: libc.func('int socket(int, int, int)'),
    setsockopt: libc.func('int setsockopt(int, int, int, void *, unsigned int)'),
    send: libc.func('long send(int, void *, size_t, int)'),
    receive: libc.func('long recv(int, void *, size_t, int)'),
    setns: libc.func('int setns(int, int)'),
    errno: () => ffi.errno(),
  }
}
