import { describe, expect, test } from 'vitest'
import { cmd } from '@baton/runtime'
import { FakeCluster } from '../../test/fake-cluster.ts'

const ADOPTED = [
  'journalnode:baton:baton-journalnode.service',
  'server:baton:baton-server.service',
  'namenode:java:hadoop-hdfs-namenode.service',
  'zkfc:baton:baton-zkfc.service',
]
const UNDO = { isUndo: true }
const stateOf = (cluster: FakeCluster) => [cluster.daemons(), new Map(cluster.host.files)]

describe.each(['hand', 'units', 'runuser'] as const)(
  'with daemons that were started by %s',
  how => {
    test('the way back restores every daemon and file, also after a reboot', async () => {
      const cluster = new FakeCluster(how)
      const before = stateOf(cluster)
      await cluster.adopt()
      expect(cluster.daemons()).toEqual(ADOPTED)
      expect((await cluster.plan()).steps).toEqual([])
      cluster.host.reboot()
      expect(cluster.daemons()).toEqual(ADOPTED)
      await cluster.adopt(UNDO)
      expect(stateOf(cluster)).toEqual(before)
      expect([...cluster.host.directories].filter(path => path.includes('baton'))).toEqual([])
    })

    test("if Baton's daemon exits, the Java daemon runs again, and no later part is touched", async () => {
      const cluster = new FakeCluster(how)
      const before = stateOf(cluster)
      cluster.host.crashes = /baton/
      await expect(cluster.adopt()).rejects.toThrow(
        `The JournalNode has exited after its start. See ${cmd`journalctl -u baton-journalnode.service`}. The previous JournalNode runs as before.`,
      )
      expect(stateOf(cluster)).toEqual(before)
    })

    test("if the Java daemon exits on the way back, Baton's runs again and stays adopted", async () => {
      const cluster = new FakeCluster(how)
      await cluster.adopt()
      const before = stateOf(cluster)
      cluster.host.crashes = /FailoverController/
      await expect(cluster.adopt(UNDO)).rejects.toThrow('baton-zkfc.service runs again')
      expect(stateOf(cluster)).toEqual(before)
    })
  },
)

test('a daemon that runs but never counts is replaced again, unless it is a NameNode', async () => {
  const cluster = new FakeCluster()
  const before = stateOf(cluster)
  cluster.changes.zk1 = { fault: 'is not in a quorum' }
  await expect(cluster.adopt({ parts: ['server'] })).rejects.toThrow('is not ready after 60 s')
  expect(stateOf(cluster)).toEqual(before)

  cluster.changes.nn1 = { fault: 'is in safe mode' }
  await expect(cluster.adopt({ parts: ['namenode'] })).rejects.toThrow('same command')
  const pids = cluster.host.running.map(({ pid }) => pid)
  cluster.changes.nn1 = {}
  await cluster.adopt({ parts: ['namenode'] })
  expect(cluster.host.running.map(({ pid }) => pid)).toEqual(pids)
  expect(cluster.daemons()).toContain(ADOPTED[2])
})

const SILENT = { state: undefined, fault: 'does not report its state' }
const REFUSING = { isRefusing: true, fault: 'does not report its state' }

test.each([
  ['namenode', 'stays', 'unreadable'],
  ['journalnode', 'stays', 'unreadable'],
  ['namenode', 'stays', { nn1: SILENT, nn2: { state: 'standby' } }],
  ['namenode', 'stays', { nn1: { controller: { holdsLock: true } } }],
  ['journalnode', 'stays', { jn1: REFUSING, jn2: REFUSING }],
  ['namenode', 'is replaced', { nn1: SILENT }],
  ['journalnode', 'is replaced', { jn1: SILENT, jn2: SILENT }],
] as const)(
  'after a failed start, a running %s %s if the state is %j',
  async (part, outcome, state) => {
    const cluster = new FakeCluster()
    const { host } = cluster
    host.beforeChange = what => {
      if (!what.startsWith('systemctl start')) return
      host.systemctl('start', what.split(' ')[2])
      if (state === 'unreadable') cluster.view = async () => ({ failure: 'the KDC is silent' })
      else Object.assign(cluster.changes, state)
      throw new Error('an accident')
    }
    await expect(cluster.adopt({ parts: [part] })).rejects.toThrow('an accident')
    expect(cluster.daemons().some(one => ADOPTED.includes(one))).toBe(outcome === 'stays')
  },
)

test('a repeated undo continues to wait until the Java daemon counts', async () => {
  const cluster = new FakeCluster()
  const before = stateOf(cluster)
  await cluster.adopt()
  cluster.changes.jn1 = { lastTxid: 7 }
  await expect(cluster.adopt(UNDO)).rejects.toThrow('is not ready')
  await expect(cluster.adopt(UNDO)).rejects.toThrow('is not ready')
  cluster.changes.jn1 = {}
  await cluster.adopt(UNDO)
  expect(stateOf(cluster)).toEqual(before)
})

test('the way back finishes while HDFS is stopped', async () => {
  const cluster = new FakeCluster()
  const before = stateOf(cluster)
  await cluster.adopt()
  cluster.host.running = cluster.host.running.filter(({ args }) => args.includes('server'))
  Object.assign(cluster.changes, { nn1: SILENT, nn2: SILENT, jn1: { lastTxid: 7 } })
  await cluster.adopt(UNDO)
  expect(stateOf(cluster)).toEqual(before)
})

test("if systemd keeps restarting the Java daemon on the way back, Baton's runs again", async () => {
  const cluster = new FakeCluster('units')
  await cluster.adopt({ parts: ['journalnode'] })
  const before = stateOf(cluster)
  cluster.rollEdits = async () =>
    cluster.host.systemctl('restart', 'hadoop-hdfs-journalnode.service')
  await expect(cluster.adopt(UNDO)).rejects.toThrow('baton-journalnode.service runs again')
  expect(stateOf(cluster)).toEqual(before)
})

test('a JournalNode is not stopped if a roll shows that another one takes no edits', async () => {
  const cluster = new FakeCluster()
  cluster.rollEdits = async () => (cluster.changes.jn2 = { fault: 'lacks edits' })
  await expect(cluster.adopt()).rejects.toThrow('The JournalNode was not stopped')
})

test('a JournalNode that does not tell its txid counts when it has written to an open segment', async () => {
  const cluster = new FakeCluster()
  const { host } = cluster
  const segment = '/journal/current/edits_inprogress_7'
  host.put(segment, '')
  cluster.changes.jn1 = { ...REFUSING, lastTxid: undefined }
  cluster.rollEdits = async () => {
    host.links.set(`/proc/${host.running.at(-1).pid}/fd/5`, segment)
    if (host.now() > 10_000) host.modifiedAtMs.set(segment, host.now())
  }
  await cluster.adopt({ parts: ['journalnode'] })
  expect(host.now()).toBeGreaterThan(10_000)
})

test('a JournalNode counts only when it has received an edit after its start', async () => {
  const cluster = new FakeCluster()
  cluster.changes.jn1 = { lastTxid: 7 }
  await expect(cluster.adopt()).rejects.toThrow('has not received an edit yet')
})

test.each([
  ['a failover to this host', ({ changes }) => (changes.nn1 = { state: 'active' }), 'zkfc'],
  [
    'the loss of another JournalNode',
    ({ changes }) => (changes.jn2 = { fault: 'is down' }),
    'journalnode',
  ],
  ['the loss of the lock', cluster => (cluster.locked = { holder: 'host2', znodes: [] }), 'server'],
] as const)('after %s since the plan, nothing is stopped', async (_, happen, part) => {
  const cluster = new FakeCluster()
  const before = [...cluster.host.running]
  const adopted = cluster.adopt({ parts: [part], accepted: ['no-restart'] }, () => happen(cluster))
  await expect(adopted).rejects.toThrow('was not stopped')
  expect(cluster.host.running).toEqual(before)
})

test('secrets of a daemon reach only files that root alone can read', async () => {
  const cluster = new FakeCluster('hand', ['-Dpassword=hush'])
  cluster.host.put('/etc/hadoop/hdfs-site.xml', '<value>${password}</value>')
  const { steps, warnings } = await cluster.plan()
  const files = steps
    .flatMap(({ adoption }) => adoption.files)
    .filter(({ text }) => text.includes('hush'))
  expect(files.map(({ path, mode }) => `${path} ${mode.toString(8)}`)).toEqual([
    '/etc/baton/adopted-journalnode.env 600',
    '/etc/baton/adopted-server.env 600',
    '/etc/baton/10-baton-adopt-namenode.env 600',
    '/etc/baton/adopted-zkfc.env 600',
  ])
  expect([steps.map(({ text }) => text), warnings].join()).not.toContain('hush')
  await cluster.adopt()
  const { args, env } = cluster.host.running.at(-1)
  expect([args[3], env.BATON_VALUE_1]).toEqual([
    expect.stringContaining('{env.BATON_VALUE_1}'),
    'hush',
  ])
})

test.each(['start', 'stop', 'restart'])(
  "the way back starts Java although systemd does a %s of Baton's failing daemon after the plan",
  async verb => {
    const cluster = new FakeCluster()
    const before = stateOf(cluster)
    await cluster.adopt()
    const act = (word: string) => cluster.host.systemctl(word, 'baton-journalnode.service')
    if (verb === 'start') act('stop')
    await cluster.adopt(UNDO, () => act(verb))
    expect(stateOf(cluster)).toEqual(before)
  },
)

test('the way back does not stop a NameNode that has started and become active since the plan', async () => {
  const cluster = new FakeCluster()
  await cluster.adopt({ parts: ['namenode'] })
  cluster.host.systemctl('stop', 'hadoop-hdfs-namenode.service')
  const undone = cluster.adopt({ ...UNDO, parts: ['namenode'] }, () => {
    cluster.host.systemctl('start', 'hadoop-hdfs-namenode.service')
    cluster.changes.nn1 = { state: 'active' }
  })
  await expect(undone).rejects.toThrow('was not stopped')
  expect(cluster.daemons()).toContain(ADOPTED[2])
})

test('neither the unit nor the way back repeats an option such as -upgrade', async () => {
  const cluster = new FakeCluster()
  const { host } = cluster
  const [{ args }] = host.running.splice(2, 1)
  host.spawn([...args, '-D', 'a=b', '-rollingUpgrade', 'rollback'])
  for (const isUndo of [false, true]) {
    await cluster.adopt({ parts: ['namenode'], isUndo })
    expect(host.running.at(-1).args).toEqual([...args, '-D', 'a=b'])
  }
})

test.each(['\n', '\r'])("a daemon's %j begins no line of a unit", async end => {
  const cluster = new FakeCluster()
  const text = `/a${end}User=root`
  cluster.host.running = cluster.host.running.map(one => ({
    ...one,
    cwd: text,
    args: one.args.toSpliced(1, 0, `-Dhadoop.tmp.dir=${text}`),
  }))
  const files = (await cluster.plan()).steps.flatMap(({ adoption }) => adoption.files)
  const units = files.filter(({ path }) => path.includes('/systemd/'))
  expect(units.filter(one => /^User=root/m.test(one.text))).toEqual([])
  expect(units).toHaveLength(5)
})
