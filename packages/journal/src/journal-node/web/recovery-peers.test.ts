import { Configuration, IpcClient } from '@baton/hadoop'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { simHttp } from '../../../../../test/simulated/worlds/journal/sim-http.ts'
import { NAMESPACE } from '../../../test/journal-world.ts'
import { startTestJournalNode } from '../../../test/test-journal-node.ts'
import { FetchError, httpFetch } from '../../edit-log/http-get.ts'
import { readJournalNodeConfig } from '../journal-config.ts'
import { UNKNOWN_HOST } from './daemon-hosts.ts'
import { RecoveryPeers } from './recovery-peers.ts'

const config = readJournalNodeConfig(
  Configuration.fromEntries([
    ['dfs.journalnode.edits.dir', '/edits'],
    ['dfs.journalnode.enable.sync', 'false'],
    ['dfs.namenode.shared.edits.dir', 'qjournal://jn2:8485;jn3:8485/j'],
  ]),
)

/** Runs `use` on jn1, beside a formatted jn2 with `options`. jn3 is down. */
async function besidePeer(options, use) {
  const sim = new Simulation({ seed: 1 })
  sim.host('jn3')
  let isUp = false
  sim.host('jn2').spawn('journalnode', async runtime => {
    const startHttp = simHttp(runtime.network)
    const node = await startTestJournalNode({ runtime, config, startHttp, ...options })
    const request = { nsInfo: NAMESPACE, force: true }
    await (await node.journal('j', undefined)).call({ method: 'format', request }, 'a test')
    isUp = true
  })
  await sim.runUntil(() => isUp)
  const results = []
  sim.host('jn1').spawn('journalnode', async runtime => {
    const client = new IpcClient(runtime, { user: 'hdfs' })
    results.push(
      await use({ runtime, config, client, fetch: httpFetch(runtime), version: '1.0.0' }),
    )
  })
  await sim.runUntil(() => results.length > 0)
  return results[0]
}

test.each([
  ['this release', '1.0.0', false],
  ['another release', '0.9.0', true],
  ['Hadoop', '3.4.3, r9d50c68', true],
])('whether a recovery opens its segment beside %s (%s) is %s', async (_, version, isOpen) => {
  const ask = parts => new RecoveryPeers(parts).mayComeWithoutLogin('j')
  expect(await besidePeer({ version }, ask)).toBe(isOpen)
})

test('a JournalNode whose address is unknown logs in, and downloads again', async () => {
  const steps = []
  const fetch = async () => {
    const isKnown = steps.includes('login')
    steps.push('download')
    if (!isKnown) throw new FetchError(`the caller ${UNKNOWN_HOST}`, 403)
  }
  const logIn = async link => {
    steps.push('login')
    link.close()
    throw new Error('the test has no KDC')
  }
  await besidePeer({}, parts =>
    new RecoveryPeers({ ...parts, fetch, logIn }).fetch('http://jn2:8480/getJournal?jid=j', {}),
  )
  expect(steps).toEqual(['download', 'login', 'download'])
})
