import { askWord, readSrvr } from '@baton/client'
import { formatAddress, unreachable, type Address, type Runtime } from '@baton/runtime'
import {
  CLOSED,
  REFUSED,
  type CoordinationServerFacts,
  type Silent,
} from '../../core/facts/facts.ts'
import { SIDS_IN_SESSIONS } from '../../core/status/evidence/server-lists.ts'
import { silent } from '../answer-of.ts'

type ServerAnswer = CoordinationServerFacts['answer']
type Srvr = ReturnType<typeof readSrvr>
type WordAnswer = Awaited<ReturnType<typeof askWord>>

export const SRVR_FORBIDDEN: ServerAnswer = {
  kind: 'withheld',
  why: 'srvr is not in its 4lw.commands.whitelist',
}
const NO_SRVR: ServerAnswer = { kind: 'withheld', why: 'it does not answer srvr' }

const NO_ROUTE = /^E(?:HOST|NET|AI_)/
const UNREACHED: Readonly<Record<string, Silent>> = {
  ECONNREFUSED: REFUSED,
  ECONNRESET: CLOSED,
  EPIPE: CLOSED,
  ETIMEDOUT: silent('no answer', 'late'),
  ENOTFOUND: { ...silent('its host name does not resolve', 'unreachable'), isUnknownHost: true },
}

/** Queries a server with the four-letter word `srvr`, which all releases allow by default. */
export async function askCoordinationServer(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
): Promise<CoordinationServerFacts> {
  const word = await askWord(runtime, address, 'srvr')
  const text = word.kind === 'text' ? word.text : ''
  const facts = { address: formatAddress(address), ...factsIn(readSrvr(text), text) }
  return word.kind === 'text' ? facts : { ...facts, answer: toSilence(word) }
}

/** Returns the list with which a server runs, if it answers the four-letter word `conf`. */
export async function askRunningList(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
): Promise<string | undefined> {
  const word = await askWord(runtime, address, 'conf')
  return word.kind === 'text' ? listIn(word.text) : undefined
}

/** The version is the last line, so an answer that has it is complete. */
function listIn(text: string): string | undefined {
  return /^membership: *\n(.*^version=\w+)/ms.exec(text)?.[1]
}

function toSilence(answer: Exclude<WordAnswer, { kind: 'text' }>): Silent {
  switch (answer.kind) {
    case 'unreached':
      if (answer.fault !== undefined) return silent(`the TLS connection failed: ${answer.fault}`)
      return (
        UNREACHED[answer.code] ??
        silent(
          `it cannot be reached (${answer.code})`,
          NO_ROUTE.test(answer.code) ? 'unreachable' : 'other',
        )
      )
    case 'silent':
      return silent('no answer', 'late')
    case 'closed':
      return CLOSED
    default:
      return unreachable(answer)
  }
}

function factsIn(
  { mode, zxid, nodeCount: _, isNotServing, isForbidden, hostTimeoutMs, ...state }: Srvr,
  text: string,
): Omit<CoordinationServerFacts, 'address'> {
  if (mode !== undefined && zxid !== undefined) {
    const isBaton = state.software.implementation === 'baton'
    return { ...state, answer: { kind: 'answered', value: { mode, zxid, isBaton, hostTimeoutMs } } }
  }
  if (!isNotServing) return { ...state, answer: isForbidden ? SRVR_FORBIDDEN : NO_SRVR }
  // Baton's leader without clients tells its list here, because it accepts no session.
  const sid = Number(/^serverId=(\d+)$/m.exec(text)?.[1]) % SIDS_IN_SESSIONS
  const config = listIn(text)
  const own = config && ({ kind: 'answered', value: { sid, config } } as const)
  return { ...state, answer: { kind: 'answered', value: null }, ...(own && { own }) }
}
