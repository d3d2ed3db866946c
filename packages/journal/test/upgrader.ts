/*
 * Sends the upgrade and rollback calls that Hadoop's NameNode sends to JournalNodes. Tests need
 * this helper because Baton's own writer does not implement those calls.
 */
import { QJournalProtocol } from '@baton/hadoop'
import type { CanRollBackRequest, IpcClient, Method, StorageInfo } from '@baton/hadoop'
import type { Address } from '@baton/runtime'

export function upgraderOf(
  client: IpcClient,
  journalNodes: readonly Address[],
  journalId: string,
  nameServiceId?: string,
) {
  const jid = { identifier: journalId }
  const named = nameServiceId === undefined ? { jid } : { jid, nameServiceId }
  /** Calls every JournalNode and returns their common answer. */
  async function ask<Request, Response>(method: Method<Request, Response>, request: Request) {
    const options = { rpcTimeoutMs: 60_000 }
    const answers = await Promise.all(
      journalNodes.map(node => client.call(node, method, request, options)),
    )
    const different = new Set(answers.map(answer => JSON.stringify(answer)))
    if (different.size !== 1) throw new Error(`the answers to ${method.name} differ`)
    return answers[0] as Response
  }
  return {
    doPreUpgrade: () => ask(QJournalProtocol.doPreUpgrade, { jid }),
    doUpgrade: (sInfo: StorageInfo) => ask(QJournalProtocol.doUpgrade, { jid, sInfo }),
    doFinalize: () => ask(QJournalProtocol.doFinalize, named),
    doRollback: () =>
      ask(QJournalProtocol.doRollback, {
        jid,
        ...(nameServiceId && { nameserviceId: nameServiceId }),
      }),
    discardSegments: (startTxId: number) =>
      ask(QJournalProtocol.discardSegments, { ...named, startTxId }),
    getJournalCTime: async () => (await ask(QJournalProtocol.getJournalCTime, named)).resultCTime,
    canRollBack: async (request: Omit<CanRollBackRequest, 'jid'>) =>
      (await ask(QJournalProtocol.canRollBack, { ...named, ...request })).canRollBack,
  }
}

export type Upgrader = ReturnType<typeof upgraderOf>
