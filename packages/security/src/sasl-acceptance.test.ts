import { expect, test } from 'vitest'
import { PlayedGssapi, TOKENS } from '../test/played-gssapi.ts'
import { KerberosAcceptance } from './sasl-acceptance.ts'

test('a Kerberos client whose SASL authorization ID names another user is logged in as its own principal', async () => {
  const gssapi = new PlayedGssapi()
  const acceptance = new KerberosAcceptance(gssapi.accept())
  await acceptance.evaluate(TOKENS.first)
  await acceptance.evaluate(new Uint8Array(0))
  const choice = gssapi
    .initiate('zookeeper/h')
    .wrap(Buffer.from('\x01\0\0\0super'), { encrypted: false })
  expect(await acceptance.evaluate(choice)).toBeUndefined()
  expect(acceptance.user).toBe('nn/localhost@EXAMPLE.TEST')
})
