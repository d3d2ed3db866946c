/** Prepares the calls of `gss_wrap` and `gss_unwrap`, which may run on any thread. */
import { GssError } from './gssapi.ts'
import type { Unwrapped } from './gssapi.ts'
import { toGssBuffer } from './libgssapi-calls.ts'
import type { Calls } from './libgssapi-calls.ts'
import type { GssBuffer, NativeFunction, Pointer } from './libgssapi-functions.ts'

export interface MessageCall<Result> {
  /** Passes the library's function and its arguments to `run`. */
  readonly start: <Status>(run: (call: NativeFunction, ...values: unknown[]) => Status) => Status
  /** Returns the result of the successful call, and frees the library's copy. */
  readonly takeResult: () => Result
}

export function wrapCall(
  calls: Calls,
  context: Pointer,
  bytes: Uint8Array,
  encrypted: boolean,
): MessageCall<Uint8Array> {
  const wrapped: GssBuffer = {}
  const isEncrypted = [0]
  return {
    start: run =>
      run(
        calls.native.wrap,
        context,
        Number(encrypted),
        0,
        toGssBuffer(bytes),
        isEncrypted,
        wrapped,
      ),
    takeResult: () => {
      const token = calls.take(wrapped)
      if (encrypted && isEncrypted[0] === 0)
        throw new GssError('this context cannot encrypt', false)
      return token
    },
  }
}

export function unwrapCall(
  calls: Calls,
  context: Pointer,
  token: Uint8Array,
): MessageCall<Unwrapped> {
  const plain: GssBuffer = {}
  const isEncrypted = [0]
  return {
    start: run => run(calls.native.unwrap, context, toGssBuffer(token), plain, isEncrypted, null),
    takeResult: () => ({ bytes: calls.take(plain), encrypted: isEncrypted[0] !== 0 }),
  }
}
