import { expect, test } from 'vitest'
import { FakeHost, javaCommand } from '../../../setup/test/fake-host.ts'
import { startAsRecorded, startProblems } from '../../../setup/src/operations/start-record.ts'
import { stopDaemon } from '../../../setup/src/operations/stop.ts'
import { sideEffectsOf } from './side-effects.ts'

const UNIT = 'hadoop.service'
const STOPS_ALL = 'ExecStop={ path=/opt/stop-dfs.sh ; argv[]=/opt/stop-dfs.sh ; }'

/** Returns a host whose systemd shows these properties for its only unit, and that lists its changes. */
function hostWith(properties: string) {
  const host = new FakeHost()
  const changes: string[] = []
  host.addUnit(UNIT, javaCommand('namenode'))
  host.beforeChange = what => void changes.push(what)
  const run = host.run.bind(host)
  host.run = async (command, options) => {
    const ran = await run(command, options)
    return command[1] === 'show'
      ? { ...ran, stdout: `Id=${UNIT}\n${properties}\n${ran.stdout}` }
      : ran
  }
  return { host, changes }
}

test.each([
  ['the main process of a unit that it has left', 'MainPID=77', undefined, true],
  ['the last process of a unit', 'MainPID=0\nRemainAfterExit=no', UNIT, true],
  ['in a unit that outlasts it', 'MainPID=0\nRemainAfterExit=yes', UNIT, false],
])('a signal to a daemon that is %s', async (_, properties, inside, isRefused) => {
  const { host, changes } = hostWith(`${properties}\n${STOPS_ALL}`)
  const process = host.spawn(javaCommand('namenode'), { pid: 77 })
  const daemon = { kind: 'namenode', software: 'java', process, starter: { by: 'hand', inside } }
  const outcome = await stopDaemon(host, daemon).catch(error => error.message)
  expect(outcome).toEqual(isRefused ? expect.stringContaining('stop-dfs.sh') : undefined)
  expect(changes).toHaveLength(isRefused ? 0 : 1)
})

test('a unit that may start the cluster is not started', async () => {
  const { host, changes } = hostWith(STOPS_ALL.replace(/Stop/, 'Start').replaceAll('stop', 'start'))
  host.put('/opt/start-dfs.sh', '')
  const record = { kind: 'namenode', user: 'hdfs', by: 'unit', unit: UNIT }
  expect(await startProblems(host, record)).toEqual([expect.stringContaining('"start-dfs.sh"')])
  await expect(startAsRecorded(host, record)).rejects.toThrow('"start-dfs.sh"')
  expect(changes).toEqual([])
})

const TARGET = { kind: 'namenode', unit: UNIT }

test.each(['Requires', 'BindsTo', 'PartOf'])(
  'a running service with %s= is an obstacle to the stop',
  async key => {
    const host = new FakeHost()
    host.addUnit(UNIT, javaCommand('namenode'))
    host.addUnit('hive.service', ['/bin/hive'], `${key}=${UNIT}`)
    for (const unit of [UNIT, 'hive.service']) host.systemctl('start', unit)
    expect(await sideEffectsOf(host, TARGET, 'stop')).toMatchObject([
      { text: `systemd would stop hive.service together with ${UNIT}.` },
    ])
  },
)

test.each([
  ['/opt/site scripts/end it', '', ''],
  ['/bin/sh', '/opt/site scripts/end it now', ''],
  ['/bin/sh', '${SITE}/end it', ''],
  ['/opt/wrapper', '', '"/opt/site scripts/end it" now'],
  ['/opt/wrapper', '', '/opt/site\\ scripts/end\\ it'],
  ['/opt/wrapper', '', 'cd "$SITE" && "./end it"'],
  ['/opt/site scripts/wrapper', '', '"$(dirname "$0")/end it"'],
])('a script with spaces in its path is read behind %s %s %s', async (program, args, wrapper) => {
  const stop = `ExecStop={ path=${program} ; argv[]=${program} ${args} ; }`
  const { host } = hostWith(`${stop}\nEnvironmentFiles=/etc/site (ignore_errors=no)`)
  host.put('/etc/site', 'SITE=/opt/site scripts\n')
  host.put(program, wrapper)
  host.put('/opt/site scripts/end it', 'stop-dfs.sh')
  const [found] = await sideEffectsOf(host, TARGET, 'stop')
  expect(found?.text).toContain('"stop-dfs.sh" (in /opt/site scripts/end it)')
})

test.each(["/opt/bob's scripts/end.sh", '/opt/R&D/end.sh', '/opt/end (1).sh', '/opt/停止.sh'])(
  'the script %s is read behind a shell and behind a wrapper',
  async path => {
    for (const argument of [path, '/opt/wrapper']) {
      const { host } = hostWith(`ExecStop={ path=/bin/sh ; argv[]=/bin/sh ${argument} ; }`)
      host.put('/opt/wrapper', `"${path}" now`)
      host.put(path, 'stop-dfs.sh')
      const [found] = await sideEffectsOf(host, TARGET, 'stop')
      expect(found?.text).toContain(`"stop-dfs.sh" (in ${path})`)
    }
  },
)

test("a unit does not count as startable if Hadoop's script behind env is missing", async () => {
  const { host } = hostWith(
    'ExecStart={ path=/usr/bin/env ; argv[]=/usr/bin/env /my hadoop/bin/hdfs namenode ; }',
  )
  expect(await startProblems(host, { ...TARGET, by: 'unit' })).toEqual([
    `${UNIT} runs /my hadoop/bin/hdfs, which does not exist.`,
  ])
})
