/** The way back from each stage of a conversion. `refusals.slow.test.ts` has most of its refusals. */
import { expect, test } from 'vitest'
import { CONF, HDFS, JOURNAL, NAME, ZNODE } from '../../../test/hadoop-host.ts'
import { BY_HAND, describeHosts, differences, remembering } from '../../../test/init-layouts.ts'
import { IN_UNITS, setUp, type } from '../../../test/init-layouts.ts'
import { at, type SimulatedHdfs } from '../../../test/simulated-hdfs.ts'
import { STATE_DIRECTORY } from './step.ts'

const before = remembering()

function stopAll(cluster: SimulatedHdfs, ...names: readonly string[]): void {
  for (const name of names) cluster.host(name).running = []
}

test.each([BY_HAND, IN_UNITS])(
  'with daemons that were started $start, the way back keeps what nn2 has written',
  async layout => {
    const cluster = setUp(layout)
    const original = describeHosts(cluster)
    await type(cluster, [...layout.hosts.map(host => `${host} check`), 'h1 undo'])
    expect(differences(original, describeHosts(cluster))).toEqual([])
    await type(cluster, [...layout.steps, ...layout.wayBack])
    expect(differences(original, describeHosts(cluster))).toEqual([])
    expect([cluster.harm, cluster.serves()]).toEqual(['', true])
    if (layout.hasOwnZooKeeper) expect([...cluster.znodes]).toEqual([])
    for (const host of cluster.hosts)
      for (const path of [
        '/var/lib/baton-zkfc',
        '/var/lib/baton-server/version-2',
        STATE_DIRECTORY,
      ])
        expect(host.has(path), `${host.name}:${path}`).toBe(false)
  },
)

test('nn1 leaves safe mode again if the way back cannot stop its controller', async () => {
  const cluster = await before(BY_HAND, 'h1 undo')
  const { isDone } = await cluster.run('h1 undo', at('--now baton-zkfc', 'fails'))
  expect([isDone, cluster.serves(), cluster.harm]).toEqual([false, true, ''])
})

test('after a kill, no step ends the safe mode of a NameNode that has been restarted since', async () => {
  const cluster = await before(IN_UNITS, 'h1 undo')
  await cluster.run('h1 undo', at('-saveNamespace', 'killed'))
  const host = cluster.host('h1')
  const { pid } = host.daemon('namenode')
  host.reboot()
  cluster.settle()
  Object.assign(host.daemon('namenode'), { pid, isInSafeMode: true })
  expect((await cluster.run('h1 undo')).text).toContain('is in safe mode')
  expect(cluster.serves()).toBe(false)
})

test('the way back works if no NameNode has become active', async () => {
  const cluster = await before(IN_UNITS, 'h1 convert')
  const { text } = await cluster.run('h1 convert', at('--now baton-zkfc', 'fails'))
  expect(text).toContain('HDFS MAY STILL BE DOWN')
  await type(cluster, IN_UNITS.wayBack)
  expect([cluster.harm, cluster.serves()]).toEqual(['', true])
})

test('the way back asks for site files if a DataNode would be left without any', async () => {
  const cluster = setUp(BY_HAND)
  const host = cluster.host('h9')
  host.running = []
  host.delete(`${CONF}/hdfs-site.xml`)
  await type(cluster, [...BY_HAND.steps, 'h2 undo', 'h1 undo'])
  await type(cluster.copy(), ['h9 undo'])
  host.spawn([HDFS, 'datanode'])
  expect((await cluster.run('h9 undo')).text).toContain('had no site files')
  host.create(`${STATE_DIRECTORY}/before${CONF}/hdfs-site.xml`, '<name>fs.defaultFS</name>')
  await type(cluster, ['h9 undo'])
})

test("the way back leaves a name directory alone that the standby's step has not filled", async () => {
  const cluster = await before(BY_HAND, 'h2 standby')
  await cluster.run('h2 standby', at('-bootstrapStandby', 'fails'))
  cluster.host('h2').format(7)
  await type(cluster, ['h2 undo'])
  expect(cluster.host('h2').text(`${NAME}/current/fsimage`)).toBe('7')
})

test('a host that no step has changed keeps its daemons', async () => {
  const cluster = setUp(BY_HAND)
  const { text, operations } = await cluster.run('h9 undo')
  expect(text).toContain('No step has changed this host')
  expect(operations.join()).not.toContain('kill')
})

test("nn2's host hands over with the operator's consent only, and rolls the edits before it stops", async () => {
  for (const option of ['', ' --allow-differences']) {
    const { operations } = await (await before(BY_HAND, 'h2 undo')).run(`h2 undo${option}`)
    expect(operations.filter(one => /switchover|rollEdits|--now baton-zkfc/.test(one))).toEqual([
      `baton switchover nn1 --reason back to a single NameNode${option}`,
      `${HDFS} dfsadmin -Dipc.client.rpc-timeout.ms=0 -Dipc.client.ping=true -fs hdfs://h1:8020 -rollEdits`,
      'systemctl disable --now baton-zkfc',
    ])
  }
})

test('a stopped nn2 keeps its data while nn1 is not active', async () => {
  const cluster = await before(IN_UNITS, 'h2 undo')
  stopAll(cluster, 'h1', 'h2')
  expect((await cluster.run('h2 undo')).isDone).toBe(false)
  expect(cluster.host('h2').has(`${NAME}/current`)).toBe(true)
})

test.each([
  ['zkcli -server z7:2181 delete', false],
  ['zkcli', true],
])('if every "%s" fails, the undo on nn2\'s host is done: %s', async (text, isDone) => {
  const cluster = await before(IN_UNITS, 'h2 undo')
  expect((await cluster.run('h2 undo', at(text, 'fails'))).isDone).toBe(isDone)
})

test.each([
  ['release 0.7.0 has made', 'bootstrapping'],
  ['a kill has left unfinished', 'bootstrapped'],
])('the way back sets aside a copy of the namespace that %s', async (_, missingMark) => {
  const cluster = await before(IN_UNITS, 'h1 failover')
  cluster.host('h2').delete(`${STATE_DIRECTORY}/done/${missingMark}`)
  await type(cluster, ['h2 undo'])
  expect(cluster.host('h2').has(`${NAME}/current`)).toBe(false)
})

test.each([
  ['h1 convert', ['h3'], true],
  ['h2 standby', ['h3'], false],
  ['h1 failover', ['h1'], false],
])(
  'before "%s" and with %s down, nn2\'s host may stop its JournalNode: %s',
  async (line, down, may) => {
    const cluster = await before(BY_HAND, line)
    stopAll(cluster, ...down)
    const { isDone, text } = await cluster.run('h2 undo')
    expect([isDone, text.includes('this step stops one of the others')]).toEqual([may, !may])
  },
)

test("after a conversion that has failed early, the NameNode and another cluster's data stay", async () => {
  const cluster = await before(IN_UNITS, 'h1 convert')
  await cluster.run('h1 convert', at('--offline', 'fails'))
  const host = cluster.host('h1')
  const { pid } = host.daemon('namenode')
  const foreign = [`${JOURNAL}/ns`, '/var/lib/baton-server/version-2', '/var/lib/baton-zkfc']
  for (const path of foreign) host.makeDirectory(path)
  cluster.znodes.add(ZNODE)
  await type(cluster, ['h2 undo', 'h1 undo'])
  expect(foreign.filter(path => !host.has(path))).toEqual([])
  expect([host.daemon('namenode').pid, [...cluster.znodes]]).toEqual([pid, [ZNODE]])
})

test.each([
  ['no JournalNode answers', cluster => stopAll(cluster, 'h3', 'h4', 'h5')],
  [
    'a kill has lost the mark',
    cluster => cluster.host('h1').delete(`${STATE_DIRECTORY}/done/edits-shared`),
  ],
  [
    'one JournalNode has missed that',
    ({ lagging, segments }) =>
      lagging.set('h3', { writerEpoch: 1, segments: segments.slice(0, 1) }),
  ],
  [
    'it has written in epoch 1',
    cluster => Object.assign(cluster, { epoch: 1, segments: cluster.segments.slice(-1) }),
  ],
])('a stopped nn1 that has been active does not become single if %s', async (_, change) => {
  const cluster = await before(IN_UNITS, 'h1 undo')
  stopAll(cluster, 'h1')
  change(cluster)
  expect((await cluster.run('h1 undo')).text).toContain('may lack the latest changes')
})

test('the undo on the first host ends only when HDFS has left safe mode', async () => {
  const { operations } = await (await before(BY_HAND, 'h1 undo')).run('h1 undo')
  expect(operations.join()).toContain('hdfs://h1:8020 -safemode wait')
})

test.each([
  ['h2 undone', 'this host has no step "undone"'],
  ['h2 check --allow-differences', 'only the step undo has an option'],
])('the mistaken command "%s" is told that %s', async (command, message) => {
  expect(await setUp(BY_HAND).run(command)).toMatchObject({
    isDone: false,
    text: expect.stringContaining(message),
  })
})
