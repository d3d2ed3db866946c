/* Shows that Apache ZooKeeper's leader keeps an old list in its znode, and how Baton judges that. */
import { findObstacles } from '@baton/diagnosis/spare'
import { inspectEnsemble } from '@baton/diagnosis/status'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { nn1 } from '../../../../packages/diagnosis/test/status-fixtures.ts'
import { Teardown } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { clientOf } from './stage.ts'

test.each([
  { whitelist: 'srvr,conf', againstStop: [] },
  { whitelist: 'srvr', againstStop: [expect.stringMatching(/^Restart that leader/)] },
])(
  'with the whitelist $whitelist, the loss of a follower is judged after five servers have become three',
  async ({ whitelist, againstStop }) => {
    const teardown = new Teardown()
    onTestFinished(() => teardown.run())
    const directory = temporaryDirectory('ensemble-old-list')
    teardown.add(directory.remove)
    const ensemble = await Ensemble.create({
      directory: directory.path,
      servers: servers('jjjjj'),
      teardown,
      extra: [`4lw.commands.whitelist=${whitelist}`],
    })
    const kept = ensemble.servers.slice(0, 3)
    for (const server of kept) server.start()
    await ensemble.serving(kept)
    await Promise.all(kept.map(server => server.stop()))
    for (const server of kept) server.configureList([1, 2, 3])
    for (const server of kept) server.start()
    const modes = await ensemble.serving(kept)
    const [leader, follower] = ['leader', 'follower'].map(mode => kept[modes.indexOf(mode)])
    expect(String((await clientOf(teardown, leader).getConfig()).data)).toContain('server.5=')

    const view = await inspectEnsemble(createNodeRuntime(), {
      addresses: kept.map(({ client }) => client),
      own: follower.client,
      config: '',
    })
    const nameservices = [{ ...view.nameservices[0], nameservice: 'a', nameNodes: [nn1] }]
    const ask = purpose =>
      findObstacles({ nameservices, otherJournals: [] }, { purpose, parts: ['server'] })
    expect(ask('restart').map(({ remedy }) => remedy)).toEqual(againstStop)
    expect(ask('stop').map(({ remedy }) => remedy)).toEqual(againstStop)
  },
)
