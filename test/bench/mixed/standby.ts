/** A standby that only counts the bytes of its answers, because collecting them costs more than sending them. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { QJournalProtocol, type GetJournaledEditsRequest } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import * as rpc from '../../../packages/hadoop/src/ipc/rpc-messages.ts'
import type { Teardown } from '../../support/child.ts'

const LENGTH_BYTES = 4

/** Returns a function that asks a JournalNode for edits, and returns the size of the answer. */
export function openStandby(journalNode: Address, teardown: Teardown) {
  const { protocol, name: methodName, encodeRequest } = QJournalProtocol.getJournaledEdits
  const caller = { clientId: randomBytes(16), protocol, callerContext: undefined }
  const buffer = Buffer.allocUnsafe(1024 * 1024)
  let callId = 0
  let answerBytes = 0
  let missingBytes = 0
  const callback = (count: number): boolean => {
    if (missingBytes === 0) missingBytes = answerBytes = LENGTH_BYTES + buffer.readInt32BE(0)
    missingBytes -= count
    if (missingBytes === 0) socket.emit('answer')
    return true
  }
  const socket = connect({ ...journalNode, noDelay: true, onread: { buffer, callback } })
  teardown.add(() => socket.destroy())
  socket.on('end', () => socket.destroy(new Error('the JournalNode has closed the connection')))
  socket.write(rpc.encodeConnectionHeader())
  socket.write(rpc.encodeConnectionContext({ ...caller, user: 'hdfs' }))
  return async (edits: GetJournaledEditsRequest): Promise<number> => {
    const request = encodeRequest(edits)
    socket.write(
      rpc.encodeCall({ ...caller, callId: callId++, retryCount: 0, methodName, request }),
    )
    await once(socket, 'answer')
    return answerBytes
  }
}
