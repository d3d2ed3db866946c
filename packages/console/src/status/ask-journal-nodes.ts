/**
 * Queries the JournalNodes through QJournalProtocol. `/jmx` is not used, because Hadoop's values
 * there are up to ten seconds old, and a JournalNode would seem to lack edits that it has.
 */
import { QJournalProtocol, RemoteException, type IpcClient } from '@baton/hadoop'
import { wholeManifest, type JournalPeers } from '@baton/journal'
import { formatAddress, sleep, type Address, type Clock } from '@baton/runtime'
import { toAnswer, CALL_LIMITS, NotWorking } from './answer-of.ts'
import type { JournalFacts, JournalNodeFacts } from '../core/status/facts.ts'
import { valueOf } from '../core/status/answers.ts'

export interface JournalTools {
  readonly client: IpcClient
  readonly clock: Clock
}

const NOT_FORMATTED = 'org.apache.hadoop.hdfs.qjournal.protocol.JournalNotFormattedException'
const FORBIDDEN = /AccessControl|Authorization/
/** An edit reaches all working JournalNodes within this time. */
const CATCH_UP_MS = 500

export async function askJournalNodes(
  tools: JournalTools,
  peers: JournalPeers,
): Promise<readonly JournalNodeFacts[]> {
  const first = await Promise.all(peers.all.map(address => askOne(tools, address, peers)))
  const newest = Math.max(...first.map(({ answer }) => valueOf(answer)?.lastTxid ?? 0))
  const isLess = ({ answer }: JournalNodeFacts): boolean =>
    (valueOf(answer)?.lastTxid ?? newest) < newest
  if (!first.some(isLess)) return first
  // A JournalNode may seem to lag only because it answered a moment before the others. So wait,
  // then query the lagging JournalNodes again.
  await sleep(tools.clock, CATCH_UP_MS)
  return Promise.all(
    first.map(async (one, at): Promise<JournalNodeFacts> => {
      const address = peers.all[at]
      if (!isLess(one) || address === undefined) return one
      const again = await askOne(tools, address, peers)
      const held = valueOf(again.answer) ?? null
      if (held === null) return again
      const value = { ...held, isBehind: isLess(again) }
      return { ...again, answer: { kind: 'told', value } }
    }),
  )
}

async function askOne(
  { client }: JournalTools,
  address: Address,
  peers: JournalPeers,
): Promise<JournalNodeFacts> {
  const answer = await toAnswer(askJournal(client, address, peers).catch(nullIfUnformatted))
  return { address: formatAddress(address), answer }
}

function nullIfUnformatted(error: unknown): null {
  const { className = '', shortMessage = '' } = error instanceof RemoteException ? error : {}
  if (className === NOT_FORMATTED) return null
  // The JournalNode answers but accepts no edits, for example because its disk has failed.
  if (className !== '' && !FORBIDDEN.test(className)) throw new NotWorking(shortMessage)
  throw error
}

async function askJournal(
  client: IpcClient,
  address: Address,
  { journalId, nameServiceId }: JournalPeers,
): Promise<JournalFacts> {
  const request = { jid: { identifier: journalId }, ...(nameServiceId && { nameServiceId }) }
  const { getJournalState, getEditLogManifest } = QJournalProtocol
  const [state, { logs }] = await Promise.all([
    client.call(address, getJournalState, request, CALL_LIMITS),
    wholeManifest((sinceTxId, inProgressOk) =>
      client.call(
        address,
        getEditLogManifest,
        { ...request, sinceTxId, inProgressOk },
        CALL_LIMITS,
      ),
    ),
  ])
  const lastTxid = Math.max(0, ...logs.map(({ endTxId }) => endTxId))
  const reportsLeaseProbes = state.leaseProbeAgeMs !== undefined
  return { lastTxid, epoch: state.lastPromisedEpoch, isBehind: false, reportsLeaseProbes }
}
