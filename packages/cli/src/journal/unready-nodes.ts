import { named } from '@baton/diagnosis/findings'
import type { Finding } from '@baton/diagnosis/status'
import { webUrlOf } from '@baton/journal'
import type { PeerJournal } from '@baton/journal'
import { openWebAccess } from '@baton/hadoop'
import { formatAddress } from '@baton/runtime'
import { askHttp, HttpError } from '@baton/runtime/http-client'
import type { JournalRun } from './journal-run.ts'

const LIMITS = { withinMs: 10_000, bytesMax: 64 * 1024 }
const NOT_READY = 503

/** Asks each JournalNode's `/health/ready`. Hadoop's JournalNode does not have that path. */
export async function findUnready(
  { conf, runtime, login }: JournalRun,
  nameservice: string | null,
  nodes: readonly PeerJournal[],
): Promise<readonly Finding[]> {
  const access = await openWebAccess({ conf, runtime, credential: login.credential })
  const whyUnready = async ({ address, web }: PeerJournal): Promise<string | undefined> => {
    try {
      const { status, text } = await askHttp(
        access,
        `${webUrlOf(address, web)}/health/ready`,
        LIMITS,
      )
      return status === NOT_READY ? text.trim() : undefined
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return error.message
    }
  }
  const reasons = await Promise.all(nodes.map(whyUnready))
  return nodes.flatMap(({ address }, at) => {
    if (reasons[at] === undefined) return []
    return {
      rule: 'journalnode-not-ready',
      severity: 'warning',
      ...named([
        { nameservice, kind: 'journalnode', id: formatAddress(address), host: address.host },
      ]),
      why: `this JournalNode is not ready: ${reasons[at]}`,
      remedy: 'stop no other JournalNode until this one is ready',
    }
  })
}
