import { expect, test } from 'vitest'
import { pairChannels } from './journal-channels.ts'

test("every form of a JournalNode in Hadoop's NameJournalStatus is understood", () => {
  const stream = [
    'Writing segment beginning at txid 5. \n10.0.0.1:8485 (Written txid 9)',
    '10.0.0.2:8485 (Written txid 8 (1 txns/3ms behind))',
    '10.0.0.3:8485 (Written txid 6 (3 txns/4000ms behind))',
    '10.0.0.4:8485 (Written txid 0 (never written)',
    '10.0.0.5:8485 (Written txid 6 (3 txns/9ms behind) (will try to re-sync on next segment))',
    '10.0.0.6:8485 (Written txid 0 (never written (will try to re-sync on next segment))',
    '10.0.0.7:8485 (Written txid 9 (will try to re-sync on next segment))',
  ].join(', ')
  const status = JSON.stringify([{ stream }, { stream: 'EditLogFileOutputStream(/name)' }])
  expect(pairChannels(status, Array(7).fill({ port: 8485 })).join(' ')).toBe(
    'inSync inSync slow slow skipped skipped skipped',
  )
})

test('JournalNodes behind one name are paired with their channels by address, not by order', () => {
  const stream =
    'Writing segment beginning at txid 5. \n10.0.0.3:8485 (Written txid 9), 10.0.0.9:8485 (Written txid 9), ' +
    '10.0.0.1:8485 (Written txid 9 (will try to re-sync on next segment))'
  const journalNodes = [1, 2, 3].map(last => ({ ips: [`10.0.0.${last}`], port: 8485 }))
  const status = JSON.stringify([{ stream }])
  expect(pairChannels(status, journalNodes)).toEqual(['skipped', undefined, 'inSync'])
})
