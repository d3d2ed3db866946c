import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers/promises'
import { NameserviceWatch } from '@baton/diagnosis/status'
import { ControlClient } from '@baton/zkfc'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { SwitchoverQueries } from '../../../diagnosis/src/collector/name-nodes/switchover-queries.ts'
import { Gauge } from '../../../drill/src/node/gauge.ts'
import { DrillLock } from '../../../drill/src/only-drill.ts'
import { WebHdfs } from '../../../drill/src/web-hdfs.ts'
import { ScriptedCluster } from '../../test/haadmin/scripted-cluster.ts'
import { run } from '../../test/test-io.ts'

let cluster: ScriptedCluster
beforeAll(async () => void (cluster = await ScriptedCluster.start()))
afterAll(() => cluster.stop())
afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

function statusWith({ outcome = 'ready', standby = {} }) {
  const healthy = {
    ...{ isReady: true, isHealthy: true, isInSafeMode: false, lastTxid: 7, behindTxns: 0 },
    takeover: { isPossible: true, obstacles: [], isConfirmed: true },
    controller: { isAlive: true, lock: null, software: { implementation: 'baton' } },
  }
  return {
    ...{ nameservice: 'mycluster', verdict: { outcome }, findings: [], hostLoss: null },
    nameNodes: [
      { ...healthy, id: 'nn1', address: 'nn1:8020', state: 'active' },
      { ...healthy, id: 'nn2', address: 'nn2:8020', state: 'standby', ...standby },
    ],
    coordinationServers: [{ address: 'zk1', mode: 'leader', zxid: '0x1' }],
    journalNodes: [{ address: 'jn1', lastTxid: 7, epoch: 1, faults: [] }],
  }
}

/** Lets the cluster report this state. Returns the stand-in for the step that causes the fault. */
function pretend(state) {
  const answer = (type, method, value) => vi.spyOn(type.prototype, method).mockResolvedValue(value)
  answer(NameserviceWatch, 'poll', statusWith(state))
  answer(SwitchoverQueries, 'askIsSaving', state.isSaving ?? false)
  answer(ControlClient, 'resume', { kind: 'answered' })
  answer(WebHdfs, 'probe', undefined)
  for (const method of ['makeDirectory', 'remove']) answer(WebHdfs, method, true)
  vi.spyOn(DrillLock, 'begin').mockResolvedValue({ end() {} })
  // Failed checks are repeated after a pause.
  vi.spyOn(timers, 'setTimeout').mockImplementation(() => timers.setImmediate())
  syncBuiltinESMExports()
  return answer(Gauge, 'measure', { broken: [] })
}

const DIFFERS = { standby: { differences: [{ kind: 'protection', text: 'no permissions' }] } }
const ALLOW = ['--allow-differences']

test.each([
  ['the cluster is ready', [], 0, {}],
  ['the operator does not agree', ALLOW, 1, { reply: 'n' }],
  ['the standby differs', [], 1, DIFFERS],
  ['the standby differs', ALLOW, 0, DIFFERS],
  ['a failover would not work', ALLOW, 1, { outcome: 'notReady' }],
  ['safe mode protects blocks', ALLOW, 1, { standby: { safeModeRisk: { text: 'some' } } }],
  ['the active NameNode cannot step down', ALLOW, 1, { isSaving: true }],
])('if %s, baton drill with %j exits with %i', async (_, flags, code, state) => {
  const causeFault = pretend(state)
  const argv = [
    ...cluster.argv(true),
    'drill',
    'switchover',
    '-ns',
    'mycluster',
    '--json',
    ...flags,
  ]
  const { rc, stderr } = await run(argv, { stdin: [state.reply ?? 'y'] })
  expect([rc, stderr.includes('Nothing was done')], stderr).toEqual([code, code === 1])
  expect(causeFault).toHaveBeenCalledTimes(code === 0 ? 1 : 0)
})
