import { askWord, readSrvr } from '@baton/client'
import { formatAddress, unreachable, type Address, type Runtime } from '@baton/runtime'
import {
  CLOSED,
  REFUSED,
  type CoordinationServerFacts,
  type Silent,
} from '../core/status/facts/facts.ts'
import { silent } from './answer-of.ts'

type ServerAnswer = CoordinationServerFacts['answer']

export const SRVR_FORBIDDEN: ServerAnswer = {
  kind: 'withheld',
  why: 'srvr is not in its 4lw.commands.whitelist',
}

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
  const { isDiskFull, isDiskHung, isBlank, isReceivingSnapshot, hasOtherTree, software } = readSrvr(
    word.kind === 'text' ? word.text : '',
  )
  const diskWait = word.kind === 'text' ? /^Disk wait: (\d+) ms$/m.exec(word.text)?.[1] : undefined
  return {
    address: formatAddress(address),
    answer: toServerAnswer(word),
    isDiskFull,
    isDiskHung,
    diskWaitMs: diskWait === undefined ? undefined : Number(diskWait),
    isBlank,
    isReceivingSnapshot,
    hasOtherTree,
    areTicketsOverdue: word.kind === 'text' && /^Tickets: overdue$/m.test(word.text),
    software,
  }
}

/** Returns the list with which a server runs, if it answers the four-letter word `conf`. */
export async function askRunningList(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
): Promise<string | undefined> {
  const word = await askWord(runtime, address, 'conf')
  // The version is the last line, so an answer that has it is complete.
  return word.kind === 'text'
    ? /^membership: *\n(.*^version=\w+)/ms.exec(word.text)?.[1]
    : undefined
}

function toServerAnswer(answer: Awaited<ReturnType<typeof askWord>>): ServerAnswer {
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
    case 'text':
      return answerIn(answer.text)
    default:
      return unreachable(answer)
  }
}

function answerIn(text: string): ServerAnswer {
  const { mode, zxid, isNotServing, isForbidden, software } = readSrvr(text)
  if (mode !== undefined && zxid !== undefined) {
    const isBaton = software.implementation === 'baton'
    const hostTimeoutMs = Number(/^Host timeout: (\d+) ms/m.exec(text)?.[1] ?? 0)
    return { kind: 'answered', value: { mode, zxid, isBaton, hostTimeoutMs } }
  }
  if (isNotServing) return { kind: 'answered', value: null }
  return isForbidden ? SRVR_FORBIDDEN : { kind: 'withheld', why: 'it does not answer srvr' }
}
