import { expect, test } from 'vitest'
import { installHadoop } from '../../test/scripted-daemon.ts'
import { createNodeHost } from '../node/node-host.ts'
import { scriptFor } from './hadoop-script.ts'
import { nameNodeUnit, temporaryFileLines } from './name-node-unit.ts'
import { recordStart } from './start-record.ts'

const host = createNodeHost()

async function plan(daemon) {
  const { files, ...rest } = await nameNodeUnit(host, daemon, { unit: 'nn.service', name: 'a' })
  const env = files.find(({ path }) => path === '/etc/baton/a-namenode.env')
  expect(env.mode).toBe(0o600)
  return { ...rest, env: env.text, service: files.at(-1) }
}

test("a NameNode's new unit keeps its account, flags and log file, and has the attach flag", async () => {
  const daemon = await installHadoop({}).start({
    HADOOP_LOGFILE: 'nn.log',
    HADOOP_OPTS: '-Dpin=hush',
  })
  const { service, env, differences } = await plan(daemon)
  expect(differences).toEqual([])
  expect(service.text).toMatch(
    /^User=ada\nExecStart=\/usr\/bin\/env \S+\/bin\/hdfs namenode$[^]*^Group=\d+$/m,
  )
  expect(service.text).not.toContain('hush')
  expect(env).toContain('HADOOP_LOGFILE="nn.log"')
  expect(env).toMatch(/_OPTS=".*-Dpin=hush.* -XX:\+StartAttachListener"/)
})

test('the attach flag also arrives if hadoop-env.sh overwrites all variables with flags', async () => {
  const script = 'export HADOOP_OPTS=-Da=1 HDFS_NAMENODE_OPTS=-Db=2 HADOOP_NAMENODE_OPTS='
  const { env, differences } = await plan(await installHadoop({ 'hadoop-env.sh': script }).start())
  expect(differences).toEqual([])
  expect(env).toContain('JAVA_TOOL_OPTIONS="-XX:+StartAttachListener"')
})

test('the main process of a native unit gets only a drop-in', async () => {
  const daemon = await installHadoop({}).start()
  const unit = { name: 'own.service', mainPid: daemon.process.pid, restart: 'no' }
  expect(await plan({ ...daemon, starter: { by: 'unit', unit } })).toMatchObject({
    unit: 'own.service',
    service: {
      path: '/etc/systemd/system/own.service.d/a.conf',
      text: expect.stringContaining('Restart=on-failure'),
    },
  })
})

test('a reboot creates a pid directory below /run again', async () => {
  const env = { HADOOP_PID_DIR: '/var/run/no-hadoop', HADOOP_LOG_DIR: '/var/log/hadoop' }
  expect(await temporaryFileLines(host, env, 'ada')).toBe(
    'x /tmp/.java_pid*\nd /run/no-hadoop 0755 ada -\n',
  )
})

test.each(['/run/systemd/system/a.service.d', '/run/hadoop/../../etc/a.d', '/run/tmpfiles.d/a'])(
  "a reboot does not give %s to the daemon's account",
  async HADOOP_PID_DIR => {
    expect(await temporaryFileLines(host, { HADOOP_PID_DIR }, 'ada')).toBe('x /tmp/.java_pid*\n')
  },
)

test("the unit and the way back keep Hadoop's generic options", async () => {
  const daemon = { ...(await installHadoop({}).start()), options: ['-D', 'a=b', '-upgrade'] }
  const { service, env } = await plan(daemon)
  expect(service.text).toContain('/bin/hdfs namenode -D ${BATON_WORD_2}\n')
  expect(env).toContain('BATON_WORD_2="a=b"')
  const { command } = await recordStart(host, daemon, await scriptFor(host, daemon))
  expect(command.slice(-4)).toEqual(['start', 'namenode', '-D', 'a=b'])
})

test("a native unit gets no copy of the site's JAVA_TOOL_OPTIONS", async () => {
  const script = 'export JAVA_TOOL_OPTIONS="$JAVA_TOOL_OPTIONS -javaagent:/a.jar"'
  const daemon = await installHadoop({ 'hadoop-env.sh': script }).start()
  const unit = { name: 'own.service', mainPid: daemon.process.pid, restart: 'no' }
  const { env } = await plan({ ...daemon, starter: { by: 'unit', unit } })
  expect(env).toBe('_JAVA_OPTIONS="-XX:+StartAttachListener"\n')
})

test('a unit whose main process is a wrapper restarts the NameNode whatever the wrapper returns', async () => {
  const daemon = await installHadoop({}).start()
  const unit = { name: 'own.service', mainPid: 7, restart: 'on-failure' }
  const process = { ...daemon.process, parentPid: 7 }
  const { service } = await plan({ ...daemon, process, starter: { by: 'unit', unit } })
  expect(service.text).toMatch(/^RestartPreventExitStatus=143[^]*\nRestart=always$/m)
})
