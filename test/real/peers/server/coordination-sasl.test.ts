/** Tests SASL logins with Baton's and ZooKeeper's clients, against both kinds of server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestMd5Login, kerberosLogin, ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { freePort, run, Teardown, until } from '../../../support/child.ts'
import { EnsembleServer } from '../../../support/ensemble-server.ts'
import { javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { hasKdc, Kdc, REALM } from '../../../support/kdc.ts'
import { BATON, ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { siteXml } from '../../../support/site.ts'
import { SERVER_LINES } from '../../../support/zookeeper.ts'

const LINES = [
  ...SERVER_LINES,
  'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'kerberos.removeHostFromPrincipal=true',
  'kerberos.removeRealmFromPrincipal=true',
]
const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const KERBEROS =
  'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true'
/** Only `test:peers:all` also runs the cases against Apache's server. */
const KINDS = import.meta.env.MODE === 'peers-all' ? ['apache', 'baton'] : ['baton']

const teardown = new Teardown()
afterAll(() => teardown.run())
let directory
let kdc
let flags
let server

describe.skipIf(!hasKdc())('login by SASL', () => {
  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('sasl')
    teardown.add(remove)
    directory = path
    kdc = await Kdc.start(path, teardown)
    flags = [
      ...QUICK_JAVA,
      `-Djava.security.krb5.conf=${kdc.configuration}`,
      // In FIPS mode, Java's client does not offer DIGEST-MD5.
      '-Dzookeeper.fips-mode=false',
    ]
  })

  afterEach(() => server.stop())
  const askWord = word => server.word(word)

  describe.each(KINDS)('against the %s server', kind => {
    /** Writes a JAAS file, and returns the JVM flag that names it. */
    const jaas = (name, text) => {
      const file = join(directory, `${name}.conf`)
      writeFileSync(file, text)
      return `-Djava.security.auth.login.config=${file}`
    }
    const kerberos = principal =>
      `${KERBEROS} keyTab="${kdc.keytab(principal)}" principal="${principal}@${REALM}";`

    async function start(section) {
      const file = jaas('server', `Server { ${section} };\n`)
      const client = { host: '127.0.0.1', port: await freePort() }
      const place = { sid: 1, directory, client, lines: LINES }
      const java = { flags: [...flags, file] }
      writeFileSync(join(directory, 'java.env'), `export SERVER_JVMFLAGS="${file}"\n`)
      server = new EnsembleServer(place, kind, { teardown, java })
      const child = server.start()
      await until('the server serves', () => server.mode(), { watch: [child] })
    }

    /**
     * Logs in with Baton's client. Returns the user that the server sees, or the client's state
     * after a failure.
     */
    async function ask(sasl) {
      const { connectString } = server
      const runtime = createNodeRuntime()
      const client = new ZooKeeper({ runtime, connectString, sasl, sessionTimeoutMs: 20_000 })
      try {
        const known = await client.whoAmI()
        return known.find(each => each.authScheme === 'sasl')?.user
      } catch {
        return client.state
      } finally {
        await client.close()
      }
    }

    /** Logs in with `baton zkcli`, which reads the same JVM flag as ZooKeeper's shell. */
    async function askShell(section) {
      const env = { CLIENT_JVMFLAGS: jaas('client', `Client { ${section} };\n`) }
      const { text } = await run([...BATON, 'zkcli', '-server', server.connectString, 'whoami'], {
        env,
      })
      return /^sasl: (.*)$/m.exec(text)?.[1] ?? text
    }

    /** Logs in with ZooKeeper's shell. */
    async function askJava(section) {
      const program = join(ROOT, 'test/real/peers/java/ZkCliLines.java')
      const file = jaas('client', `Client { ${section} };\n`)
      const command = javaCommand('zookeeper', program, { flags: [...flags, file] })
      const { stdout } = await run([...command, '-server', server.connectString], {
        input: 'whoami\n',
      })
      const [, ...said] = stdout.split(/\s+/)
      const text = said.map(part => String(Buffer.from(part, 'base64'))).join('')
      return /^sasl: (.*)$/m.exec(text)?.[1] ?? text
    }

    test('DIGEST-MD5 accepts only the right password, and the server reveals no password', async () => {
      await start(`${DIGEST} user_bob="hunter2" user_eve="it's";`)
      expect(await ask(digestMd5Login({ username: 'bob', password: 'hunter2' }))).toBe('bob')
      expect(await ask(digestMd5Login({ username: 'bob', password: 'x' }))).toBe('authFailed')
      expect(await askShell(`${DIGEST} username="bob" password="hunter2";`)).toBe('bob')
      expect(await askJava(`${DIGEST} username="eve" password="it's";`)).toBe('eve')
      expect(await askJava(`${DIGEST} username="eve" password="x";`)).toMatch(/AuthFailed/)
      const output = [server.child.log, ...(await Promise.all(['conf', 'mntr'].map(askWord)))]
      expect(output.join('\n'), 'what the server tells').not.toMatch(/hunter2|it's/)
    })

    test.runIf(kind === 'baton')(
      'a controller without Kerberos logs in with its JAAS file',
      async () => {
        await start(`${DIGEST} user_bob="hunter2";`)
        const { connectString } = server
        const site = {
          'dfs.nameservices': 'ns',
          'dfs.ha.namenodes.ns': 'nn1,nn2',
          'dfs.ha.namenode.id': 'nn1',
          'dfs.namenode.rpc-address.ns.nn1': '127.0.0.1:1',
          'dfs.namenode.rpc-address.ns.nn2': '127.0.0.1:2',
          'dfs.ha.automatic-failover.enabled': 'true',
          'dfs.ha.fencing.methods': 'shell(/bin/true)',
          'ha.zookeeper.quorum': connectString,
          'ha.zookeeper.acl': 'sasl:bob:rwcda',
        }
        writeFileSync(join(directory, 'hdfs-site.xml'), siteXml(site))
        const client = `Client { ${DIGEST} username="bob" password="hunter2"; };`
        const command = [...BATON, '--conf', directory, 'zkfc', '-formatZK', '-nonInteractive']
        const ended = await run(command, { env: { HDFS_ZKFC_OPTS: jaas('zkfc', client) } })
        expect(ended.exitCode, ended.text).toBe(0)
        const nobody = new ZooKeeper({ runtime: createNodeRuntime(), connectString })
        const refused = nobody.getData('/hadoop-ha/ns')
        await expect(refused).rejects.toMatchObject({ codeName: 'noAuth' })
        await nobody.close()
      },
    )

    test('a client logs in with Kerberos through GSSAPI, and the login fails if the service name or the keytab is wrong', async () => {
      await start(kerberos('zookeeper/localhost'))
      const credential = { keytab: kdc.keytab('alice'), principal: `alice@${REALM}` }
      expect(await ask(kerberosLogin({ credential }))).toBe('alice')
      const unknown = kerberosLogin({ credential, serviceName: 'unknown' })
      expect(await ask(unknown)).toBe('authFailed')
      expect(await askShell(kerberos('nn/localhost'))).toBe('nn')
      expect(await askShell(`${KERBEROS} keyTab=/none principal=nn;`)).toMatch(
        /^Authentication to .* failed: .*\/none/,
      )
      expect(await askJava(kerberos('nn/localhost'))).toBe('nn')
    })
  })
})
