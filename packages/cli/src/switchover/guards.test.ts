import { CONTROL_PROTOCOL, ServiceException } from '@baton/hadoop'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../../test/running-server.ts'
import { startScriptedSite } from '../../test/switchover/scripted-site.ts'

let server
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

const DENIAL = new ServiceException(
  'org.apache.hadoop.security.AccessControlException',
  'Access denied',
)

/** The danger that each flag accepts. */
const DANGERS = {
  '--force': web => (web.nn1.attributes.Safemode = 'Safe mode is ON. It was turned on manually.'),
  '--allow-differences': web => (web.nn2.keys['dfs.permissions.enabled'] = 'false'),
  '--allow-fencing': web =>
    (web.nn1.attributes.NameJournalStatus = '[{"stream":"not currently writing"}]'),
}
const FLAGS = Object.keys(DANGERS)

test("switchover moves the role to Hadoop's controller, and shows the checks that the caller may not make", async () => {
  const { baton, nn2 } = await startScriptedSite(server.address)
  const { rc, stdout } = await baton(['switchover', '--dry-run'])
  expect(stdout).toMatch(/\? +JournalNodes +not checked[^]*\? +right to move the role +not checked/)
  expect([rc, nn2.state], stdout).toEqual([0, 'standby'])
  expect([(await baton(['switchover'])).rc, nn2.state]).toEqual([0, 'active'])
})

test.each(FLAGS)('only %s lets a switchover accept its danger', async flag => {
  const { baton, nn2, web } = await startScriptedSite(server.address)
  DANGERS[flag](web)
  const { rc, stdout } = await baton(['switchover', ...FLAGS.filter(other => other !== flag)])
  expect([rc, nn2.state, stdout]).toEqual([1, 'standby', expect.stringContaining(flag)])
  expect([(await baton(['switchover', flag])).rc, nn2.state]).toEqual([0, 'active'])
})

test("no flag moves the role while the JournalNodes refuse the NameNodes' own user", async () => {
  const { baton, nn2 } = await startScriptedSite(server.address)
  const { rc, stdout } = await baton(['switchover', ...FLAGS], 'hdfs')
  expect([rc, nn2.state, stdout]).toEqual([1, 'standby', expect.stringMatching(/NO +JournalNodes/)])
})

test.each(['getServiceStatus', CONTROL_PROTOCOL, 'gracefulFailover'])(
  'a caller who is denied %s gets the command to repeat',
  async denied => {
    const { baton, nn1, nn2 } = await startScriptedSite(server.address)
    for (const node of [nn1, nn2]) node.failures.set(denied, DENIAL)
    const { rc, stdout, stderr } = await baton(['switchover', 'nn2', '--reason', 'new disks'])
    expect([rc, nn2.state]).toEqual([1, 'standby'])
    expect(stdout + stderr).toContain(
      "sudo -u hdfs baton switchover -ns mycluster nn2 --reason 'new disks'",
    )
  },
)
