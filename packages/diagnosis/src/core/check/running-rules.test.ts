import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { judgeRunning } from './running-rules.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

test('if no daemon answers, check has one notice, which names --offline and baton status', () => {
  const silent = port => ({ address: `node1:${port}`, silence: 'it refuses connections' })
  const status = {
    nameservice: 'c',
    nameNodes: [{ id: 'nn1', state: null, controller: null, software: {}, ...silent(8020) }],
    journalNodes: [silent(8485)],
    coordinationServers: [silent(2181)],
    namedNodes: [],
    findings: [],
  }
  const site = { conf: Configuration.fromEntries([]) }
  const running = {
    site,
    statuses: [status],
    servers: [],
    zooCfgs: [],
    clocks: [],
    unreadableClocks: [],
    log4j: '',
  }
  expect(asPiped(judgeRunning(running))).toMatchObject([
    {
      rule: 'nothing-answers',
      severity: 'notice',
      remedy: expect.stringMatching(/--offline.*should be running, see baton status/),
    },
  ])
})

test("a server's limits apply to the session time-out of each nameservice", () => {
  const key = 'ha.zookeeper.session-timeout.ms.logs'
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'sales,logs'],
    ['dfs.ha.namenodes.sales', 'nn1,nn2'],
    ['dfs.ha.namenodes.logs', 'nn1,nn2'],
    [key, '60000'],
  ])
  const servers = [{ address: 'zk1:2181', values: new Map([['maxSessionTimeout', '40000']]) }]
  const none = { statuses: [], zooCfgs: [], clocks: [], unreadableClocks: [], log4j: '' }
  const found = judgeRunning({ site: { conf }, servers, ...none })
  expect(found.filter(({ rule }) => rule === 'session-time-out-running')).toMatchObject([{ key }])
})
