/** Tests the Python and Go clients against the TLS port of Baton's coordination server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { authority } from '../../../../packages/runtime/test/node/certificates.ts'
import { pemOf } from '../../../support/certificates.ts'
import { freePort, run, Teardown, until } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const SOURCES = join(ROOT, 'test/real/peers/clients')

const teardown = new Teardown()
afterAll(() => teardown.run())
let directory
/** The servers, by the owner of the certificate that each presents. */
const servers = {}
const at = name => join(directory, name)

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('clients')
  teardown.add(remove)
  directory = path
  for (const owner of ['own', 'other', 'foreign']) writeFileSync(at(`${owner}.pem`), pemOf(owner))
  writeFileSync(at('authority.pem'), `${authority}\n`)
  for (const owner of ['own', 'other']) {
    const port = await freePort()
    const { child } = await startCoordination('baton', {
      directory: at(`server-${owner}`),
      teardown,
      extra: [
        `secureClientPort=${port}`,
        `ssl.keyStore.location=${at(`${owner}.pem`)}`,
        `ssl.trustStore.location=${at('authority.pem')}`,
      ],
    })
    servers[owner] = { port, child }
  }
})

/**
 * Returns the output of a command that fails, or undefined. Rejects if the program does not exist.
 */
async function faultOf(command, options) {
  const { exitCode, text } = await run(command, { limitMs: 600_000, ...options })
  return exitCode === 0 ? undefined : text
}

/**
 * Each function installs a client and returns its command, or the reason why it is not available.
 */
const CLIENTS = {
  async kazoo() {
    const python = at('python/bin/python')
    // Uses the system's pip, because installing another one would take longer than the test.
    const fault =
      (await faultOf(['python3', '-m', 'venv', '--without-pip', at('python')])) ??
      (await faultOf(['python3', '-m', 'pip', '--python', python, 'install', 'kazoo==2.11.0']))
    return { fault, command: [python, join(SOURCES, 'kazoo_tls.py')] }
  },
  async go() {
    const program = at('go-client')
    const fault = await faultOf(['go', 'build', '-o', program, '.'], { cwd: join(SOURCES, 'go') })
    return { fault, command: [program] }
  },
}

describe.each(Object.keys(CLIENTS))('the client %s', name => {
  let client
  beforeAll(async () => {
    client = await CLIENTS[name]().catch(error => ({ fault: error.message }))
  })

  const commandFor = ({ port }, owner) => [
    ...client.command,
    ...[`localhost:${port}`, at('authority.pem'), at(`${owner}.pem`)],
  ]
  /** Waits for the refusal in the server's log, because the client may retry for ever. */
  const untilRefused = async (server, owner, line) => {
    const logFile = at(`${name}-${owner}.log`)
    const child = teardown.start({ name, command: commandFor(server, owner), logFile })
    const { length } = server.child.log
    const isTold = () => line.test(server.child.log.slice(length))
    await until(`our log says: ${line}`, isTold, { watch: [server.child] })
    await child.kill()
    expect(child.log).not.toContain('read first')
  }

  test('the client creates, reads and watches a znode over TLS', async ({ skip }) => {
    if (client.fault) skip(client.fault)
    const { exitCode, stdout, text } = await run(commandFor(servers.own, 'own'))
    expect(exitCode, text).toBe(0)
    expect(stdout).toBe('read first\nwatched second\n')
  })

  test('the server refuses a client with an untrusted certificate, and logs why', async ({
    skip,
  }) => {
    if (client.fault) skip(client.fault)
    // Go sends no certificate at all if the server would not trust it.
    const line = /its certificate is not signed by a trusted authority|it presented no certificate/
    await untilRefused(servers.own, 'foreign', line)
  })

  test('the client refuses a server whose certificate is for another host name, and the server logs why', async ({
    skip,
  }) => {
    if (client.fault) skip(client.fault)
    const line = /the peer rejected our certificate/
    await untilRefused(servers.other, 'own', line)
  })
})
