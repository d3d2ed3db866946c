import { expect, test } from 'vitest'
import { hasWriter } from './awaited-writer.ts'

const NOBODY_SAYS = {
  activeNameNodes: ['no', 'unknown'],
  writtenPeers: ['yes', 'unknown'],
  hasOpenSegment: true,
  calledAgoMs: Infinity,
  openedAgoMs: 1_000,
}
const SILENT_PEERS = { writtenPeers: ['unknown', 'unknown'] }

test.each([
  [
    'a NameNode has been active and idle for an hour',
    { activeNameNodes: ['yes'], openedAgoMs: 3_600_000 },
    'yes',
  ],
  ['the writer has died with an open segment', { activeNameNodes: ['no', 'no'] }, 'no'],
  ['a NameNode calls that is not configured', { activeNameNodes: ['no'], calledAgoMs: 900 }, 'yes'],
  ['a firewall may refuse', { activeNameNodes: ['no'], writtenPeers: ['yes', 'yes'] }, 'unknown'],
  ['it is blank during a failover', { activeNameNodes: ['no'], isBlank: true }, 'unknown'],
  ['a NameNode cannot be asked', {}, 'unknown'],
  ['no NameNode is configured', { activeNameNodes: [] }, 'unknown'],
  ['nobody can be asked', SILENT_PEERS, 'unknown'],
  ['nobody can be asked at the first start', { ...SILENT_PEERS, hasOpenSegment: false }, 'no'],
  ['the disk is new, and another JournalNode has a writer', { hasOpenSegment: false }, 'unknown'],
  ['most JournalNodes have just started', { writtenPeers: ['no', 'unknown'] }, 'no'],
  ['no writer has called for four minutes', { openedAgoMs: 240_000 }, 'no'],
  ['a writer calls now and then', { openedAgoMs: 900_000, calledAgoMs: 120_000 }, 'unknown'],
])('whether a journal has a writer, if %s', (_, differs, expected) => {
  expect(hasWriter({ ...NOBODY_SAYS, ...differs })).toBe(expected)
})
