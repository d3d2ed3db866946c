import { INVALID_TXID } from '@baton/hadoop'
import { expect, test } from 'vitest'
import * as files from './jn-files.ts'
import { JAVA_NAMES, javaFile } from '../../../test/java-files.ts'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

test('a recovery decision (Paxos file) is written and read in the same format as in Hadoop', () => {
  const segmentState = { startTxId: 26, endTxId: 26, isInProgress: true }
  const data = { segmentState, acceptedInEpoch: 6 }
  expect(hex(files.encodePaxosFile(data))).toBe(hex(javaFile('paxos/26')))
  expect(files.decodePaxosFile(javaFile('paxos/26'))).toEqual(data)
})

test('the length of the largest recovery decision fits in one byte', () => {
  const { MAX_SAFE_INTEGER: max } = Number
  const segmentState = { startTxId: max, endTxId: max, isInProgress: false }
  const data = { segmentState, acceptedInEpoch: max }
  expect(files.decodePaxosFile(files.encodePaxosFile(data))).toEqual(data)
})

test('a truncated or damaged recovery decision (Paxos file) is rejected', () => {
  const whole = javaFile('paxos/26')
  for (const length of [0, 1, 5, 10]) {
    expect(files.decodePaxosFile(whole.subarray(0, length)), `${length} bytes`).toBeUndefined()
  }
  expect(files.decodePaxosFile(whole.with(0, 200))).toBeUndefined()
  expect(files.decodePaxosFile(whole.with(1, 0xff))).toBeUndefined()
})

test('the epoch files and committed-txid are written in the same format as in Hadoop', () => {
  expect(hex(files.encodeEpoch(5))).toBe(hex(javaFile('last-promised-epoch')))
  expect(files.decodeEpoch(javaFile('last-writer-epoch'))).toBe(5)
  expect(hex(files.encodeCommitted(25))).toBe(hex(javaFile('committed-txid')))
  expect(files.decodeCommitted(javaFile('committed-txid'))).toBe(25)
  const large = 2 ** 40 + 7
  expect(files.decodeCommitted(files.encodeCommitted(large))).toBe(large)
  expect(files.decodeCommitted(files.encodeCommitted(INVALID_TXID))).toBe(INVALID_TXID)
})

test('an invalid epoch file is rejected instead of being read as 0', () => {
  for (const text of ['', '\n', '-1\n', '5x', '99999999999999999', '1 2', '\0\0']) {
    expect(files.decodeEpoch(new TextEncoder().encode(text)), text).toBeUndefined()
  }
})

test('an invalid committed-txid file is read as an unknown txid', () => {
  for (const bytes of [undefined, new Uint8Array(0), new Uint8Array(7), new Uint8Array(9)]) {
    expect(files.decodeCommitted(bytes)).toBe(INVALID_TXID)
  }
  expect(files.decodeCommitted(new Uint8Array(8).fill(0x7f))).toBe(INVALID_TXID)
})

test('edit log files get the same names as in Hadoop, and those names can be parsed', () => {
  expect(JAVA_NAMES).toContain(files.finalizedName(6, 12))
  expect(JAVA_NAMES).toContain(files.inProgressName(26))
  const parsed = [
    [files.finalizedName(6, 12), { kind: 'finalized', firstTxid: 6, lastTxid: 12 }],
    [files.inProgressName(26), { kind: 'inProgress', firstTxid: 26 }],
    [files.fetchedName(26, 7), { kind: 'fetched', firstTxid: 26, name: files.fetchedName(26, 7) }],
    [files.partName(26, 7), { kind: 'part', firstTxid: 26, name: files.partName(26, 7) }],
    [
      `${files.inProgressName(26)}.empty`,
      { kind: 'aside', firstTxid: 26, lastTxid: undefined, suffix: '.empty' },
    ],
    [
      `${files.finalizedName(1, 2)}.trash`,
      { kind: 'aside', firstTxid: 1, lastTxid: 2, suffix: '.trash' },
    ],
    ['edits_1-99999999999999999999', undefined],
    ['VERSION', undefined],
    ['edits_inprogress_', undefined],
    ['fsimage_0000000000000000026', undefined],
  ] as const
  for (const [name, wanted] of parsed) expect(files.parseEditsName(name), name).toEqual(wanted)
})
