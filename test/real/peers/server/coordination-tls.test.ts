/** Tests TLS with Baton's and ZooKeeper's clients, against both kinds of server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openKeyStores, ZooKeeper } from '../../../../packages/client/src/node/index.ts'
import { run as runBaton } from '../../../../packages/cli/test/test-io.ts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { PASSWORD, pemOf, storeLines, writeStores } from '../../../support/certificates.ts'
import { canConnect, freePort, run, Teardown, until } from '../../../support/child.ts'
import { javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'
import { writeSite } from '../../../support/site.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const NETTY = 'org.apache.zookeeper.ClientCnxnSocketNetty'
const SUBJECT = 'CN=server,O=Example'
/** Only `test:peers:all` also runs the cases against Apache's server. */
const KINDS = import.meta.env.MODE === 'peers-all' ? ['baton', 'apache'] : ['baton']

const teardown = new Teardown()
afterAll(() => teardown.run())
let directory
let stores

beforeAll(() => {
  const { path, remove } = temporaryDirectory('tls')
  teardown.add(remove)
  directory = path
  stores = writeStores(path)
})

/** Runs a command of ZooKeeper's shell over TLS, and returns its output. */
async function askJava(port, ...args) {
  const settings = ['client.secure=true', `clientCnxnSocket=${NETTY}`, ...storeLines('ssl', stores)]
  const flags = [...QUICK_JAVA, ...settings.map(line => `-Dzookeeper.${line}`)]
  const command = javaCommand('zookeeper', 'org.apache.zookeeper.ZooKeeperMain', { flags })
  const { text } = await run([...command, '-server', `localhost:${port}`, ...args])
  return text
}

describe.each(KINDS)('the %s server', kind => {
  let server
  let port
  const keyStore = () => join(directory, `${kind}.pem`)

  beforeAll(async () => {
    port = await freePort()
    // A later test replaces this certificate while the server is running.
    writeFileSync(keyStore(), pemOf('own'))
    server = await startCoordination(kind, {
      directory: join(directory, kind),
      teardown,
      extra: [
        `secureClientPort=${port}`,
        'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
        'client.certReload=true',
        ...storeLines('ssl', { ...stores, keyStore: keyStore() }).filter(
          line => !line.startsWith('ssl.keyStore.password'),
        ),
      ],
    })
    // ZooKeeper opens the TLS port after the plain port.
    await until('the secure port is open', () => canConnect('localhost', port))
  })

  /**
   * Connects with Baton's client. Returns the user that the server sees, or why the connection
   * failed.
   */
  async function ask(keyStore = { file: stores.keyStore, password: PASSWORD }) {
    const trustStore = { file: stores.trustStore, password: PASSWORD }
    let reason = ''
    const warn = fields => (reason = fields.reason ?? reason)
    const logger = { info() {}, debug() {}, error() {}, warn, child: () => logger }
    const tls = await openKeyStores({ trustStore, keyStore }, logger)
    const client = new ZooKeeper(`localhost:${port}`, { tls, logger })
    const known = client.whoAmI().catch(() => [])
    try {
      return await until('an answer', async () => {
        if (client.state !== 'connected') return reason || undefined
        return (await known).find(each => each.authScheme === 'x509')?.user
      })
    } finally {
      client.detach()
    }
  }

  test('the server identifies TLS clients by their certificates', async () => {
    expect(await ask()).toBe(SUBJECT)
    expect(await askJava(port, 'whoami')).toContain(`x509: ${SUBJECT}`)
    // The plain port still works.
    const plain = await runBaton(['zkcli', '-server', server.connectString, 'ls', '/'])
    expect(plain.stdout).toContain('zookeeper')
  })

  test.each(['foreign', 'expired'])(
    'the server refuses a TLS client whose certificate is %s',
    async owner => {
      const file = join(directory, `client-${owner}.pem`)
      writeFileSync(file, pemOf(owner))
      expect(await ask({ file })).toMatch(/certificate|connection|reset|closed/)
    },
  )

  test('the server accepts a controller that is configured for TLS in core-site.xml', async () => {
    const conf = join(directory, `conf-${kind}`)
    const core = {
      'ha.zookeeper.quorum': `localhost:${port}`,
      'hadoop.zk.ssl.enabled': 'true',
      'hadoop.zk.ssl.keystore.location': stores.keyStore,
      'hadoop.zk.ssl.keystore.password': PASSWORD,
      'hadoop.zk.ssl.truststore.location': stores.trustStore,
      'hadoop.zk.ssl.truststore.password': PASSWORD,
    }
    writeSite(conf, { core, hdfs: { 'dfs.ha.namenode.id': 'nn1' } })
    const command = [...BATON, 'zkfc', '-formatZK', '-force', '-nonInteractive']
    const { exitCode, text } = await run(command, { env: { HADOOP_CONF_DIR: conf } })
    expect(exitCode, text).toBe(0)
    expect(text).not.toContain(PASSWORD)
    const found = await runBaton(['zkcli', '-server', server.connectString, 'ls', '/hadoop-ha'])
    expect(found.stdout).toContain('mycluster')
  })

  const isOurs = kind === 'baton'
  test.runIf(isOurs)(
    'the server presents a replaced certificate without a restart, and clients refuse a wrong one',
    async () => {
      const shown = async (owner, answer) => {
        writeFileSync(keyStore(), pemOf(owner))
        await until(`${owner} is shown`, async () => answer.test(await ask()), { everyMs: 1000 })
      }
      await shown('other', /its certificate is for another host/)
      expect(await askJava(port, 'ls', '/')).not.toContain('zookeeper]')
      await shown('expired', /its certificate has expired/)
      expect(await askJava(port, 'ls', '/')).not.toContain('zookeeper]')
      await shown('own', new RegExp(SUBJECT))
      expect(await askJava(port, 'ls', '/')).toContain('zookeeper]')
    },
  )
})
