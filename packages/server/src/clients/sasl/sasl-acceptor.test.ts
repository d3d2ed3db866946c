import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { parseZooCfg } from '../../config/config.ts'
import { openSaslAcceptor } from './sasl-acceptor.ts'

test('the server warns if the SASL provider is enabled but no client can log in', async () => {
  const told: string[] = []
  const logger = { ...silentLogger, warn: (_: object, text: string) => void told.push(text) }
  const open = (more: string) => {
    const text = `dataDir=/d\nclientPort=2181\nauthProvider.1=${PROVIDER}\n${more}`
    const { auth } = parseZooCfg(text, 'zoo.cfg')
    return openSaslAcceptor({ auth, logger, random: { bytes: () => new Uint8Array(0) } })
  }
  expect(await open('')).toBeUndefined()
  expect(await open('java.security.auth.login.config=/jaas.conf')).toBeUndefined()
  expect(told).toEqual([
    expect.stringMatching(
      /^no client can log in by SASL: no JAAS file is configured.*SERVER_JVMFLAGS/,
    ),
    'no client can log in by SASL: /jaas.conf has no section "Server"',
  ])
})

test('if SASL logins cannot match any ACL because zoo.cfg lacks an authProvider line, the server logs which line to add', async () => {
  const told: string[] = []
  const logger = { ...silentLogger, warn: (_: object, text: string) => void told.push(text) }
  const open = async (more: string) => {
    const { auth } = parseZooCfg(`dataDir=/d\nclientPort=2181\n${more}`, 'zoo.cfg')
    const sasl = { kind: 'digest', passwords: new Map([['bob', 'x']]) } as const
    const random = { bytes: () => new Uint8Array(0) }
    await openSaslAcceptor({ auth: { ...auth, sasl }, logger, random })
  }
  await open(`authProvider.1=${PROVIDER}`)
  expect(told).toEqual([])
  await open('')
  expect(told).toEqual([expect.stringContaining(`authProvider.1=${PROVIDER}`)])
})

const PROVIDER = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
