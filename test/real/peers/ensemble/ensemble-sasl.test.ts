/** Tests SASL authentication between the servers of a mixed ensemble. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { storeLines, writeStores } from '../../../support/certificates.ts'
import { Teardown } from '../../../support/child.ts'
import { Ensemble, loopbackFabric, serversOf } from '../../../support/ensemble.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { hasKdc, Kdc, REALM } from '../../../support/kdc.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { expectOneTree, clientOf } from './stage.ts'

const LOG_IN = ['quorum.auth.enableSasl=true', 'quorum.auth.learnerRequireSasl=true']
const LOGIN_REQUIRED = [...LOG_IN, 'quorum.auth.serverRequireSasl=true']

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const DIGEST = `QuorumServer { ${MODULE} user_zk="it's"; };
QuorumLearner { ${MODULE} username="zk" password="it's"; };\n`

const teardown = new Teardown()
afterAll(() => teardown.run())

describe.skipIf(!hasKdc())('an ensemble whose servers log in to each other', () => {
  let directory
  let kdc
  let ensemble
  let count = 0

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('quorum-sasl')
    teardown.add(remove)
    directory = path
    kdc = await Kdc.start(path, teardown)
  })
  afterEach(() => ensemble.stop())

  async function start(word, sections, lines) {
    const file = join(directory, 'jaas.conf')
    writeFileSync(file, sections)
    const place = await loopbackFabric(word.length)
    const flags = [
      ...QUICK_JAVA,
      `-Djava.security.auth.login.config=${file}`,
      `-Djava.security.krb5.conf=${kdc.configuration}`,
      // In FIPS mode, Java's servers do not offer DIGEST-MD5.
      '-Dzookeeper.fips-mode=false',
    ]
    ensemble = await Ensemble.start({
      directory: join(directory, `${++count}`),
      servers: serversOf(word),
      teardown,
      java: { flags },
      // Principals contain host names, so the servers must use a name instead of an address.
      fabric: {
        ...place,
        peerAddress: (viewer, sid) => ({ ...place.peerAddress(viewer, sid), host: 'localhost' }),
      },
      extra: [`java.security.auth.login.config=${file}`, ...lines],
    })
  }

  /** Writes through each server, and checks that all servers have the same tree. */
  async function write(name) {
    for (const server of ensemble.servers) {
      const client = clientOf(teardown, server)
      if (server.sid === 1) await client.create(name, null)
      await client.create(`${name}/${server.sid}`, null)
      await client.close()
    }
    await expectOneTree(teardown, ensemble, name)
  }

  test('DIGEST-MD5 authentication between servers can be changed from optional to required, and a server can be replaced afterwards', async () => {
    await start('bjb', DIGEST, LOG_IN)
    await write('/a')
    for (const server of ensemble.servers) {
      server.configure(LOGIN_REQUIRED)
      await ensemble.replace(server.sid, server.kind)
    }
    await write('/b')
    await ensemble.replace(3, 'apache')
    await write('/c')
  })

  test('Baton and Java servers authenticate each other with GSSAPI over TLS', async () => {
    const principal = `zkquorum/localhost`
    const module = `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true
      keyTab="${kdc.keytab(principal)}" principal="${principal}@${REALM}";`
    const sections = `QuorumServer { ${module} };\nQuorumLearner { ${module} };\n`
    const name = 'quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST'
    const tls = [...storeLines('ssl.quorum', writeStores(directory)), 'sslQuorum=true']
    await start('jbj', sections, [...LOGIN_REQUIRED, name, ...tls])
    await write('/a')
    await ensemble.replace(3, 'baton')
    await write('/b')
    expect(ensemble.server(3).child.log).toMatch(/tickets of zkquorum/)
    const javaLog = ensemble.server(1).child.log
    expect(javaLog).toMatch(/Accepted TLS connection from|SSL handshake complete with/)
    expect(javaLog).toMatch(/Successfully completed the authentication using SASL/)
  })
})
