/** A daemon as Hadoop's scripts start it: those of BATON_TEST_HADOOP_HOME, or else a small stand-in. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { execa } from 'execa'
import { onTestFinished } from 'vitest'
import { recognize } from '@baton/host/daemons/daemons'

/** Like Hadoop 3's, this script reads two files, and writes a pid file in a replaceable function. */
const HDFS = `#!/bin/bash
HADOOP_USER_PARAMS=("$@")
hadoop_java_exec() { exec "$JAVA_HOME/bin/java" "-Dproc_$1" $HADOOP_OPTS "$2"; }
hadoop_daemon_handler() { echo $$ >"$4"; hadoop_java_exec "$2" "$3"; }
for file in "$HADOOP_CONF_DIR"/{hadoop,hdfs}-env.sh; do [[ ! -e $file ]] || . "$file"; done
HADOOP_OPTS+=" $HDFS_NAMENODE_OPTS -Dhadoop.security.logger=INFO,RFAS -Dhadoop.log.file=\${HADOOP_LOGFILE:-hadoop.log}"
hadoop_daemon_handler default $1 org.apache.hadoop.hdfs.server.namenode.NameNode "$HADOOP_PID_DIR/hadoop-ada-$1.pid"
`
const JAVA = `#!/bin/bash\nprintf '%s\\0' java "$@"; printf '\\1'; env -0\n`

/** Returns an installation with these files in its configuration directory. */
export function installHadoop(files: Record<string, string>) {
  const root = mkdtempSync(join(tmpdir(), 'baton-script-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text, { mode: 0o755 })
  }
  write('bin/hdfs', HDFS)
  write('jdk/bin/java', JAVA)
  write('conf/log4j.properties', '')
  for (const [name, text] of Object.entries(files)) write(`conf/${name}`, text)
  const hadoopHome = process.env['BATON_TEST_HADOOP_HOME'] || root
  const conf = join(root, 'conf')
  const login = { PATH: '/usr/bin:/bin', USER: 'ada', JAVA_HOME: join(root, 'jdk') }
  const paths = { HADOOP_CONF_DIR: conf, HADOOP_PID_DIR: root, HADOOP_LOG_DIR: root }

  /** Runs the script in a shell with these variables, and returns the NameNode that it starts. */
  async function start(ofShell = {}) {
    const { stdout } = await execa(join(hadoopHome, 'bin/hdfs'), ['namenode'], {
      env: { ...login, ...paths, ...ofShell },
      extendEnv: false,
      stdin: 'ignore',
    })
    const [args, variables] = stdout.split('\0\x01').map(text => text.split('\0'))
    const env = Object.fromEntries(variables.map(one => one.split(/=(.*)/s)))
    const [uid, gid] = [process.getuid(), process.getgid()]
    const found = recognize({ pid: 2 ** 23, uid, gid, args, env, cwd: '/' })
    return { ...found, user: 'ada', conf, hadoopHome, starter: { by: 'hand' } }
  }
  return { root, hadoopHome, write, start }
}
