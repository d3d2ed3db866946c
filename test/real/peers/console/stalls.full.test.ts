/** Causes each stall in a real NameNode. JAVA_8_HOME and JAVA_21_HOME name the other JDKs. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { startChromium } from '../../../support/chromium.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { BATON } from '../../../support/paths.ts'
import { HEAVY_USER, startStallingCluster } from './stalling-cluster.ts'

const { JAVA_8_HOME, JAVA_21_HOME } = process.env
const QUICK = '-XX:TieredStopAtLevel=1'
const POLL = { interval: 2_000, timeout: 50_000 }
const SENTENCES = {
  groupLookups: 'all 10 handlers wait for group lookups',
  logging: 'all 10 handlers wait for logging',
  plugIn: 'for the namespace lock, which the operation mkdirs holds while it waits in Stalling',
  editLogSync: 'a sync of the edit log is slow',
  fullHeap: 'of the time collecting garbage, and its heap is 9',
}

const teardown = new Teardown()
let cluster, begin, readNews

function useCluster(setup) {
  beforeAll(async () => {
    ;({ cluster, begin, readNews } = await startStallingCluster(teardown, setup))
    await untilHealthy()
  })
  afterAll(() => teardown.run())
}

async function status(...flags) {
  const { exitCode, stdout, stderr } = await cluster.baton('status', flags)
  return `${exitCode} ${stdout}${stderr}`
}
const firstLine = async (...flags) => (await status(...flags)).split('\n')[0]
const history = async () => JSON.parse((await cluster.baton('history', ['--json'])).stdout)
const untilHealthy = () =>
  vi.waitFor(async () => expect(await status()).toMatch(/^0 mycluster: nn\d is active\. /), POLL)

/** Ends the stall when the test ends, and checks that the alarm ends too. */
function cause(kind, id = 'nn1') {
  const end = begin[kind](id)
  onTestFinished(async () => {
    end()
    await untilHealthy()
  })
}

async function expectStall(sentence, ...flags) {
  let line
  await expect.poll(async () => (line = await firstLine(...flags)), POLL).toContain(sentence)
  expect(line).toMatch(/^1 mycluster: nn\d is active, but has .* for \d+ s: /)
}

async function openConsole() {
  const server = teardown.start({
    name: 'console',
    command: [...BATON, 'console', '--http', '127.0.0.1:0'],
    logFile: join(cluster.directory, 'logs/console.log'),
    env: { HADOOP_CONF_DIR: cluster.configuration },
  })
  const url = await until('the console listens', () => /http:\S+/.exec(server.log)?.[0])
  const browser = await startChromium()
  onTestFinished(() => Promise.all([browser.close(), server.stop()]))
  const page = await browser.newPage()
  await page.goto(url)
  return page
}

const RELEASES = {
  'Hadoop 2.10 on Java 8': {
    ...{ release: '2.10.2', javaHome: JAVA_8_HOME },
    javaFlags: [QUICK, '-XX:+UseConcMarkSweepGC', '-Xmn16m', '-XX:+StartAttachListener'],
  },
  'G1 on Java 21, with service and lifeline ports': {
    ...{ javaHome: JAVA_21_HOME, hasPorts: true },
    javaFlags: [QUICK, '-XX:+UseG1GC'],
  },
}

for (const [name, setup] of Object.entries(RELEASES)) {
  describe.skipIf(!setup.javaHome)(name, () => {
    useCluster(setup)

    test.each(Object.keys(SENTENCES))('status and a notification name the cause %s', async kind => {
      cause(kind)
      await expectStall(SENTENCES[kind])
      await expect.poll(readNews).toContain(SENTENCES[kind])
    })

    test('the history and the console have one entry for each stall, and no failover', async () => {
      const { stalls, changes } = await history()
      expect(stalls.map(one => one.cause).reverse()).toEqual(Object.keys(SENTENCES))
      expect(stalls.filter(one => one.end !== 'seen' || one.durationMs < 10_000)).toEqual([])
      expect(changes).toHaveLength(1)
      const page = await openConsole()
      await page.locator('.stalls summary').click()
      expect(await page.locator('.stalls li').last().innerText()).toContain(SENTENCES.groupLookups)
      expect(await page.locator('.lane .stall').count()).toBe(stalls.length)
      expect(await page.locator('.lanes').innerText()).toContain('marks the stalls')
      // The console adds its configuration to each command, so that the reader can paste it.
      const advice = stalls[0].advice.replace(
        'baton switchover',
        `baton --conf ${cluster.configuration} switchover`,
      )
      expect(await page.locator('.stalls li').first().innerText()).toContain(advice)
    })

    test("the standby's nearly full heap is a warning", async () => {
      cause('nearlyFullHeap', 'nn2')
      await expect.poll(status, POLL).toMatch(/^0 [^]*WARNING nn2: its heap is \d+ % full after/)
    })

    test.runIf(setup.hasPorts)('a switchover is possible, but does not repair LDAP', async () => {
      cause('groupLookups')
      await expectStall(SENTENCES.groupLookups)
      expect(await cluster.baton('switchover', ['nn2'])).toMatchObject({ exitCode: 0 })
      onTestFinished(begin.newUsers('nn2'))
      await expectStall('nn2 is active, but has served no client')
      const { stdout } = await cluster.baton('explain', [])
      expect(stdout).toMatch(RegExp(`nn1 had stalled since .*: ${SENTENCES.groupLookups}`))
    })
  })
}

describe('with more handlers than clients', () => {
  useCluster({ hasPorts: true, hdfs: { 'dfs.namenode.handler.count': '200' } })

  test.each([
    ['logging', '40 of 200 handlers wait for logging'],
    ['groupLookups', '20 of 200 handlers wait for group lookups'],
  ])('the controller names the cause %s', async (kind, sentence) => {
    cause(kind)
    await expectStall(sentence)
    expect((await cluster.baton('explain', ['--why-not'])).stdout).toContain(sentence)
  })
})

describe('with FairCallQueue', () => {
  const core = {
    'ipc.callqueue.impl': 'org.apache.hadoop.ipc.FairCallQueue',
    'ipc.scheduler.impl': 'org.apache.hadoop.ipc.DecayRpcScheduler',
  }
  useCluster({ hasPorts: true, core })

  test('the wait of the only user is a stall, although the controller is served at once', async () => {
    cause('slowCalls')
    await expectStall(`the calls of ${JSON.stringify(HEAVY_USER)} wait in FairCallQueue`)
    // If a writer waits for the lock during the dump, most handlers queue behind that writer.
    await expectStall('in StallingAttributes.getAttributes')
  })
})

describe("with Hadoop's controllers and backoff", () => {
  const core = { 'ipc.backoff.enable': 'true', 'ipc.server.handler.queue.size': '2' }
  useCluster({ controller: 'java', hasPorts: true, core })

  test('status and the console see a stall, and only the flag takes a thread dump', async () => {
    const dumpCount = () => cluster.nameNodes.get('nn1').log.split('jsp requested').length - 1
    const before = dumpCount()
    const page = await openConsole()
    cause('logging')
    await expectStall('the cause is unknown; it rejects calls as too busy')
    await expect.poll(() => page.locator('h1').innerText()).toContain('has served no client')
    expect(await page.locator('.part.missing .state').allInnerTexts()).toContainEqual(
      expect.stringMatching(/nn1\s+active, stalled/),
    )
    expect(dumpCount()).toBe(before)
    await expectStall(SENTENCES.logging, '--thread-dump')
    await expect.poll(dumpCount).toBe(before + 1)
  })

  test('a switchover refuses while the edit log stalls, and nobody is fenced', async () => {
    cause('editLogSync')
    await expectStall('a sync of the edit log is slow, and it is unknown at which disk')
    const { exitCode, stdout } = await cluster.baton('switchover', [])
    expect(stdout).toMatch(/NO {3}step-down of nn1 +not while it stalls[^]*nn2 --allow-fencing/)
    expect(exitCode).toBe(1)
    expect(await firstLine()).toContain('nn1 is active')
  })

  test.each([
    ['plugIn', 'for the namespace lock, which an unknown operation holds'],
    ['fullHeap', 'collecting garbage'],
  ])('the ports reveal the cause %s', async (kind, sentence) => {
    cause(kind)
    await expectStall(sentence)
  })
})

describe.skipIf(!hasKdc())('with Kerberos, and a full queue that blocks logins', () => {
  useCluster({ hasKerberos: true, hasPorts: true, core: { 'ipc.server.handler.queue.size': '2' } })

  test('the controller names the cause, and so does status without it', async () => {
    cause('logging')
    await expectStall(SENTENCES.logging)
    await cluster.controllers.get('nn2').stop()
    await cluster.controllers.get('nn1').kill()
    onTestFinished(() => ['nn1', 'nn2'].forEach(id => cluster.startController('baton', id)))
    await expectStall(SENTENCES.logging, '--thread-dump')
  })
})
