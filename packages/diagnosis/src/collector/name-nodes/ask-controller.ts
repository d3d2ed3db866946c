import { isDenial, isUnknownProtocol, type RemoteException } from '@baton/hadoop'
import { UNKNOWN_SOFTWARE, type Address, type Software } from '@baton/runtime'
import type { ControlClient } from '@baton/zkfc'
import type { ControllerFacts } from '../../core/facts/facts.ts'
import { silent, toControllerAnswer } from '../answer-of.ts'

type Reply = Awaited<ReturnType<ControlClient['getControllerStatus']>>

interface ControllerQuery {
  readonly wantsOutput?: boolean | undefined
  /** The other nameservices of the site files, whose controllers may have the same port. */
  readonly otherNameservices?: readonly string[]
}

/** Queries a controller's report. The same reply shows which software the controller runs. */
export async function askController(
  control: Pick<ControlClient, 'getControllerStatus'>,
  address: Address,
  { wantsOutput = false, otherNameservices = [] }: ControllerQuery = {},
): Promise<Pick<ControllerFacts, 'answer' | 'software' | 'denial'>> {
  const reply = await control.getControllerStatus(address, { wantsOutput })
  if (reply.kind !== 'answered' && isDenial(reply.error)) {
    const denial = { kind: 'withheld', cause: 'denied', why: reply.why } as const
    return { answer: toControllerAnswer(reply), software: UNKNOWN_SOFTWARE, denial }
  }
  if (reply.kind === 'answered' && otherNameservices.includes(reply.value.nameserviceId)) {
    const why = `a controller of the nameservice ${reply.value.nameserviceId} answers at its address`
    return { answer: silent(why), software: UNKNOWN_SOFTWARE }
  }
  return { answer: toControllerAnswer(reply), software: softwareIn(reply) }
}

/** Hadoop's controller has no call and no web port that would report its version. */
function softwareIn(reply: Reply): Software {
  if (reply.kind === 'answered') return { implementation: 'baton', version: reply.value.version }
  const isJava = reply.kind !== 'silent' && isFromJava(reply.error)
  return isJava ? { implementation: 'java', version: null } : UNKNOWN_SOFTWARE
}

/** Other programs may not know the control protocol either, but only Java adds a stack trace. */
function isFromJava(error: RemoteException): boolean {
  return isUnknownProtocol(error) || error.hasHadoopStack
}
