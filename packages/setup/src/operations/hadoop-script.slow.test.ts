import { readFileSync, rmSync } from 'node:fs'
import { expect, test } from 'vitest'
import { installHadoop } from '../../test/scripted-daemon.ts'
import { createNodeHost } from '../node/node-host.ts'
import { scriptFor } from './hadoop-script.ts'

const host = createNodeHost()
const OWN = `${process.env['BATON_TEST_HADOOP_JAVA'] ? 'HADOOP' : 'HDFS'}_NAMENODE_OPTS`
const notable = ({ flags }) =>
  flags
    .filter(flag => /^-(?:X|javaagent|D\w=|-)|^\w\//.test(flag) && flag !== '-Xmx1000m')
    .join(' ')

test.each([
  ['hadoop-env.sh', `${OWN}+=" -javaagent:$JMX/a.jar"`, { JMX: '/jmx' }, '-javaagent:/jmx/a.jar'],
  [
    'hdfs-env.sh',
    `${OWN}+=" -javaagent:/a.jar=$$"`,
    { [OWN]: '-Xmx8g' },
    '-Xmx8g( -javaagent:/a.jar=\\d+)?',
  ],
  [
    'hadoop-env.sh',
    `${OWN}=\${${OWN}:--XX:+UseParallelGC}`,
    { [OWN]: '-XX:+UseG1GC' },
    '-XX:\\+UseG1GC',
  ],
  [
    'hadoop-env.sh',
    `${OWN}=-Da=1`,
    { HADOOP_OPTS: '-Db=2\n--add-opens x/y=z' },
    '-Db=2 --add-opens=x/y=z -Da=1',
  ],
  ['hadoop-env.sh', 'HADOOP_OPTS=${HADOOP_OPTS:--Da=1}', { HADOOP_OPTS: '-Db=2' }, '-Db=2'],
])(
  'if %s exports %s and the shell %j, a restart has each flag once',
  async (file, line, ofShell, flags) => {
    const hadoop = installHadoop({ [file]: `export ${line}\n` })
    const { variables, differences } = await scriptFor(host, await hadoop.start(ofShell))
    expect(differences).toEqual([])
    expect(notable(await hadoop.start(variables))).toMatch(new RegExp(`^${flags}$`))
  },
)

test("the variables are those that only the daemon's shell has set, and its pid file stays", async () => {
  const hadoop = installHadoop({ 'hadoop-env.sh': 'export OF_SCRIPT=1 HADOOP_OPTS=-Xmx8g' })
  const daemon = await hadoop.start({ PIN: 'hush $1 "%"', SSH_TTY: '1', HADOOP_LOGFILE: 'nn.log' })
  hadoop.write('hadoop-ada-namenode.pid', `${process.pid}`)
  const { variables } = await scriptFor(host, daemon)
  expect(variables).toMatchObject({ PIN: 'hush $1 "%"', HADOOP_LOGFILE: 'nn.log' })
  expect(Object.keys(variables).filter(name => /OF_SCRIPT|SSH|OPTS/.test(name))).toEqual([])
  expect(readFileSync(`${hadoop.root}/hadoop-ada-namenode.pid`, 'utf8')).toBe(`${process.pid}`)
})

test('a script that was edited since the start, or that has lost its Java, is reported', async () => {
  const hadoop = installHadoop({ 'hadoop-env.sh': 'export HADOOP_OPTS=-XX:+UseG1GC' })
  const daemon = await hadoop.start()
  hadoop.write('conf/hadoop-env.sh', 'export HADOOP_OPTS="-XX:+UseG1GC -XX:+UseZGC"')
  expect((await scriptFor(host, daemon)).differences).toEqual(['-XX:UseZGC would be added'])
  rmSync(`${hadoop.root}/jdk/bin/java`)
  expect((await scriptFor(host, daemon)).differences).toEqual([
    expect.stringContaining('is not executable'),
  ])
})
