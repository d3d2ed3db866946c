/** What the steps do in situations that a single fault does not cause. */
import { expect, test } from 'vitest'
import { JOURNAL, ZNODE } from '../../../test/hadoop-host.ts'
import { BY_HAND, describeHosts, differences, remembering } from '../../../test/init-layouts.ts'
import { IN_UNITS, NEW_CLUSTER, setUp, type } from '../../../test/init-layouts.ts'
import { at, FOLDER } from '../../../test/simulated-hdfs.ts'
import { STATE_DIRECTORY } from './step.ts'

const before = remembering()

test('the restarted daemons and the new unit keep what their processes had inherited', async () => {
  const cluster = await before(BY_HAND, 'h2 undo')
  for (const kind of ['namenode', 'datanode'])
    expect(cluster.host('h1').daemon(kind)).toMatchObject({ attributes: { umask: '0077' } })
})

test("a key's secret file is only the account's, and the way back removes it", async () => {
  const cluster = setUp(BY_HAND)
  const host = cluster.host('h2')
  host.create(`${FOLDER}/plan.sh`, `${host.text(`${FOLDER}/plan.sh`)}SECRET_FILES=a.secret\n`)
  host.create(`${FOLDER}/a.secret`, 'hush\n', 0o600)
  await type(cluster, BY_HAND.steps)
  expect(describeHosts(cluster)).toContain('h2 /etc/baton/a.secret 1000:1000 600 hush\n')
  await type(cluster, BY_HAND.wayBack)
  expect(host.files.has('/etc/baton/a.secret')).toBe(false)
})

test('a step says what a restarted daemon has not kept', async () => {
  const cluster = await before(IN_UNITS, 'h9 prepare')
  cluster.host('h9').daemon('datanode').attributes = { umask: '0077' }
  const { text } = await cluster.run('h9 prepare')
  expect(text).toContain('The datanode has not kept the umask (0077 before, 0022 now)')
})

test("a new DataNode gets the limits of its account's login", async () => {
  const cluster = setUp(NEW_CLUSTER)
  await type(cluster, NEW_CLUSTER.steps)
  expect(cluster.host('h9').daemon('datanode').attributes).toEqual({ umask: '0027' })
})

test("the steps enable no unit in a unit's Also=, and the way back restores its own target", async () => {
  const cluster = setUp(IN_UNITS)
  const host = cluster.host('h2')
  const [units, secondary] = ['/etc/systemd/system', 'hadoop-hdfs-secondarynamenode.service']
  host.create(`${units}/hadoop-hdfs-namenode.service.d/site.conf`, 'Also=other.service')
  host.delete(`${units}/multi-user.target.wants/${secondary}`)
  host.create(`${units}/hadoop.target.wants/${secondary}`, '')
  const original = describeHosts(cluster)
  await type(cluster, [...IN_UNITS.steps, ...IN_UNITS.wayBack])
  expect(differences(original, describeHosts(cluster))).toEqual([])
})

test("Java's notice about JAVA_TOOL_OPTIONS goes to the journal from no new unit", async () => {
  const cluster = setUp(BY_HAND)
  const host = cluster.host('h2')
  host.exported = 'JAVA_TOOL_OPTIONS=-Dpassword=hush'
  const { operations } = await cluster.run('h2 prepare')
  expect(operations.find(one => one.startsWith('systemd-run'))).toContain('StandardError=null')
  expect(host.text('/etc/systemd/system/hadoop-hdfs-namenode.service')).toMatch(/ExecStart=.*2>>/)
})

test('the check names the directories that root will create, and no others', async () => {
  const { text } = await setUp(BY_HAND).run('h2 check')
  expect(text.match(/Root will create.*/g)).toEqual([`Root will create ${JOURNAL} for hdfs`])
})

test('a DataNode that fails with the new files returns with the earlier ones', async () => {
  const cluster = await before(IN_UNITS, 'h3 prepare')
  cluster.host('h3').create(`${FOLDER}/added/hdfs-site.xml`, 'This breaks the datanode.')
  const old = describeHosts(cluster)
  expect((await cluster.run('h3 prepare')).text).toContain('runs with its earlier files')
  expect(differences(old, describeHosts(cluster))).toEqual([])
})

test.each(['cp -a', 'daemon-reload', 'baton-journalnode'])(
  'the single NameNode serves again if every command with "%s" fails',
  async text => {
    const cluster = await before(BY_HAND, 'h1 convert')
    let hasStopped = false
    const { isDone } = await cluster.run('h1 convert', (_, what) => {
      hasStopped ||= what.includes('cp -a')
      return hasStopped && (what.includes(text) || what.includes('cp -a')) ? 'fails' : 'works'
    })
    expect([isDone, cluster.serves(), cluster.harm]).toEqual([false, true, ''])
    expect(cluster.host('h1').below(STATE_DIRECTORY).join()).not.toContain('backup')
  },
)

test.each([
  ['done/edits-shared', true],
  ['done/edits-shared', false],
  ['cp -a --parents', true],
  ['cp -a --parents', false],
])(
  'a conversion that was killed at "%s" never goes back after somebody has made nn1 active (controller runs: %s)',
  async (operation, hasController) => {
    const cluster = await before(IN_UNITS, 'h1 convert')
    await cluster.run('h1 convert', at(operation, 'killed'))
    expect((await cluster.run('h1 check')).text).toContain('has not reached its end')
    const host = cluster.host('h1')
    if (!cluster.isJournalFormatted()) cluster.shareEdits(host, false)
    for (const unit of ['hadoop-hdfs-namenode', 'baton-zkfc']) host.tellSystemd(['start', unit])
    cluster.settle()
    await type(cluster, ['h2 standby', 'h1 failover'])
    if (!hasController) {
      host.tellSystemd(['stop', 'baton-zkfc'])
      const unlisted = await cluster.run('h1 convert', at('journal ls', 'fails'))
      expect(unlisted.text).toContain('whether nn1 has been active')
    }
    const { operations } = await cluster.run('h1 convert')
    expect(operations.join()).not.toContain('-initializeSharedEdits')
    expect([cluster.harm, cluster.serves(), host.daemon('namenode').isHa]).toEqual(['', true, true])
  },
)

test('a killed conversion does not go back while the only JournalNode with later edits is down', async () => {
  const cluster = await before(BY_HAND, 'h1 convert')
  await cluster.run('h1 convert', at('done/edits-shared', 'killed'))
  const host = cluster.host('h1')
  for (const unit of ['hadoop-hdfs-namenode', 'baton-zkfc']) host.tellSystemd(['start', unit])
  cluster.settle()
  await type(cluster, ['h2 standby', 'h1 failover'])
  for (const name of ['h1', 'h2']) {
    for (const unit of ['baton-zkfc', 'hadoop-hdfs-namenode'])
      cluster.host(name).tellSystemd(['stop', unit])
    cluster.host(name).delete(`${JOURNAL}/ns/current/VERSION`)
  }
  cluster.host('h3').tellSystemd(['stop', 'baton-journalnode'])
  const { text } = await cluster.run('h1 convert')
  expect([cluster.harm, text]).toEqual(['', expect.stringContaining('whether nn1 has been active')])
})

test.each([
  ['an open segment', [{ startTxId: 8, endTxId: 8, isInProgress: true }]],
  ['a finalized segment', [{ startTxId: 8, endTxId: 10 }]],
  ['a second segment', [7, 8].map(txid => ({ startTxId: txid, endTxId: txid }))],
])('a repeated conversion does not format over %s of a writer in epoch 1', async (_, segments) => {
  for (const fateOf of [at('done/edits-shared', 'killed'), at('-initializeSharedEdits', 'fails')]) {
    const cluster = await before(BY_HAND, 'h1 convert')
    await cluster.run('h1 convert', fateOf)
    cluster.segments = segments
    const { operations } = await cluster.run('h1 convert')
    expect(operations.join()).not.toContain('-initializeSharedEdits')
    expect([cluster.harm, cluster.serves()]).toEqual(['', true])
  }
})

test('a repeated conversion formats no JournalNode that has not reported its epoch', async () => {
  const cluster = await before(BY_HAND, 'h1 convert')
  await cluster.run('h1 convert', at('done/edits-shared', 'killed'))
  let hasBackup = false
  const { operations } = await cluster.run('h1 convert', (_, what) => {
    hasBackup ||= what.includes('cp -a --parents')
    const verb = hasBackup && what.includes('journal ls') ? 'stop' : 'start'
    cluster.host('h3').tellSystemd([verb, 'baton-journalnode'])
    return 'works'
  })
  expect(operations.filter(one => one.includes(' -force'))).toEqual([])
  expect(cluster.serves()).toBe(true)
  await type(cluster, ['h1 convert'])
})

test('a new cluster never takes over a znode that has appeared since its check', async () => {
  const cluster = await before(NEW_CLUSTER, 'h1 start')
  cluster.znodes.add(ZNODE)
  for (const fateOf of [at('zkcli', 'fails'), undefined, undefined])
    expect((await cluster.run('h1 start', fateOf)).text).toContain('If the znode exists')
})

test("the standby's step advises a checkpoint if the journal lacks edits", async () => {
  const cluster = await before(BY_HAND, 'h2 standby')
  const host = cluster.host('h2')
  const run = host.run.bind(host)
  host.run = async (words, options) =>
    words.includes('-bootstrapStandby') ? { code: 6, stdout: '', stderr: '' } : run(words, options)
  expect((await cluster.run('h2 standby')).text).toContain('-saveNamespace')
})
