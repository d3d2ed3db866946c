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

test.each([
  ['monitorHealth', ['nn1', 'nn2'], 'caller-denied', 0],
  [CONTROL_PROTOCOL, ['nn1', 'nn2'], 'caller-denied', 0],
  ['getServiceStatus', ['nn2'], 'caller-denied', 3],
  ['getServiceStatus', ['nn1'], 'not-let-in', 3],
])(
  'a denial of %s by %j and the JournalNodes is the one finding %s',
  async (call, ids, rule, code) => {
    const site = await startScriptedSite(server.address)
    for (const id of ids) site[id].failures.set(call, DENIAL)
    const { rc, stdout } = await site.baton(['status', '--json'], 'root')
    const [{ findings }] = JSON.parse(stdout).nameservices
    const others = findings.filter(
      one => one.fencingOf === undefined && one.rule !== 'fences-nothing',
    )
    const remedy = expect.stringContaining('sudo -u hdfs baton status')
    expect([rc, others]).toMatchObject([code, [{ rule, about: 'this user', remedy }]])
    const { stdout: text } = await site.baton(['status'], 'root')
    expect(text).not.toMatch(/NO ANSWER|UNHEALTHY|0 of 1 answer|\blogs?\b/)
  },
)
