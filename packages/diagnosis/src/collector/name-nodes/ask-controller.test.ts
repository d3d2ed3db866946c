import { RemoteException } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { askController } from './ask-controller.ts'

const UNKNOWN = 'Unknown protocol: org.baton.zkfc.ControlProtocol'
const foreign = message => ({
  kind: 'foreign',
  error: new RemoteException('org.apache.hadoop.ipc.RpcNoSuchProtocolException', message, {}),
})
const refused = message => ({
  kind: 'refused',
  error: new RemoteException(
    'org.apache.hadoop.security.authorize.AuthorizationException',
    message,
    {},
  ),
})

test.each([
  ['Baton', { kind: 'answered', value: { version: '1.2.3' } }, 'baton', '1.2.3'],
  ['Hadoop', foreign(`${UNKNOWN}\n\tat org.apache.hadoop.ipc.Server.run`), 'java', null],
  ['Hadoop with service authorization', refused(UNKNOWN), 'java', null],
  ['an unknown program', foreign(UNKNOWN), null, null],
  ['a controller that refuses the user', refused('User bob is not authorized'), null, null],
  [
    'a controller that refuses the login',
    { kind: 'silent', error: { code: 'login', message: '' } },
    null,
    null,
  ],
])('the reply of %s shows only what it proves', async (_, reply, implementation, version) => {
  const { software } = await askController({ getControllerStatus: async () => reply }, {})
  expect(software).toEqual({ implementation, version })
})

test("the report of another nameservice's controller does not count", async () => {
  const reply = { kind: 'answered', value: { nameserviceId: 'b' } }
  const control = { getControllerStatus: async () => reply }
  const { answer } = await askController(control, {}, { otherNameservices: ['b'] })
  expect(answer).toMatchObject({ kind: 'silent', why: expect.stringContaining('nameservice b') })
})
