import { Configuration, RemoteException } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { askJournalNodes } from './ask-journal-nodes.ts'

const BLANK = 'org.apache.hadoop.hdfs.qjournal.protocol.JournalNotFormattedException'
const STACK = '\n\tat org.apache.hadoop.hdfs.qjournal.server.Journal.checkFormatted(Journal.java)'

test.each([
  ['java', BLANK, STACK],
  ['baton', BLANK, ''],
  ['java', 'java.io.IOException', STACK],
  [undefined, 'org.apache.hadoop.security.authorize.AuthorizationException', ''],
])('the software of a JournalNode is %s after %s', async (expected, className, stack) => {
  const refuse = () =>
    Promise.reject(new RemoteException(className, `no${stack}`, { fatal: false }))
  const [node] = await askJournalNodes(
    { client: { call: refuse, poll: refuse }, conf: Configuration.fromEntries([]) },
    { journalId: 'a', nameServiceId: 'a', all: [{ host: 'host1', port: 8485 }] },
    { askNamespaces: async () => [], isActive: Promise.resolve(true) },
  )
  expect(node.software?.implementation).toBe(expected)
})
