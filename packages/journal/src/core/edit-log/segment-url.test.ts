import { expect, test } from 'vitest'
import { segmentUrl } from './segment-url.ts'
import { NAMESPACE } from '../../../test/journal-world.ts'

const storageInfo = { layoutVersion: -67, namespceID: 819564946, cTime: 1795362661197 }
const owner = {
  journalId: 'mycluster',
  namespace: { ...NAMESPACE, storageInfo: { ...storageInfo, clusterID: 'c1' } },
}

test('segmentUrl builds the same URL as a Hadoop 3.4.3 NameNode', () => {
  const state = { httpPort: 18022, fromURL: 'http://localhost:18022' }
  expect(segmentUrl('localhost', state, owner, 6)).toBe(
    'http://localhost:18022/getJournal?jid=mycluster&segmentTxId=6' +
      '&storageInfo=-67%3A819564946%3A1795362661197%3Ac1&inProgressOk=true',
  )
})

test('segmentUrl uses the configured host rather than the one that the JournalNode reports', () => {
  const state = { httpPort: 1, fromURL: 'https://other:18022' }
  expect(segmentUrl('jn1', state, owner, 6)).toMatch(/^https:\/\/jn1:18022\//)
  expect(segmentUrl('::1', { httpPort: 8480 }, owner, 6)).toMatch(/^http:\/\/\[::1\]:8480\//)
})

test('segmentUrl returns no URL for a JournalNode without an HTTP port', () => {
  expect(segmentUrl('jn1', { httpPort: 0 }, owner, 6)).toBeUndefined()
})
