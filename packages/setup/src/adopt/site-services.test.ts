/** What the site's own services do on an adopted host, and on one that release 0.7.0 has adopted. */
import { describe, expect, test } from 'vitest'
import { FakeCluster, siteUnitOf } from '../../test/fake-cluster.ts'
import { javaCommand } from '../../test/fake-host.ts'
import { makeOverview } from './overview.ts'
import { PARTS } from './parts.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'

const NAME_NODE = siteUnitOf('namenode')
const IN_SITE_UNIT = `namenode:java:${NAME_NODE}`
const IN_OWN_UNIT = 'namenode:java:baton-namenode.service'
const dropInOf = ({ host }: FakeCluster, unit: string) =>
  host.files.get(`/etc/systemd/system/${unit}.d/10-baton-adopt.conf`)
const overviewOf = (cluster: FakeCluster, options = {}) =>
  makeOverview(cluster.host, cluster, true, options).then(asPiped)

test.each(['units', 'runuser', 'su'] as const)(
  'each old name stops and starts the adopted daemon (%s)',
  async how => {
    const cluster = new FakeCluster(how)
    await cluster.adopt()
    const adopted = cluster.daemons()
    for (const part of PARTS) {
      cluster.host.systemctl('stop', siteUnitOf(part))
      expect(cluster.daemons()).toEqual(adopted.filter(one => !one.startsWith(part)))
      cluster.host.systemctl('start', siteUnitOf(part))
      expect(cluster.daemons()).toEqual(adopted)
    }
  },
)

test('a service that requires ZooKeeper starts after the adoption, and runs through the undo', async () => {
  const cluster = new FakeCluster('units')
  cluster.host.addUnit('kafka.service', ['kafka'], 'Requires=zookeeper.service')
  await cluster.adopt()
  const adopted = cluster.daemons()
  cluster.host.systemctl('start', 'kafka.service')
  expect([cluster.host.isActive('kafka.service'), cluster.daemons()]).toEqual([true, adopted])
  const kafka = cluster.host.running.at(-1)
  const undo = () => cluster.adopt({ parts: ['server'], isUndo: true })
  const view = cluster.view.bind(cluster)
  cluster.view = identity => {
    if (!cluster.daemons()[1].includes('java')) return view(identity)
    cluster.view = view
    throw new Error("an accident after Java's start")
  }
  await expect(undo()).rejects.toThrow('baton-server.service runs again')
  await undo()
  expect(cluster.daemons()).toContain('server:java:zookeeper.service')
  expect(cluster.host.running).toContain(kafka)
})

test('the undo refuses while a service with BindsTo= would stop with the old name', async () => {
  const cluster = new FakeCluster('units')
  await cluster.adopt()
  cluster.host.addUnit('kafka.service', ['kafka'], 'BindsTo=zookeeper.service')
  cluster.host.systemctl('start', 'kafka.service')
  await expect(cluster.adopt({ isUndo: true })).rejects.toThrow(/^refused: .*kafka/)
})

test('a unit that has never run the daemon starts no Java, and its stop stops nothing', async () => {
  const cluster = new FakeCluster('units')
  cluster.host.addUnit('zookeeper-server.service', javaCommand('server'))
  await cluster.adopt()
  const running = [...cluster.host.running]
  for (const verb of ['start', 'stop']) {
    cluster.host.systemctl(verb, 'zookeeper-server.service')
    expect(cluster.host.running).toEqual(running)
  }
})

test('a start of an unused unit after a kill runs no second daemon, and keeps the way back', async () => {
  const first = new FakeCluster('hand')
  first.host.addUnit('zookeeper.service', javaCommand('server'))
  const before = first.daemons()
  let cluster: FakeCluster
  first.host.beforeChange = what => void (what.includes('kill -s') && (cluster = first.copy()))
  await first.adopt({ parts: ['server'] })
  cluster.host.systemctl('start', 'zookeeper.service')
  expect(cluster.daemons()).toEqual(before)
  for (const isUndo of [false, true]) await cluster.adopt({ parts: ['server'], isUndo })
  expect(cluster.daemons()).toEqual(before)
})

test("a controller's unit that is bound to the NameNode's is not forwarded", async () => {
  const cluster = new FakeCluster('units')
  cluster.host.addUnit(siteUnitOf('zkfc'), javaCommand('zkfc'), `BindsTo=${NAME_NODE}`)
  await expect(cluster.adopt({ parts: ['zkfc'] })).rejects.toThrow(/^refused: .* has BindsTo=/)
})

test("an adoption refuses if Baton's unit conflicts with the old one", async () => {
  const cluster = new FakeCluster('units')
  const path = '/etc/systemd/system/baton-server.service.d/site.conf'
  cluster.host.put(path, 'Conflicts=zookeeper.service')
  cluster.host.systemctl('daemon-reload')
  await expect(cluster.adopt()).rejects.toThrow(/^refused: .* has Conflicts=zookeeper/)
  cluster.host.files.delete(path)
  cluster.host.systemctl('daemon-reload')
  await cluster.adopt()
})

test('a forwarding unit drops the restart settings that systemd forbids in a oneshot', async () => {
  const cluster = new FakeCluster('units')
  await cluster.adopt({ parts: ['server'] })
  const text = cluster.host.files.get('/etc/systemd/system/zookeeper.service.d/zz-baton-adopt.conf')
  expect(text).toContain('\nRestart=no\nRestartForceExitStatus=\n')
})

test('the undo refuses if the program of a forwarding unit is gone', async () => {
  const cluster = new FakeCluster('units')
  await cluster.adopt()
  cluster.host.files.delete('/usr/bin/java')
  await expect(cluster.adopt({ isUndo: true })).rejects.toThrow(
    '/usr/bin/java, which does not exist',
  )
})

test('the NameNode of an init script keeps that unit, unless su takes it out of the unit', async () => {
  const [kept, moved] = [new FakeCluster('runuser'), new FakeCluster('su')]
  await kept.adopt()
  expect(kept.daemons()).toContain(IN_SITE_UNIT)
  expect(dropInOf(kept, NAME_NODE)).toMatch(/^Restart=on-failure$[^]*^SuccessExitStatus=143$/m)
  expect((await moved.plan()).warnings.join()).toContain('/etc/baton/10-baton-adopt-namenode.env')
  await moved.adopt()
  expect(moved.daemons()).toContain(IN_OWN_UNIT)
})

describe('a NameNode that was started outside its unit for an upgrade', () => {
  async function upgraded(flags: readonly string[] = []) {
    const cluster = new FakeCluster('units')
    await cluster.adopt()
    cluster.host.systemctl('stop', NAME_NODE)
    cluster.host.spawn([...javaCommand('namenode', flags), '-rollingUpgrade', 'started'])
    return cluster
  }

  test("returns to the site's unit, with the same files", async () => {
    const cluster = await upgraded()
    const filesOf = () => [...cluster.host.files].filter(([path]) => !path.endsWith('.json'))
    const before = filesOf()
    await cluster.adopt()
    expect([cluster.daemons()[2], filesOf()]).toEqual([IN_SITE_UNIT, before])
  })

  test('stays outside if the unit may start another Hadoop', async () => {
    const cluster = await upgraded(['-Dhadoop.home.dir=/opt/new'])
    await expect(cluster.adopt()).rejects.toThrow('may start another Hadoop')
  })

  test('starts outside again if the unit fails, and stays adopted', async () => {
    const cluster = await upgraded(['-Dnew'])
    cluster.host.crashes = /java org\S+NameNode/
    await expect(cluster.adopt()).rejects.toThrow('The previous NameNode runs as before')
    expect(cluster.host.running.at(-1).args).toContain('-Dnew')
    expect(dropInOf(cluster, NAME_NODE)).toContain('Restart=on-failure')
  })
})

test('a lost shell profile is named and written again, without a restart', async () => {
  const cluster = new FakeCluster('units')
  await cluster.adopt()
  const [profile, running] = [
    '/etc/hadoop/shellprofile.d/baton-units.sh',
    [...cluster.host.running],
  ]
  cluster.host.files.delete(profile)
  expect((await overviewOf(cluster)).daemons[0].outdated).toEqual([`${profile} is missing`])
  await cluster.adopt()
  expect([cluster.host.files.has(profile), cluster.host.running]).toEqual([true, running])
})

describe.each(['units', 'runuser'] as const)(
  'on a host that release 0.7.0 has adopted (%s)',
  how => {
    test('an adoption changes nothing, and says to undo and adopt again', async () => {
      const cluster = new FakeCluster(how).adoptAsRelease070(how)
      const { steps, refusals, warnings } = await cluster.plan()
      expect([steps, refusals]).toEqual([[], []])
      expect(warnings.map(asPiped)).toEqual(
        PARTS.map(part =>
          expect.stringMatching(`Undo the adoption and adopt again.* ${part} .*--undo`),
        ),
      )
    })

    test.each([PARTS, ...PARTS.map(part => [part])].map(parts => [parts]))(
      'the advised commands bring %s up to date',
      async parts => {
        const cluster = new FakeCluster(how).adoptAsRelease070(how, parts)
        const { next } = await overviewOf(cluster)
        const commands = [...next.matchAll(/baton adopt ([a-z ]+?)( --undo|"|$)/g)]
        expect(commands.map(([, , end]) => end === ' --undo')).toEqual([true, false])
        for (const [, names, end] of commands) {
          await cluster.adopt({
            parts: names.split(' '),
            isAll: false,
            isUndo: end === ' --undo',
            accepted: parts.includes('namenode') ? [] : ['no-restart'],
          })
        }
        const { daemons } = await overviewOf(cluster)
        const renewed = daemons.filter(({ part }) => parts.includes(part))
        expect(renewed).toMatchObject(parts.map(() => ({ isAdopted: true, outdated: [] })))
      },
    )
  },
)

test("the next step of the way back takes the active NameNode's host last, and then ends", async () => {
  const cluster = new FakeCluster()
  const next = async () => (await overviewOf(cluster, { isUndo: true })).next
  const isBaton = true
  Object.assign(cluster.changes, { jn3: { isBaton }, nn2: { controller: { isBaton } } })
  expect(await next()).toBe('On host3, run as root: baton adopt all --undo')
  cluster.changes.jn3 = {}
  expect(await next()).toMatch(/switchover"\. Then, on host2, run as root: baton adopt all --undo$/)
  cluster.changes.nn2 = {}
  expect(await next()).toMatch(/^Nothing is left to undo/)
  cluster.changes.jn3 = { isBaton: undefined }
  expect(await next()).toMatch(/^This host is done, but cannot see which software runs on host3\./)
})

test("if ZooKeeper's recorded command is outdated, the advice of the refusal completes the undo", async () => {
  const cluster = new FakeCluster('hand')
  const { host } = cluster
  await cluster.adopt({ parts: ['server'] })
  host.files.delete('/usr/bin/java')
  const { refusals } = await cluster.plan({ isUndo: true })
  expect(refusals[0].remedy).toMatch(/systemctl stop baton-server.*zkServer.sh start/)
  host.systemctl('stop', 'baton-server.service')
  const started = host.spawn(javaCommand('server').with(0, '/opt/new/java'))
  await cluster.adopt({ isUndo: true })
  expect(host.running).toContain(started)
  expect([...host.files.keys()].filter(path => /adopt|wants/.test(path))).toEqual([])
})

test('the adoption leaves no pid file through which zkServer.sh would signal another process', async () => {
  const cluster = new FakeCluster('hand')
  const { host } = cluster
  const pidFile = '/data/zookeeper_server.pid'
  host.put('/etc/zk/zoo.cfg', 'dataDir=/data')
  host.put(pidFile, `${host.running[PARTS.indexOf('server')].pid}`)
  const { steps, warnings } = await cluster.plan({ parts: ['server'] })
  expect(steps[0].text).toContain(`Remove ${pidFile}`)
  expect(warnings.join()).toMatch(/STOPPED.*STARTED/)
  await cluster.adopt({ parts: ['server'] })
  expect(host.files.has(pidFile)).toBe(false)
})

test("no unit runs a command as root with a daemon's variables, such as its PATH", async () => {
  const cluster = new FakeCluster('units')
  const texts = new Set<string>()
  cluster.host.beforeChange = () => cluster.host.files.forEach(text => texts.add(text))
  await cluster.adopt()
  const privileged = [...texts].filter(text => /^Exec\w+=-?\+/m.test(text))
  expect(privileged).not.toEqual([])
  for (const text of privileged) expect(text).toContain('\nEnvironment=\nEnvironmentFile=\n')
})
