import { expect, test } from 'vitest'
import { renderServices } from './render.ts'

test('a JournalNode without data counts as answering, and a silent one does not', () => {
  const blank = { lastTxid: null, epoch: null, faults: [] }
  const journalNodes = [
    { lastTxid: 9, epoch: 2, faults: [] },
    blank,
    { ...blank, silence: 'no answer' },
  ]
  expect(renderServices({ coordinationServers: [], journalNodes, hostLoss: null })).toEqual([
    'JournalNodes: 2 of 3 answer, 1 without data, up to txid 9, epoch 2',
  ])
})
