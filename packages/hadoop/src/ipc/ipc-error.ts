import { formatAddress, type Address } from '@baton/runtime'
import type { RpcResponseHeader } from '../protocol/gen/rpc_pb.ts'
import { STATUS_FATAL } from './rpc-constants.ts'

export type IpcErrorCode =
  | 'refused'
  | 'connectTimeout'
  | 'login'
  | 'unreachable'
  | 'unknownHost'
  | 'closed'
  | 'reset'
  | 'timeout'
  | 'protocol'
  | 'tooLarge'
  | 'aborted'

interface IpcErrorOptions extends ErrorOptions {
  /** True if the login failed because the caller has no valid Kerberos ticket. */
  readonly lacksTicket?: boolean
  /** True if the login failed because no KDC has answered. */
  readonly isKdcSilent?: boolean
}

/**
 * A call failed without a usable response from the server. The most important codes are:
 *
 * - `refused`: nothing listens at the address. This is reported immediately.
 * - `login`: authentication failed, and the call was not sent.
 * - `closed`, `reset`: the connection ended with FIN or RST. The outcome of the call is unknown.
 * - `timeout`: no response arrived within `rpcTimeoutMs`. The outcome of the call is unknown.
 * - `protocol`: the peer violated the Hadoop RPC protocol.
 * - `tooLarge`: the response or the request exceeds the limit that the message names. Such a
 *   request is not sent.
 */
export class IpcError extends Error {
  override readonly name = 'IpcError'
  readonly code: IpcErrorCode
  readonly address: Address
  readonly lacksTicket: boolean
  readonly isKdcSilent: boolean
  constructor(code: IpcErrorCode, address: Address, message: string, options?: IpcErrorOptions) {
    super(message, options)
    this.code = code
    this.address = address
    this.lacksTicket = options?.lacksTicket ?? false
    this.isKdcSilent = options?.isKdcSilent ?? false
  }
}

/** An error response from the server (Java `RemoteException`). */
export class RemoteException extends Error {
  override readonly name = 'RemoteException'
  /** Java class name, for example `org.apache.hadoop.ipc.StandbyException`. */
  readonly className: string
  /** The `RpcErrorCodeProto` value, or undefined if the server sent none. */
  readonly errorDetail: number | undefined
  /** True if the server closes the connection after this response. */
  readonly fatal: boolean

  /** `message` is the server's error text. A Java server appends its stack trace to it. */
  constructor(
    className: string,
    message: string,
    details: { readonly errorDetail: number | undefined; readonly fatal: boolean },
  ) {
    super(message)
    this.className = className
    this.errorDetail = details.errorDetail
    this.fatal = details.fatal
  }

  /** True if the message has a stack trace of Hadoop. Baton's servers send none. */
  get hasHadoopStack(): boolean {
    return this.message.includes('\n\tat org.apache.hadoop.')
  }

  /** The first line of the message, which is the error text without the stack trace. */
  get shortMessage(): string {
    const end = this.message.indexOf('\n')
    return end < 0 ? this.message : this.message.slice(0, end)
  }
}

/** The header of a response. The error fields are present only if the call failed. */
export type AnswerHeader = Pick<RpcResponseHeader, 'callId' | 'status' | 'clientId'> &
  Partial<Pick<RpcResponseHeader, 'exceptionClassName' | 'errorMsg' | 'errorDetail'>>

/** Creates the exception for the header of an error response. */
export function remoteException(header: AnswerHeader): RemoteException {
  const className = header.exceptionClassName || 'ServerDidNotSetExceptionClassName'
  const message = header.errorMsg || 'ServerDidNotSetErrorMsg'
  const errorDetail = header.errorDetail === 0 ? undefined : header.errorDetail
  return new RemoteException(className, message, {
    errorDetail,
    fatal: header.status === STATUS_FATAL,
  })
}

/**
 * An RPC handler throws this error to choose the Java exception class and the message that the
 * server sends to the caller.
 */
export class ServiceException extends Error {
  override readonly name = 'ServiceException'
  readonly className: string
  constructor(className: string, message: string) {
    super(message)
    this.className = className
  }
}

/** Creates an `IpcError` whose message ends with the server's address in parentheses. */
export function ipcError(
  code: IpcErrorCode,
  address: Address,
  what: string,
  options?: IpcErrorOptions,
): IpcError {
  return new IpcError(code, address, `${what} (${formatAddress(address)})`, options)
}
