import { ZooKeeperError } from '@baton/client'
import {
  IpcError,
  isDenial,
  isTooBusy,
  ProtocolError,
  RemoteException,
  type IpcErrorCode,
} from '@baton/hadoop'
import type { WebRefusal } from '@baton/hadoop'
import type { ControllerAnswer } from '@baton/zkfc'
import {
  ANSWER_WITHIN_MS,
  CLOSED,
  NO_ANSWER,
  REFUSED,
  TOO_BUSY,
  type Answer,
  type Silent,
} from '../core/facts/facts.ts'

/** The timeouts of each RPC. */
export const CALL_LIMITS = { rpcTimeoutMs: ANSWER_WITHIN_MS, connectTimeoutMs: ANSWER_WITHIN_MS }

export function silent(why: string, cause: Silent['cause'] = 'other'): Silent {
  return { kind: 'silent', cause, why }
}

const SILENCES: Readonly<Record<Exclude<IpcErrorCode, 'login'>, Silent>> = {
  refused: REFUSED,
  connectTimeout: NO_ANSWER,
  timeout: NO_ANSWER,
  aborted: NO_ANSWER,
  unreachable: silent('there is no route to it', 'unreachable'),
  unknownHost: { ...silent('its host name does not resolve', 'unreachable'), isUnknownHost: true },
  closed: CLOSED,
  reset: CLOSED,
  protocol: silent('another program answers there'),
  tooLarge: silent('another program answers there'),
}

/** Classifies a server's refusal. Hadoop's exceptions have several causes, so the message decides. */
function withheld(why: string, error: Error): Answer<never> {
  if (why.startsWith('HA for namenode is not enabled'))
    return { kind: 'withheld', cause: 'withoutHa', why }
  if (why.startsWith('SIMPLE authentication is not enabled'))
    return { kind: 'withheld', cause: 'needsKerberos', why }
  return { kind: 'withheld', ...(isDenial(error) && { cause: 'denied' }), why }
}

/** Turns the result or error of a query into an `Answer`. Unexpected errors are rethrown. */
export async function toAnswer<T>(asked: Promise<T>): Promise<Answer<T>> {
  try {
    return { kind: 'answered', value: await asked }
  } catch (error) {
    if (error instanceof IpcError) return ipcErrorToAnswer(error)
    if (error instanceof NotWorking) {
      if (error.message.startsWith('GSS initiate failed'))
        return silent(error.message, 'rejectsTicket')
      return silent(
        error.message,
        /ENOSPC|EDQUOT|No space left/.test(error.message) ? 'diskFull' : 'outOfService',
      )
    }
    if (error instanceof RemoteException) return withheld(error.shortMessage, error)
    if (error instanceof NotInAnswer) {
      return { kind: 'withheld', ...(error.kind && { cause: error.kind }), why: error.message }
    }
    if (error instanceof ProtocolError) return { kind: 'withheld', why: error.message }
    if (error instanceof ZooKeeperError) return zooKeeperErrorToAnswer(error)
    throw error
  }
}

/**
 * Turns a controller's reply into an `Answer`. The value is null if the controller is running but
 * gives no report: Hadoop's controller has no such call, and Kerberos may have refused the login.
 */
export function toControllerAnswer<T>(answer: ControllerAnswer<T>): Answer<T | null> {
  if (answer.kind === 'answered') return answer
  const silence = answer.kind === 'silent' ? ipcErrorToAnswer(answer.error) : undefined
  return silence?.kind === 'silent' ? silence : { kind: 'answered', value: null }
}

function ipcErrorToAnswer(error: IpcError): Answer<never> {
  const { code, message } = error
  if (isTooBusy(error)) return TOO_BUSY
  return code === 'login' ? withheld(message, error) : SILENCES[code]
}

/** The error for a server that answers a status query, but says that it is out of service. */
export class NotWorking extends Error {
  override readonly name = 'NotWorking'
}

/** The error for a server that answers a status query without the requested information. */
export class NotInAnswer extends Error {
  override readonly name = 'NotInAnswer'
  readonly kind: 'starting' | 'noWeb' | WebRefusal | undefined
  constructor(message: string, kind?: NotInAnswer['kind']) {
    super(message)
    this.kind = kind
  }
}

function zooKeeperErrorToAnswer({ codeName, message }: ZooKeeperError): Answer<never> {
  if (codeName === 'noAuth') return { kind: 'withheld', cause: 'denied', why: message }
  // A login also fails while no KDC answers.
  if (codeName === 'authFailed') return { kind: 'withheld', why: message }
  if (codeName === 'sessionClosedRequireSaslAuth')
    return { kind: 'withheld', why: 'the coordination service requires a login' }
  return silent('no server accepts a session')
}
