import { readFileSync } from 'node:fs'
import { afterAll, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { clientOf, expectOneTree } from './stage.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

test('an ensemble of Baton and ZooKeeper servers works when each server has two addresses', async () => {
  const directory = temporaryDirectory('ensemble-addresses')
  teardown.add(directory.remove)
  const ensemble = await Ensemble.create({
    directory: directory.path,
    servers: servers('jbjb'),
    teardown,
    // ZooKeeper ignores this key in zoo.cfg, so it needs the system property.
    java: { flags: ['-Xmx512m', ...QUICK_JAVA, '-Dzookeeper.multiAddress.enabled=true'] },
  })
  for (const server of ensemble.servers) {
    const text = readFileSync(server.configurationFile, 'utf8')
    const lines = [...text.matchAll(/^(server\.\d=)127\.0\.0\.1(:\d+:\d+)/gm)].map(
      ([, key, ports]) => `${key}127.0.0.1${ports}|127.0.0.2${ports}`,
    )
    server.configure(['multiAddress.enabled=true', ...lines])
    server.start()
  }
  await ensemble.serving()
  // Whichever server leads, both kinds of server take part in electing the next leader.
  for (const round of [1, 2]) {
    const leader = await ensemble.leader()
    await clientOf(teardown, ensemble).create(`/round-${round}`, null)
    await leader.kill()
    await ensemble.leader()
    await ensemble.serving(ensemble.others(leader.sid))
    leader.start()
    await ensemble.serving()
  }
  await expectOneTree(teardown, ensemble, '/round-1')
})
