import { ZooKeeperError } from '@baton/client'
import { RemoteException } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { NotWorking, toAnswer } from './answer-of.ts'

const refusal = (message: string) =>
  new RemoteException('org.apache.hadoop.security.AccessControlException', message, {
    errorDetail: undefined,
    fatal: false,
  })

test.each([
  ['needsKerberos', refusal('SIMPLE authentication is not enabled.  Available:[TOKEN, KERBEROS]')],
  ['denied', refusal('Access denied for user alice. Superuser privilege is required')],
  ['rejectsTicket', new NotWorking('GSS initiate failed: jn1:8485 rejected the ticket')],
  ['diskFull', new NotWorking('java.io.IOException: No space left on device')],
  ['outOfService', new NotWorking('java.io.IOException: Input/output error')],
])("a server's own message becomes the cause %s", async (cause, error) => {
  expect(await toAnswer(Promise.reject(error))).toMatchObject({ cause })
})

test('a coordination server that requires a login withholds its answer, and is not silent', async () => {
  const requiresLogin = new ZooKeeperError(-124)
  expect(await toAnswer(Promise.reject(requiresLogin))).toMatchObject({ kind: 'withheld' })
})
