/** A host with real files and programs in a temporary directory, and with a stand-in for systemd. */
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { createNodeHost, hostBelow } from '@baton/setup/node'
import { onTestFinished } from 'vitest'
import { temporaryDirectory } from '../../../test/support/paths.ts'
import { run } from '../../cli/test/test-io.ts'

export const ACCOUNT = process.getuid() === 0 ? { username: 'nobody', uid: 65_534 } : userInfo()

/** Like Hadoop's, this script reads hadoop-env.sh, and then replaces itself with Java. */
const HDFS = `#!/bin/bash
[[ $1 != --config ]] || { HADOOP_CONF_DIR=$2; shift 2; }
export HADOOP_CONF_DIR=\${HADOOP_CONF_DIR:-ROOT/conf}
. "$HADOOP_CONF_DIR/hadoop-env.sh"
[[ -d $JAVA_HOME ]] || { echo "ERROR: JAVA_HOME $JAVA_HOME does not exist." >&2; exit 1; }
exec "$JAVA_HOME/bin/java" "-Dproc_$1" $HADOOP_OPTS org.apache.hadoop.hdfs.server.namenode.NameNode
`
const DAEMON = '#!/bin/sh\ntouch ROOT/data/started\n'
const INSTALLED = {
  'run/systemd/system/other.service': '',
  'bin/hdfs': HDFS,
  'bin/baton': DAEMON,
  'bin/start.sh': DAEMON,
  'jdk/bin/java': DAEMON,
  'conf/hadoop-env.sh': '',
  'conf/hdfs-site.xml':
    '<configuration><property><name>dfs.namenode.name.dir</name><value>file://ROOT/data</value></property>' +
    '<property><name>dfs.namenode.name.dir.restore</name><value>true</value></property></configuration>',
  'zk/zoo.cfg':
    'dataDir=ROOT/data\nclientPort=2181\ninitLimit=5\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2',
  'data/myid': '1',
}

/**
 * In all texts, ROOT stands for the directory and ACCOUNT for the daemons' user. A file without a text
 * is missing. `units` has the properties that differ from those of an enabled unit. `shown` selects
 * the rules to return.
 */
export async function checkBootedHost({
  files,
  units = {},
  processes = [],
  hidden = [],
  shown = /boot|profile/,
  io = {},
}) {
  const { path: root, remove } = temporaryDirectory('boot')
  onTestFinished(() => void remove())
  const fill = text => text.replaceAll('ROOT', root).replaceAll('ACCOUNT', ACCOUNT.username)
  for (const [name, text] of Object.entries({ ...INSTALLED, ...files })) {
    if (text === undefined) continue
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), fill(text), { mode: 0o755 })
  }
  for (const path of [tmpdir(), root]) if (process.getuid() === 0) chmodSync(path, 0o755)
  for (const path of [join(root, 'data'), join(root, 'dfs/name')])
    if (existsSync(path)) chmodSync(path, 0o777)

  const systemctl = (verb, name) => {
    const usual = { Id: name, LoadState: 'loaded', FragmentPath: `/etc/systemd/system/${name}` }
    const enabled = { UnitFileState: 'enabled', WantedBy: 'multi-user.target' }
    const properties = { ...usual, ...enabled, ...units[name] }
    if (verb === 'is-enabled') return properties.UnitFileState
    if (verb === 'show-environment') return `PATH=${root}/bin:/usr/bin:/bin`
    if (verb !== 'show') throw new Error(`baton check has run systemctl ${verb}`)
    return fill(
      Object.entries(properties)
        .map(pair => `${pair.join('=')}\n`)
        .join(''),
    )
  }
  const real = hostBelow(createNodeHost(), root)
  const usual = { pid: 7, parentPid: 1, uid: ACCOUNT.uid, gid: 0, env: {}, cwd: '/', cgroup: '/' }
  const host = {
    ...real,
    processes: async () =>
      JSON.parse(fill(JSON.stringify(processes))).map(one => ({ ...usual, ...one })),
    read: async path => (hidden.includes(path) ? undefined : real.read(path)),
    run: async (command, options) =>
      command[0] === 'systemctl'
        ? { code: 0, stdout: systemctl(command[1], command.at(-1)), stderr: '' }
        : real.run(
            command.map(word => word.replace(/^\/etc\/(?=default|baton|init)/, `${root}/etc/`)),
            options,
          ),
  }
  const argv = ['check', '--offline', '--json', '--conf', join(root, 'conf')]
  const { stdout } = await run(argv, { io: { ...io, host: async () => host } })
  const { boot, findings } = JSON.parse(stdout.replaceAll(root, 'ROOT'))
  return {
    boot,
    rules: findings.map(({ rule }) => rule).filter(rule => shown.test(rule)),
    hasStarted: existsSync(join(root, 'data/started')),
  }
}
