import { Configuration, ConfigurationError } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { qjournalOptions, QUORUM_TIMEOUTS, readJournalNodeConfig } from './index.ts'

test('the writer uses the defaults of Hadoop for an empty configuration', () => {
  expect(qjournalOptions(Configuration.fromEntries([]))).toEqual({
    timeouts: QUORUM_TIMEOUTS,
    queuedEditsBytesMax: 10 * 1024 * 1024,
    updateCommittedTxid: false,
    opBytesMax: 50 * 1024 * 1024,
  })
})

test('the writer reads each of its configuration keys as Hadoop does, with or without a unit', () => {
  const conf = Configuration.fromEntries([
    ['dfs.qjournal.start-segment.timeout.ms', '1'],
    ['dfs.qjournal.prepare-recovery.timeout.ms', '2'],
    ['dfs.qjournal.accept-recovery.timeout.ms', '3'],
    ['dfs.qjournal.finalize-segment.timeout.ms', '4'],
    ['dfs.qjournal.select-input-streams.timeout.ms', '5'],
    ['dfs.qjournal.get-journal-state.timeout.ms', '6'],
    ['dfs.qjournal.new-epoch.timeout.ms', '7'],
    ['dfs.qjournal.write-txns.timeout.ms', '8'],
    ['dfs.qjournal.http.read.timeout.ms', '9'],
    ['dfs.qjm.operations.timeout', '10s'],
    ['dfs.qjournal.queued-edits.limit.mb', '2'],
    ['dfs.ha.tail-edits.in-progress', 'true'],
    ['dfs.namenode.max.op.size', '99000000'],
  ])
  const { timeouts, queuedEditsBytesMax, updateCommittedTxid, opBytesMax } = qjournalOptions(conf)
  expect(opBytesMax).toBe(99_000_000)
  expect(timeouts).toEqual({
    startSegmentMs: 1,
    prepareRecoveryMs: 2,
    acceptRecoveryMs: 3,
    finalizeSegmentMs: 4,
    selectInputStreamsMs: 5,
    getJournalStateMs: 6,
    newEpochMs: 7,
    writeTxnsMs: 8,
    httpReadMs: 9,
    operationsMs: 10_000,
  })
  expect(queuedEditsBytesMax).toBe(2 * 1024 * 1024)
  expect(updateCommittedTxid).toBe(true)
})

test('the longest time that a writer waits for a majority is derived from the timeout keys', () => {
  const conf = (...entries: readonly (readonly [string, string])[]): Configuration =>
    Configuration.fromEntries([['dfs.journalnode.edits.dir', '/data'], ...entries])
  expect(readJournalNodeConfig(conf()).majorityWaitMsMax).toBe(120_000)
  const longer = conf(['dfs.qjournal.write-txns.timeout.ms', '3m'])
  expect(readJournalNodeConfig(longer).majorityWaitMsMax).toBe(180_000)
  const noMajority = conf(['dfs.qjm.operations.timeout', '1h'])
  expect(readJournalNodeConfig(noMajority).majorityWaitMsMax).toBe(120_000)
})

test('all invalid values in the configuration of the writer are reported in one error', () => {
  const conf = Configuration.fromEntries([
    ['dfs.qjournal.write-txns.timeout.ms', '0'],
    ['dfs.qjm.operations.timeout', 'soon'],
    ['dfs.qjournal.queued-edits.limit.mb', '-1'],
  ])
  const read = (): unknown => qjournalOptions(conf)
  expect(read).toThrow(ConfigurationError)
  expect(read).toThrow(/write-txns[^]*operations.timeout[^]*limit.mb = "-1"[^]*from 1/)
})
