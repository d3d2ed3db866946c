import { expect, test } from 'vitest'
import { parseZooCfg } from './config.ts'
import { SERVER_SETTINGS } from './server-settings.ts'

const ENSEMBLE = `dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2
server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n`
const parse = (lines: string) => parseZooCfg(ENSEMBLE + lines, 'zoo.cfg')

/**
 * The keys for which an invalid value stops the server from starting. For these keys, ignoring the
 * value could turn off access control, or ZooKeeper refuses the value too.
 */
const STRICT = /^(baton\.|enforce\.auth\.en|sessionRequire|security\.auth_to_local|.*digestAlg$)/

test('an invalid value of a ZooKeeper system property does not keep the server from starting', () => {
  const properties = SERVER_SETTINGS.filter(({ key, fileOnly }) => !fileOnly && !STRICT.test(key))
  expect(properties.length).toBeGreaterThan(60)
  for (const value of ['', 'no', 'gzip', '0', '-7', '99999999999']) {
    const lines = properties.map(({ key }) => `${key}=${value}`).join('\n')
    expect(() => parse(lines), `value "${value}"`).not.toThrow()
  }
})

test.each([
  ['snapshot.compression.method=gzip', { snapshotCompression: 'none' }],
  ['audit.enable=no', { auditEnabled: false }],
  ['digest.enabled=yes', { treeDigestEnabled: false }],
  ['admin.enableServer=no', { adminEnabled: true }],
  ['admin.enableServer=FALSE', { adminEnabled: true }],
  ['largeRequestMaxBytes=0', { requestThrottle: { largeBytesMax: 100 * 1024 * 1024 } }],
  [
    'connection_throttle_global_session_weight=0',
    { connectionThrottle: { throttleGlobalWeight: 3 } },
  ],
  ['snapCount=1', { snapCount: 2 }],
  ['snapCount=10k', { snapCount: 100_000 }],
  ['maxClientCnxns=-1', { maxClientCnxns: 0 }],
  ['autopurge.purgeInterval=-1', { purgeIntervalMs: 0 }],
  ['snapshotSizeFactor=2', { quorum: { snapshotSizeFactor: 0.33 } }],
  ['leaderServes=false', { quorum: { leaderServes: true } }],
])('with the invalid setting %s, the server logs a warning and uses %j', (line, expected) => {
  expect(parse(line)).toMatchObject({
    ...expected,
    warnings: [expect.stringContaining(`${line}: `)],
  })
})

test('numeric settings may be written in every notation that Java accepts', () => {
  expect(parse('snapCount=010\nmaxCnxns=#10\nsnapshotSizeFactor=5e-1d')).toMatchObject({
    snapCount: 8,
    maxCnxns: 16,
    quorum: { snapshotSizeFactor: 0.5 },
    warnings: [],
  })
})

test.each(['admin.forceHttps', 'admin.needClientAuth'])(
  '%s=true turns the AdminServer off',
  key => {
    expect(parse(`${key}=true`)).toMatchObject({
      adminEnabled: false,
      warnings: [expect.stringContaining(`${key}: the AdminServer is turned off`)],
    })
    expect(parse(`${key}=false`)).toMatchObject({ adminEnabled: true, warnings: [] })
  },
)
