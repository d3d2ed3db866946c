import { expect, test } from 'vitest'
import { FakeHost, javaCommand } from '../../test/fake-host.ts'
import { startAsRecorded, startProblems } from './start-record.ts'
import { stopDaemon } from './stop.ts'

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
