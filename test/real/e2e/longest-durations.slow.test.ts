/*
 * Runs real daemons with every duration at its largest value, so that any sum or multiple exceeds
 * 32 bits. Node warns of a timer that overflows, and a field that overflows turns negative.
 */
import { SITE_SETTINGS } from '@baton/diagnosis/settings'
import { HADOOP_SETTINGS } from '@baton/hadoop'
import { INT32_MS_MAX } from '@baton/runtime'
import { SERVER_SETTINGS } from '@baton/server'
import { afterEach, expect, test } from 'vitest'
import { freePort, run, Teardown } from '../../support/child.ts'
import { Ensemble, serversOf } from '../../support/ensemble.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { IDS, Rig } from './rig.ts'

const DURATION = /^(ms|s|ticks|hours)\b/
const teardown = new Teardown()
afterEach(() => teardown.run())

/** Switches over, tries the fencing methods, and returns all output. */
async function useNameNodes(keys) {
  const methods = `sshfence(:${await freePort()})\nshell(true)`
  const hdfs = { ...keys, 'dfs.ha.fencing.methods': methods }
  const rig = await Rig.create('durations', { hdfs })
  teardown.add(() => rig.stop())
  // A controller would not try again for weeks, so its NameNode has to run first.
  for (const id of IDS) rig.startNameNode(id)
  for (const id of IDS) await rig.untilState(id, 'standby')
  rig.startController('nn1')
  await rig.untilActive('nn1')
  rig.startController('nn2')
  await rig.untilHeard('nn2', 'lockHeldByOther')

  const moved = await rig.baton(['haadmin', '-failover', 'nn1', 'nn2'])
  expect(moved.exitCode, moved.text).toBe(0)
  await rig.untilActive('nn2')
  const fenced = await rig.baton(['fence', 'test', 'nn1'])
  expect(fenced.text).toContain('refused')
  const status = await rig.baton(['status'])
  expect(status.text).toContain('nn2 is active')
  const daemons = [rig.journalNode, ...IDS.flatMap(id => [rig.controller(id), rig.nameNode(id)])]
  return [moved.text, fenced.text, status.text, ...daemons.map(daemon => daemon.log)]
}

/** Writes a znode, and returns all output. */
async function useEnsemble(kinds, keys) {
  const { path: directory, remove } = temporaryDirectory('durations')
  teardown.add(remove)
  const extra = Object.entries(keys).map(([key, value]) => `${key}=${value}`)
  const ensemble = await Ensemble.start({ directory, teardown, servers: serversOf(kinds), extra })
  const written = await run([...BATON, 'zkcli', '-server', ensemble.connectString, 'create', '/a'])
  expect(written.exitCode, written.text).toBe(0)
  return [written.text, ...ensemble.servers.map(server => server.child.log)]
}

/** Two servers can miss each other at their start, and must not wait weeks to try again. */
const RETRIES = { 'fastleader.minNotificationInterval': 200, leaderConnectDelayDuringRetryMs: 100 }
const IN_TICKS = { minSessionTimeout: -1, maxSessionTimeout: -1, 'baton.server.syncLimitMs': 0 }

test.each([
  ['the site files', [...SITE_SETTINGS, ...HADOOP_SETTINGS], useNameNodes, {}],
  ['one server', SERVER_SETTINGS, keys => useEnsemble('b', keys), { standaloneEnabled: false }],
  ['two servers', SERVER_SETTINGS, keys => useEnsemble('bb', keys), { ...RETRIES, ...IN_TICKS }],
])('no duration of %s overflows a timer or a field', async (_, settings, use, others) => {
  const durations = settings.filter(({ unit }) => DURATION.test(unit))
  const keys = Object.fromEntries(durations.map(({ key }) => [key, String(INT32_MS_MAX)]))
  const output = await use({ ...keys, ...others })
  expect(output.join('\n')).not.toMatch(/Timeout\w+Warning|ERR_OUT_OF_RANGE/)
})
