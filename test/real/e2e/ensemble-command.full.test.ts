import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePort, run, Teardown, until } from '../../support/child.ts'
import { Ensemble } from '../../support/ensemble.ts'
import { fourLetterWord } from '../../support/four-letter-word.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { servers } from '../peers/ensemble/kinds.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

/** The digest of `super:admin`, as Java's `generateDigest` writes it. */
const SUPER = 'super:xQJmxLMiHGwaqBvst5y6rkB6HQs='

test('baton ensemble checks each membership change first, and then adds, replaces or removes the server', async () => {
  const { path, remove } = temporaryDirectory('ensemble-command')
  teardown.add(remove)
  const ensemble = await Ensemble.create({
    directory: path,
    servers: servers('bbbb'),
    teardown,
    extra: ['reconfigEnabled=true', `DigestAuthenticationProvider.superDigest=${SUPER}`],
  })
  const [first, second, third, fourth] = ensemble.servers
  const line = /^server\.4=.*$/m.exec(readFileSync(fourth.configurationFile, 'utf8'))?.[0] ?? ''
  const joining = `${line};${fourth.client.host}:${fourth.client.port}`
  // All servers share one host, so each `server.N` line needs its client port.
  const clientsOf = (text: string) =>
    text.replaceAll(/^(server\.(\d)=.*)$/gm, (_, whole, sid) => {
      const { host, port } = ensemble.servers[Number(sid) - 1].client
      return `${whole};${host}:${port}`
    })
  for (const server of [first, second, third]) server.configureList([1, 2, 3])
  for (const { configurationFile: file } of ensemble.servers) {
    writeFileSync(file, clientsOf(readFileSync(file, 'utf8')).replace(/^clientPort.*\n/gm, ''))
  }
  for (const server of [first, second, third]) server.start()
  await ensemble.serving([first, second, third])
  const authFile = join(path, 'auth')
  writeFileSync(authFile, 'digest:super:admin\n', { mode: 0o600 })
  const baton = async (...words: readonly string[]) =>
    run([...BATON, 'ensemble', ...words, '--server', second.connectString])

  const shown = await baton()
  expect(shown.text).toMatch(
    /3 of 3 voting servers are up. The ensemble survives the failure of any one/,
  )
  expect(shown.exitCode).toBe(0)

  const early = await baton('add', joining)
  expect(early.text).toMatch(/server 4 at .*: it does not answer. Start it with a zoo.cfg/)
  expect(early.exitCode).toBe(1)
  fourth.start()
  await ensemble.serving()
  expect((await baton('add', joining)).text).toMatch(
    /may not write .*The members are still 1, 2, 3/,
  )

  const added = await baton('replace', '1', joining, '--auth-file', authFile)
  expect(added.text).toMatch(
    /The members are now 2, 3, 4.\nServer 1 is no longer a member: stop it/,
  )
  await first.stop()
  const port = await freePort()
  const moved = await baton('add', joining.replace(/\d+$/, String(port)), '--auth-file', authFile)
  expect(moved.exitCode, moved.text).toBe(0)
  await until('server 4 serves there', () => fourLetterWord({ ...fourth.client, port }, 'srvr'))
  const removed = await baton('remove', '3', '--auth-file', authFile)
  expect(removed.stderr).toMatch(/WARN: with the servers 2, 4, 2 of 2 .* If another one fails/)
  expect(removed.stdout).toMatch(/2 of 2 voting servers are up. If another one fails, nothing/)
  expect((await baton('remove', '7', '--auth-file', authFile)).exitCode).toBe(1)
})

test('while one of five servers is down, baton ensemble refuses to remove a healthy server, but removes the dead one', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-spare')
  teardown.add(remove)
  const extra = ['reconfigEnabled=true', 'skipACL=yes']
  const ensemble = await Ensemble.start({ directory, servers: servers('bbbbb'), teardown, extra })
  const [down, healthy] = ensemble.others((await ensemble.leader()).sid)
  await down.kill()
  const takeOut = async ({ sid }) =>
    run([...BATON, 'ensemble', 'remove', String(sid), '--server', ensemble.connectString])
  const refused = await takeOut(healthy)
  expect(refused.stderr).toMatch(/nothing was changed: .* 3 of 4 voting servers are up. If another/)
  expect(refused.exitCode).toBe(1)
  expect((await takeOut(down)).stdout).toMatch(/4 of 4 voting servers are up/)
})

test('baton ensemble distinguishes servers on one host whose server.N lines have no client port', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-show')
  teardown.add(remove)
  const ensemble = await Ensemble.start({ directory, servers: servers('bbb'), teardown })
  const show = async (server: string) => run([...BATON, 'ensemble', '--server', server])
  expect((await show(ensemble.connectString)).text).toMatch(/3 of 3 voting servers are up/)
  const [first] = ensemble.connectString.split(',')
  expect((await show(first)).text).toMatch(/has a majority.* Server 2 and 3 could not be asked/)
  const leader = await ensemble.leader()
  await leader.kill()
  await ensemble.leader()
  const { text, exitCode } = await show(ensemble.connectString)
  expect(text).toMatch(/2 of 3 voting servers are up. If another one fails/)
  expect(exitCode).toBe(1)
})

test('baton ensemble exits with 0 for a healthy single server, unless several servers are named', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-single')
  teardown.add(remove)
  const { connectString } = await Ensemble.start({ directory, servers: servers('b'), teardown })
  const show = async (server: string) => run([...BATON, 'ensemble', '--server', server])
  const { text, exitCode } = await show(connectString)
  expect([exitCode, text]).toEqual([0, expect.stringMatching(/standalone +up to date +Baton \d/)])
  expect((await show(`${connectString},${connectString}`)).exitCode).toBe(1)
})
