/* Hadoop's JournalNode refuses the controllers and the commands, while the NameNodes use another one. */
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Rig } from '../../e2e/rig.ts'
import { Teardown } from '../../../support/child.ts'
import { JournalNodeProcess } from '../../../support/journal-node-process.ts'

const PATIENCE = { timeout: 60_000, interval: 300 }
const teardown = new Teardown()
afterAll(() => teardown.run())

test('the logs, status and check name the refusal and its remedy, and promise no takeover', async () => {
  const rig = await Rig.create('refused-controller')
  teardown.add(() => rig.stop())
  const core = {
    'hadoop.security.authorization': 'true',
    'security.qjournal.service.protocol.acl': 'somebody-else',
  }
  const directory = join(rig.directory, 'refusing')
  const refusing = await JournalNodeProcess.create({ kind: 'java', directory, core, teardown })
  await refusing.start()
  const edits = `qjournal://127.0.0.1:${refusing.rpc.port}/mycluster`
  const override = ['-D', `dfs.namenode.shared.edits.dir=${edits}`]
  for (const id of ['nn1', 'nn2']) {
    rig.startNameNode(id)
    rig.startController(id, override)
    await rig.untilState(id, id === 'nn1' ? 'active' : 'standby')
    await expect
      .poll(() => rig.controller(id).log, PATIENCE)
      .toMatch(/not authorized.*hadoop-policy/)
  }
  await rig.untilHeard('nn2', 'lockHeldByOther')

  const said = async (...args) => (await rig.baton(args)).text.replace(/\s+/g, ' ')
  const status = await said('status')
  expect(status).toContain(
    'No standby can take over: the JournalNodes refuse the controller of nn2',
  )
  expect(status).toContain('hadoop-policy')
  // The same refusal of the other controller has the same remedy, so only the JSON lists it.
  expect(await said('status', '--json')).toMatch(/controller of nn1.*not authorized/)
  const check = await said('check', ...override)
  expect(check).toMatch(/the JournalNodes refuse.*hadoop-policy/)
  expect(check).toContain('the JournalNodes could not be checked')
  expect(check).not.toContain('tell a stopped daemon from a firewall')
})
