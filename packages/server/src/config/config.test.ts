import { describe, expect, test } from 'vitest'
import { secureClientAddress } from './tls-config.ts'
import { ConfigError, parseZooCfg, type OtherSettings, type ServerConfig } from './config.ts'

const MINIMAL = 'dataDir=/data\nclientPort=2181\nclientPortAddress=127.0.0.1\n'

function parse(lines: string, others?: OtherSettings): ServerConfig {
  return parseZooCfg(MINIMAL + lines, 'zoo.cfg', others)
}

function problems(text: string, others?: OtherSettings): readonly string[] {
  try {
    parseZooCfg(text, 'zoo.cfg', others)
  } catch (error) {
    if (error instanceof ConfigError) return error.problems
    throw error
  }
  throw new Error('no problem was found')
}

test('a minimal zoo.cfg gets the defaults of ZooKeeper', () => {
  expect(parse('')).toMatchObject({
    dataDir: '/data',
    dataLogDir: '/data',
    clientAddress: { host: '127.0.0.1', port: 2181 },
    tickTimeMs: 3000,
    minSessionTimeoutMs: 6000,
    maxSessionTimeoutMs: 60_000,
    maxClientCnxns: 60,
    frameBytesMax: 0xfffff,
    globalOutstandingMax: 1000,
    fourLetterWords: new Set(['srvr']),
    superDigest: undefined,
    warnings: [],
  })
})

test('keys in zoo.cfg are read with and without the prefix "zookeeper."', () => {
  const text = `zookeeper.extendedTypesEnabled=true
skipACL = yes
snapCount: 0x100
4lw.commands.whitelist=stat, ruok,\\
    isro`
  expect(parse(text)).toMatchObject({
    extendedTypesEnabled: true,
    skipAcl: true,
    snapCount: 256,
    fourLetterWords: new Set(['stat', 'ruok', 'isro', 'srvr']),
  })
})

describe('a standalone server', () => {
  test('without clientPortAddress, a standalone server binds only loopback, and a warning says how to change that', () => {
    const config = parseZooCfg('dataDir=/data\nclientPort=2181\n', 'zoo.cfg')
    expect(config.clientAddress).toEqual({ host: 'localhost', port: 2181 })
    expect(config.warnings).toEqual([
      'clients are served on localhost only; set clientPortAddress=0.0.0.0 to serve every interface,' +
        ' as ZooKeeper does by default',
    ])
  })

  test('a standalone server binds the configured client address', () => {
    const { clientAddress, warnings } = parse('clientPortAddress=0.0.0.0')
    expect([clientAddress, warnings]).toEqual([{ host: '0.0.0.0', port: 2181 }, []])
  })

  test('a standalone server with a single server.N line uses the client address in that line', () => {
    const one = parseZooCfg('dataDir=/data\nserver.1=a:2888:3888;127.0.0.5:2182', 'zoo.cfg')
    expect(one.clientAddress).toEqual({ host: '127.0.0.5', port: 2182 })
    expect(one.quorum).toBeUndefined()
  })
})

test('all problems in zoo.cfg are reported at once, each with its line number', () => {
  const text = `# a comment
tickTime=fast
clientPort=70000
minSessionTimeout=50000
maxSessionTimeout=100
secureClientPort=2281
enforce.auth.enabled=perhaps
DigestAuthenticationProvider.digestAlg=CRC32
datDir=/data
ssl.clientAuth=none`
  expect(problems(text)).toEqual([
    'dataDir is missing: set it to the directory for the data',
    'ssl.keyStore.location is missing: secureClientPort needs it',
    'line 2: tickTime=fast: expected a whole number from 1 to 2147483647',
    'line 3: clientPort=70000: expected a whole number from 0 to 65535',
    'line 4: minSessionTimeout 50000 is above maxSessionTimeout 100',
    'line 7: enforce.auth.enabled=perhaps: expected true or false',
    'line 8: DigestAuthenticationProvider.digestAlg=CRC32: expected SHA1, SHA-256, SHA-512 or another SHA variant',
    'line 9: datDir: unknown key, which is ignored; did you mean dataDir?',
  ])
})

test('quotes around a value or a trailing comment in zoo.cfg are reported, because they become part of the value', () => {
  expect(parse('dataLogDir="/logs"\nServer.3=c:1:2').warnings).toEqual([
    'dataLogDir: the quotes are part of the value, so remove them. If that directory has data, stop the server and rename it too',
    'Server.3: unknown key, which is ignored; did you mean server.N?',
  ])
  expect(problems(`${MINIMAL}tickTime=2000 # ms`)).toEqual([
    'line 4: tickTime=2000 # ms: expected a whole number from 1 to 2147483647;' +
      ' the text after # is part of the value, so put the comment on its own line',
  ])
})

test('only the exact value yes turns skipACL on, as in ZooKeeper', () => {
  expect([parse('skipACL=yes').skipAcl, parse('skipACL=false').skipAcl]).toEqual([true, false])
  for (const word of ['true', 'YES']) {
    expect(parse(`skipACL=${word}`)).toMatchObject({
      skipAcl: false,
      warnings: [`skipACL=${word}: expected yes or no, so the server uses no`],
    })
  }
})

test('a yes/no setting also accepts true or false, provided that the value equals the default of the setting', () => {
  const ensemble = 'initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2'
  const { skipAcl, quorum } = parse(`skipACL=No\nleaderServes=TRUE\n${ensemble}`)
  expect([skipAcl, quorum?.leaderServes]).toEqual([false, true])
})

test('forceSync accepts any value, and only no and false count as off', () => {
  const words = ['no', 'NO', 'false', 'yes', 'Yes', 'perhaps']
  expect(words.map(word => parse(`forceSync=${word}`).fsync)).toEqual([
    false,
    false,
    false,
    true,
    true,
    true,
  ])
})

describe('an unsupported setting', () => {
  const PREFIX = 'org.apache.zookeeper'

  test('unsupported settings cause one warning per topic, which lists all their keys', () => {
    const lines = [
      'admin.portUnification=true',
      `metricsProvider.className=${PREFIX}.metrics.prometheus.PrometheusMetricsProvider`,
      'metricsProvider.httpHost=localhost',
      'metricsProvider.maxQueueSize=1000',
      'metricsProvider.numWorkerThreads=1',
      'audit.enable=true',
      'flushDelay=1',
      'baton.server.holdM=5',
    ]
    expect(parse(lines.join('\n')).warnings).toEqual([
      'baton.server.holdM: unknown key, which is ignored;' + ' did you mean baton.server.holdMs?',
      expect.stringMatching(/^admin\.portUnification: ignored; the AdminServer/),
      expect.stringMatching(
        /^metricsProvider\.maxQueueSize, metricsProvider\.num\w+: ignored; Baton collects metrics/,
      ),
      expect.stringMatching(/^flushDelay: ignored; these settings tune/),
    ])
  })

  test('an unsupported setting is refused if ignoring it would weaken security', () => {
    const text = `${MINIMAL}authProvider.1=org.example.OwnProvider`
    expect(problems(text)).toEqual([expect.stringContaining('plug-ins are not supported; remove')])
    const door = problems(`${MINIMAL}letAnySaslUserDoX=anyone`)
    expect(door).toEqual([expect.stringMatching(/ACLs.*remove the line/)])
  })

  test('an unsupported setting causes no warning if its value disables the feature or matches what Baton does', () => {
    const lines = [
      'admin.enableServer=false',
      'audit.enable=false',
      'secureClientPort=-1',
      'ssl.keyStore.location=',
      `authProvider.1=${PREFIX}.server.auth.DigestAuthenticationProvider`,
      `metricsProvider.className=${PREFIX}.metrics.impl.DefaultMetricsProvider`,
    ]
    expect(parse(lines.join('\n')).warnings).toEqual([])
  })
})

describe('authentication', () => {
  const SASL = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'

  test('the ACL schemes, the super users and the required authentication schemes are read from zoo.cfg', () => {
    const supers = ['superUser=nn', 'superUser.1=zk/h@R', 'superUser.2=']
    const lines = [SASL, ...supers, 'sessionRequireClientSASLAuth=true']
    const { auth } = parse(lines.join('\n'))
    expect([...auth.schemes]).toEqual(['world', 'ip', 'digest', 'sasl'])
    expect([...auth.superUsers]).toEqual(['nn', 'zk/h@R'])
    expect([...auth.enforcedSchemes]).toEqual(['sasl'])
  })

  test('the digest scheme can use another hash algorithm, or be disabled', () => {
    const { auth } = parse('DigestAuthenticationProvider.digestAlg=SHA-512')
    expect(auth.digestAlgorithm).toBe('sha512')
    expect(parse('DigestAuthenticationProvider.enabled=false').auth.schemes).not.toContain('digest')
  })

  test.each([
    ['sessionRequireClientSASLAuth=true', /scheme sasl is not available; add authProvider\.sasl=/],
    ['enforce.auth.enabled=true', /enforce\.auth\.schemes must name/],
    ['enforce.auth.enabled=true\nenforce.auth.schemes=x509', /scheme x509 is not available/],
    ['security.auth_to_local=RULE:[x]', /^security\.auth_to_local=RULE:\[x\]: Invalid rule/],
  ])('the authentication setting %s is refused', (lines, message) => {
    expect(problems(`${MINIMAL}${lines}`)).toEqual([expect.stringMatching(message)])
  })
})

describe('TLS for clients', () => {
  const STORE = 'ssl.keyStore.location=/k.jks\nssl.trustStore.location=/t.jks\n'

  test('TLS clients can have their own port, with or without a plain client port', () => {
    const both = parse(`secureClientPort=2281\n${STORE}`)
    expect(secureClientAddress(both)).toEqual({ host: '0.0.0.0', port: 2281 })
    expect([both.clientAddress.port, both.tls.isSecureOnly]).toEqual([2181, false])
    const alone = parseZooCfg(`dataDir=/data\nsecureClientPort=2281\n${STORE}`, 'zoo.cfg')
    expect([alone.clientAddress.port, alone.tls.isSecureOnly]).toEqual([2281, true])
  })

  test('ssl.protocol takes no list of TLS versions, as in ZooKeeper', () => {
    const text = `${MINIMAL}secureClientPort=2281\n${STORE}ssl.protocol=TLSv1.2,TLSv1.3`
    expect(problems(text)).toEqual([expect.stringContaining('expected TLS, ')])
  })

  test('an unsupported or misspelled TLS option is reported with its line number', () => {
    const text = `${MINIMAL}client.portUnification=true\n${STORE}ssl.ocsp=true\nssl.keystore.type=JKS`
    expect(problems(text)).toEqual([
      'line 7: ssl.ocsp=true: OCSP is not supported; remove the line',
      'line 8: ssl.keystore.type: unknown key, which may be a protection, so correct or remove it;' +
        ' did you mean ssl.keyStore.type?',
    ])
  })
})

test('a trust store is required unless ssl.clientAuth is none', () => {
  const text = `${MINIMAL}secureClientPort=2281\nssl.keyStore.location=/k.jks\n`
  expect(problems(text)).toEqual([expect.stringMatching(/^ssl\.trustStore\.location is missing/)])
  expect(parseZooCfg(`${text}ssl.clientAuth=none`, 'zoo.cfg').tls.clients).toBeDefined()
})

describe('settings from outside zoo.cfg', () => {
  const jvmFlags = [
    ['zookeeper.snapCount', '300'],
    ['zookeeper.maxCnxns', '7'],
    ['zookeeper.tickTime', '9'],
    ['com.sun.management.jmxremote', ''],
  ] as const

  test('zoo.cfg overrides the JVM flags, and baton -D overrides both', () => {
    const config = parse('snapCount=200\nglobalOutstandingLimit=5', {
      jvmFlags,
      overrides: [['zookeeper.globalOutstandingLimit', '6']],
    })
    expect(config).toMatchObject({ snapCount: 200, maxCnxns: 7, globalOutstandingMax: 6 })
    expect([config.tickTimeMs, config.warnings]).toEqual([
      3000,
      [expect.stringContaining('-Dzookeeper.tickTime: this flag is ignored')],
    ])
  })

  test('a JVM flag without the prefix "zookeeper." causes a warning and never turns off ACLs', () => {
    const jvmFlags = [
      ['skipACL', 'yes'],
      ['maxCnxns', '7'],
      ['readonlymode.enabled', 'true'],
    ] as const
    expect(parse('', { jvmFlags })).toMatchObject({
      skipAcl: false,
      maxCnxns: 7,
      warnings: [
        expect.stringContaining('-DskipACL: ZooKeeper ignores this flag, and so does Baton'),
        expect.stringContaining('-DmaxCnxns: ZooKeeper ignores this flag, but Baton applies it'),
      ],
    })
  })

  test('if an invalid value was set outside zoo.cfg, the error message says where it was set', () => {
    const others = {
      jvmFlags: [['baton.server.holdMs', '4s']],
      overrides: [['tickTime', 'x']],
    } as const
    expect(problems(MINIMAL, others)).toEqual([
      'baton -D tickTime=x: expected a whole number from 1 to 2147483647',
      'JVM flag -Dbaton.server.holdMs=4s: expected a whole number from 0 to 2147483647',
    ])
  })

  test('jute.maxbuffer takes effect only as a JVM flag, and causes a warning in zoo.cfg', () => {
    const flag = parse('', { jvmFlags: [['jute.maxbuffer', '0x400000']] })
    expect([flag.frameBytesMax, flag.warnings]).toEqual([4_194_304, []])
    const line = parse('zookeeper.jute.maxbuffer=4194304')
    expect([line.frameBytesMax, line.peerFrameBytesMax]).toEqual([0xfffff, 4_194_304])
    expect(line.warnings).toEqual([expect.stringContaining('-Djute.maxbuffer=4194304, in SERVER_')])
  })
})

test.each([
  ['4lw.commands.whitelist=ruok mntr', '"ruok mntr" is not a four-letter word'],
  ['baton.server.auditLogFile=/audit.log', 'set audit.enable=true'],
  ['DigestAuthenticationProvider.superDigest=hunter2', 'nobody can log in'],
])('the setting %s has no effect and causes a warning', (line, text) => {
  const { warnings } = parse(line)
  expect(warnings).toEqual([expect.stringContaining(text)])
  expect(warnings[0]).not.toContain('hunter2')
})

test.each([
  'ssl.server.pinnedKeys',
  'sasl.requireIntegrity',
  'kerberos.allowedRealms',
  'netty.tls.only',
  'admin.auth.required',
  'enforceAcl',
])('the unknown key %s looks like a protection, and keeps the server from starting', key => {
  const text = 'unknown key, which may be a protection'
  expect(() => parse(`${key}=true`)).toThrow(`${key}: ${text}`)
  const jvmFlags = [[`zookeeper.${key}`, 'true']]
  expect(() => parseZooCfg(MINIMAL, 'zoo.cfg', { jvmFlags })).toThrow(`${key}: ${text}`)
})

test.each([
  'zookeeper.set.acl=true',
  'maintain_connection_despite_sasl_failure=false',
  'sasl.enabled=false',
  'sasl.client.fallback=true',
  'jmx.ssl=true',
  'accessLog=true',
  'ttlSeconds=3',
  'author=ops',
])('%s protects nothing, and causes only a warning', line => {
  expect(parse(line).warnings).toEqual([expect.stringContaining('ignored')])
})

test('the value false may ask for a protection too', () => {
  expect(() => parse('allowSaslFailedClient=false')).toThrow('may be a protection')
})

test('a key from the tutorials, which no ZooKeeper reads, causes only a warning', () => {
  expect(parse('requireClientAuthScheme=sasl').warnings).toEqual([
    expect.stringContaining('set sessionRequireClientSASLAuth=true'),
  ])
})

test('metrics that ZooKeeper serves only with TLS are not served without it', () => {
  const lines =
    'metricsProvider.className=PrometheusMetricsProvider\nmetricsProvider.httpsPort=7443'
  expect(parse(lines).metricsAddress).toBeUndefined()
  expect(parse(`${lines}\nclientPortAddress=127.0.0.1`).warnings.join()).not.toContain('is open')
  expect(parse(`${lines}\nmetricsProvider.httpPort=7001`).metricsAddress?.port).toBe(7001)
})
