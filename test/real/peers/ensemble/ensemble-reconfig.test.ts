import { readFileSync } from 'node:fs'
import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { clientOf } from './stage.ts'
import { zkCli } from './zk-cli.ts'

/*
 * Three servers form an ensemble, which server 3 leads. A `reconfig` replaces server 1 with server
 * 4. Then the leader dies, and server 2 must use the new membership although its zoo.cfg has the
 * old one.
 */
const teardown = new Teardown()
afterEach(() => teardown.run())

test.each([
  ["Baton's servers adopt a reconfig by a Java leader", 'bbjj'],
  ["Java's servers adopt a reconfig by a Baton leader", 'jjbb'],
])('%s', async (_, kinds) => {
  const directory = temporaryDirectory('ensemble-reconfig')
  teardown.add(directory.remove)
  const ensemble = await Ensemble.create({
    directory: directory.path,
    servers: servers(kinds),
    teardown,
    extra: ['reconfigEnabled=true', 'skipACL=yes'],
  })
  const [first, second, third, fourth] = ensemble.servers
  const line = /^server\.4=.*$/m.exec(readFileSync(fourth.configurationFile, 'utf8'))?.[0] ?? ''
  for (const server of [first, second, third]) server.configureList([1, 2, 3])
  third.start()
  first.start()
  expect(await ensemble.serving([third, first])).toEqual(['leader', 'follower'])
  for (const server of [second, fourth]) server.start()
  await ensemble.serving()

  const client = clientOf(teardown, second)
  await client.create('/before', Buffer.from('1'))
  const joining = `${line};${fourth.client.host}:${fourth.client.port}`
  const changed = await zkCli(third.connectString, 'reconfig', '-add', joining, '-remove', '1')
  expect(changed.exitCode, changed.stderr).toBe(0)
  await client.create('/after', Buffer.from('2'))
  await first.stop()
  await third.kill()
  // Wait for a new leader first. The other servers still report `follower` until they notice that
  // the leader was killed.
  await ensemble.leader()

  await ensemble.serving([second, fourth])
  const reader = clientOf(teardown, second)
  expect(Buffer.from((await reader.getData('/after')).data ?? []).toString()).toBe('2')
  await reader.create('/new', Buffer.from('3'))
  const { data } = await reader.getConfig()
  const voters = [...(data ?? Buffer.of()).toString().matchAll(/^server\.(\d)/gm)].map(
    ([, id]) => id,
  )
  expect(voters).toEqual(['2', '3', '4'])
  // Server 3 restarts with its old zoo.cfg.
  third.start()
  await until('the third follows', async () => (await third.mode()) === 'follower', {
    watch: [third.child],
  })
})
