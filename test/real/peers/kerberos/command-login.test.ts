/* Shows with a real KDC when a command logs in with the keytab of a daemon of its host. */
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdtempSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { LibGssapi } from '@baton/security'
import { createNodeHost } from '@baton/setup/node'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  callerLogin,
  daemonLogin,
  openLogin,
  openReadingLogin,
} from '../../../../packages/cli/src/shared/cluster/command-login.ts'
import { configurationXml, property } from '../../../../packages/hadoop/test/conf/files-disk.ts'
import { Teardown } from '../../../support/child.ts'
import { hasKdc, Kdc, REALM } from '../../../support/kdc.ts'

const [NN, JN, ALICE] = ['nn/localhost', 'jn/localhost', 'alice'].map(name => `${name}@${REALM}`)
const NOBODY = 65_534
const teardown = new Teardown()
let directory, kdc, keytabs, cache

/** Returns the surroundings of a new command, and the lines that it prints. */
async function newCommand({
  hasNameNode = true,
  service = 'nn',
  owner = process.getuid(),
  more = {},
} = {}) {
  const keys = {
    'hadoop.security.authentication': 'kerberos',
    'dfs.nameservices': 'a',
    'dfs.ha.namenodes.a': 'nn1',
    'dfs.namenode.rpc-address.a.nn1': `${hasNameNode ? 'localhost' : '192.0.2.1'}:8020`,
    'dfs.namenode.kerberos.principal': `${service}/_HOST@${REALM}`,
    'dfs.namenode.keytab.file': keytabs[service],
    'dfs.journalnode.rpc-address': 'localhost:8485',
    'dfs.journalnode.kerberos.principal': `jn/_HOST@${REALM}`,
    'dfs.journalnode.keytab.file': keytabs.jn,
    ...more,
  }
  const file = join(directory, 'hdfs-site.xml')
  const properties = Object.entries(keys).map(([key, value]) => property(key, value))
  writeFileSync(file, configurationXml(properties.join('')), { mode: 0o644 })
  chownSync(file, owner, -1)
  const runtime = createNodeRuntime()
  const said = []
  const io = {
    processUser: 'operator',
    stderr: text => said.push(text),
    localAddresses: () => ['127.0.0.1'],
    runtime: async () => runtime,
    host: async () => createNodeHost(),
  }
  return { io, said, conf: await Configuration.load({ disk: runtime.disk, directory, env: {} }) }
}

const nameOf = async login => (await login).caller.name
const denying =
  (...names) =>
  async ({ caller }) =>
    Number(names.includes(caller.name))

describe.skipIf(!hasKdc())('the login of a command', () => {
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'command-login-'))
    teardown.add(() => rmSync(directory, { recursive: true }))
    kdc = await Kdc.start(directory, teardown)
    const services = ['nn', 'jn', 'stale', 'rotated', 'adopted'].map(name => [
      name,
      kdc.keytab(`${name}/localhost`),
    ])
    keytabs = { ...Object.fromEntries(services), alice: kdc.keytab('alice') }
    cache = process.env['KRB5CCNAME']
  })
  beforeEach(() => rmSync(cache, { force: true }))
  afterAll(() => teardown.run())

  test.each([
    [NN, true],
    [JN, false],
  ])('without a ticket is %s, which it names and stores nowhere', async (name, hasNameNode) => {
    const { io, conf, said } = await newCommand({ hasNameNode })
    expect((await callerLogin(io, conf)).credential).toBe('ticketCache')
    expect(await nameOf(openLogin(io, conf))).toBe(name)
    expect([said, existsSync(cache)]).toEqual([[expect.stringContaining(name)], false])
  })

  test('replaces an expired ticket', async () => {
    await kdc.letExpire('alice', keytabs.alice, cache)
    const { io, conf } = await newCommand()
    expect(await nameOf(openLogin(io, conf))).toBe(NN)
  })

  test('replaces a valid ticket only after a denial, and never for a change', async () => {
    await kdc.logIn('alice', keytabs.alice)
    const { io, conf } = await newCommand()
    expect(await nameOf(openReadingLogin(io, conf, denying()))).toBe(ALICE)
    expect(await nameOf(openReadingLogin(io, conf, denying(ALICE)))).toBe(NN)
    expect(await nameOf(openLogin(io, conf))).toBe(ALICE)
  })

  test("prefers the caller's ticket to a JournalNode's that is denied too", async () => {
    await kdc.logIn('alice', keytabs.alice)
    const { io, conf } = await newCommand({ hasNameNode: false })
    expect(await nameOf(openReadingLogin(io, conf, denying(ALICE, JN)))).toBe(ALICE)
  })

  test('tries an outdated keytab only once', async () => {
    kdc.changeKey('stale/localhost')
    const { io, conf, said } = await newCommand({ service: 'stale' })
    await openLogin(io, conf)
    expect(await openLogin(io, conf)).toMatchObject({
      credential: 'ticketCache',
      caller: { failedKeytab: expect.any(String) },
    })
    expect(said).toEqual([expect.stringMatching(/cannot log in as stale.*(integrity|Preauth)/)])
    expect(kdc.requestsOf('stale/localhost')).toEqual(['AS_REQ'])
  })

  test.each([
    [NN, true],
    [JN, false],
  ])("for a JournalNode's adoption is %s, in spite of a ticket", async (name, hasNameNode) => {
    await kdc.logIn('alice', keytabs.alice)
    const { io, conf } = await newCommand({ hasNameNode })
    expect((await daemonLogin(io, conf, 'journalnode')).value.caller.name).toBe(name)
  })

  test('for an adoption fails as long as the daemon could not log in again', async () => {
    await kdc.logIn('alice', keytabs.alice)
    kdc.lockAfter('adopted/localhost', 2)
    const { io, conf } = await newCommand({ service: 'adopted' })
    const logIn = () => daemonLogin(io, conf, 'namenode')
    expect((await logIn()).ok).toBe(true)
    await kdc.stop()
    expect((await logIn().finally(() => kdc.begin())).reason).toContain('any KDC')
    expect((await logIn()).ok).toBe(true)
    kdc.changeKey('adopted/localhost')
    for (let attempt = 0; attempt < 3; attempt++)
      expect((await logIn()).reason).toContain('Preauthentication failed')
    await kdc.logIn('adopted/localhost', kdc.currentKeytab('adopted/localhost'))
  })

  test.each([
    ['hadoop.security.auth_to_local', 'RULE:[2:$1](other)s/.*/hdfs/'],
    ['dfs.ha.namenode.id', 'nn9'],
  ])('for an adoption names a wrong %s, and other commands go on', async (key, value) => {
    await kdc.logIn('alice', keytabs.alice)
    const more = {
      'dfs.ha.namenodes.a': 'nn1,nn2',
      'dfs.namenode.rpc-address.a.nn2': 'localhost:8021',
      [key]: value,
    }
    const { io, conf } = await newCommand({ more })
    await expect(daemonLogin(io, conf, 'namenode')).rejects.toThrow(key)
    expect(await nameOf(openLogin(io, conf))).toBe(`alice@${REALM}`)
  })

  test('locks no daemon out if the key changes while the command keeps running', async () => {
    kdc.lockAfter('rotated/localhost', 2)
    const { io, conf } = await newCommand({ service: 'rotated' })
    const { credential } = await openLogin(io, conf)
    const gssapi = await LibGssapi.load()
    kdc.changeKey('rotated/localhost')
    vi.useFakeTimers({ toFake: ['Date', 'performance'] })
    onTestFinished(() => void vi.useRealTimers())
    for (let day = 0; day < 3; day++) {
      vi.advanceTimersByTime(86_400_000)
      await expect(gssapi.renew(credential)).rejects.toThrow('Preauthentication failed')
    }
    await kdc.logIn('rotated/localhost', kdc.currentKeytab('rotated/localhost'))
  })

  test.runIf(process.getuid() === 0).each([
    ['no ticket', () => {}],
    ['a ticket', () => kdc.logIn(NN, keytabs.nn)],
  ])(
    'of root with %s permits no fencing checks, although root owns the keytab',
    async (_, kinit) => {
      await kinit()
      const { io, conf } = await newCommand()
      expect((await openLogin(io, conf)).caller).toMatchObject({ name: NN, isOtherAccount: true })
    },
  )

  test.runIf(process.getuid() === 0)(
    "of root uses no keytab for another account's file that includes the site's",
    async () => {
      const { io, said } = await newCommand()
      const file = join(directory, 'other.xml')
      const include = `<xi:include xmlns:xi="http://www.w3.org/2001/XInclude" href="${directory}/hdfs-site.xml"/>`
      writeFileSync(file, configurationXml(include))
      chownSync(file, NOBODY, -1)
      const { disk } = await io.runtime()
      const conf = await Configuration.load({ disk, files: [file], env: {} })
      expect((await openLogin(io, conf)).credential).toBe('ticketCache')
      expect(said).toEqual([expect.stringContaining(`others may change ${file}`)])
    },
  )

  test.runIf(process.getuid() === 0)(
    'of root uses a keytab only if the owner of the site files can read it',
    async () => {
      for (const path of [tmpdir(), directory]) chmodSync(path, statSync(path).mode | 0o111)
      const { io, conf, said } = await newCommand({ owner: NOBODY })
      expect((await openLogin(io, conf)).credential).toBe('ticketCache')
      expect(said).toEqual([expect.stringContaining('nobody cannot read the keytab')])
      chownSync(keytabs.nn, NOBODY, -1)
      const next = await newCommand({ owner: NOBODY })
      expect((await openLogin(next.io, conf)).caller).toMatchObject({
        name: NN,
        isOtherAccount: true,
      })
    },
  )
})
