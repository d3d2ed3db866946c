/** `baton ok-to-stop` on three hosts with two nameservices, which have stand-ins for NameNodes. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run, Teardown, until } from '../../support/child.ts'
import { NamespaceFabric } from '../../support/namespace-fabric.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'

const HOSTS = [1, 2, 3]
/** The first NameNode of each nameservice becomes active. The third host has only a standby. */
const NAME_NODES = [
  { nameservice: 'mycluster', id: 'nn1', host: 1, port: 8020 },
  { nameservice: 'logs', id: 'nn3', host: 2, port: 8030 },
  { nameservice: 'mycluster', id: 'nn2', host: 2, port: 8020 },
  { nameservice: 'logs', id: 'nn4', host: 3, port: 8030 },
]

test.runIf(process.getuid?.() === 0)('every nameservice must do without the host', async () => {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path, remove } = temporaryDirectory('ok-to-stop')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(HOSTS.length)
  teardown.add(() => fabric.close())
  const ip = (host: number) => fabric.clientAddress(host).host
  const at = (host: number, name: string) => join(path, `host${host}`, name)
  const invoke = (host: number, line: string) => ({
    command: fabric.command(host, [...BATON, ...line.split(' ')]),
    env: { HADOOP_CONF_DIR: at(host, 'conf') },
  })
  const baton = (host: number, line: string) => {
    const { command, env } = invoke(host, line)
    return run(command, { env, limitMs: 300_000 })
  }
  const succeed = (host: number, line: string) =>
    until(line, async () => (await baton(host, line)).exitCode === 0, { everyMs: 1_000 })
  const start = (host: number, name: string, line = name) =>
    teardown.start({ name, logFile: at(host, `${name}.log`), ...invoke(host, line) })
  const ask = async (host: number, words: string) => {
    const { exitCode, stdout, text } = await baton(host, `ok-to-stop --json ${words}`)
    const { isOk, obstacles } = JSON.parse(stdout)
    expect(exitCode, text).toBe(isOk ? 0 : 1)
    return obstacles
  }

  const journalNodes = HOSTS.map(host => {
    const servers = HOSTS.map(one => `server.${one}=${ip(one)}:2888:3888;2181\n`).join('')
    writeSite(at(host, 'conf'), {
      nameNodes: NAME_NODES.map(({ port, ...one }) => ({
        ...one,
        host: ip(one.host),
        ports: { rpc: port, http: port + 1, zkfc: port + 2 },
        directory: at(one.host, one.id),
      })),
      journalNodes: HOSTS.map(one => `${ip(one)}:8485`),
      ownJournalNode: {
        host: ip(host),
        ports: { rpc: 8485, http: 8480 },
        directory: at(host, 'edits'),
      },
      core: { 'ha.zookeeper.quorum': HOSTS.map(one => `${ip(one)}:2181`).join(',') },
      hdfs: {
        'dfs.nameservices': 'mycluster,logs',
        'dfs.namenode.shared.edits.dir': undefined,
        'dfs.ha.fencing.methods': 'shell(/bin/true)',
        'baton.zkfc.roll-edits': 'false',
        'baton.zkfc.state-dir': at(host, 'state'),
      },
      files: { 'zoo.cfg': `initLimit=10\nsyncLimit=5\ndataDir=${at(host, 'zk')}\n${servers}` },
    })
    mkdirSync(at(host, 'zk'))
    writeFileSync(at(host, 'zk/myid'), String(host))
    start(host, 'server', `server ${at(host, 'conf/zoo.cfg')}`)
    return start(host, 'journalnode')
  })
  const startNameNode = async ({ nameservice, id, host }, isFirst: boolean) => {
    const zkfc = `zkfc -D dfs.nameservice.id=${nameservice} -D dfs.ha.namenode.id=${id}`
    const nameNode = `reference-namenode --ns ${nameservice} --id ${id}`
    if (isFirst) await succeed(host, `${zkfc} -formatZK -force`)
    if (isFirst) await succeed(host, `${nameNode} --format`)
    start(host, id, nameNode)
    start(host, `zkfc-${id}`, zkfc)
  }
  await Promise.all(NAME_NODES.slice(0, 2).map(one => startNameNode(one, true)))
  expect(await ask(3, '--wait 200')).toEqual([])
  await Promise.all(NAME_NODES.slice(2).map(one => startNameNode(one, false)))
  await succeed(2, 'switchover -ns logs --dry-run')

  expect(await ask(2, 'all')).toMatchObject([
    { kind: 'active', nameservice: 'logs', remedy: expect.stringContaining('switchover -ns logs') },
  ])
  expect(await ask(2, 'journalnode zookeeper')).toEqual([])

  await journalNodes[0].stop()
  start(1, 'journalnode-again', 'journalnode')
  const segments = () =>
    readdirSync(at(2, 'edits/logs/current')).filter(name => /^edits/.test(name))
  const before = segments()
  const text = expect.stringContaining('was restarted')
  await expect
    .poll(() => ask(3, 'all'), { timeout: 200_000 })
    .toMatchObject([
      { kind: 'majority', nameservice: 'mycluster', text },
      { kind: 'majority', nameservice: 'logs', text },
    ])
  expect(segments()).toEqual(before)

  // A switchover begins a new segment, but only in its own nameservice.
  await succeed(2, 'switchover -ns logs')
  expect(await ask(2, 'all')).toMatchObject([{ kind: 'majority', nameservice: 'mycluster' }])
  const waiting = ask(1, '--wait 200')
  await succeed(2, 'switchover -ns mycluster')
  expect(await waiting).toEqual([])
})
