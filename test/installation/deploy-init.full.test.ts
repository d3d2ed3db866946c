/** The functions in `deploy/init` that can be tested without a booted host. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

/** Like `hdfs datanode`, this appends the daemon's flags to the common ones. */
const HDFS = `. "$HADOOP_CONF_DIR/hadoop-env.sh"
  export HADOOP_OPTS="$HADOOP_OPTS $HDFS_DATANODE_OPTS"
  exec bash -c "$0"`

/** The shell that runs this stands for the running DataNode. */
const AS_DATANODE = `set -eu; . ./daemons.sh; . ./restart.sh
  LOG=$HADOOP_CONF_DIR/log owner=anybody home=
  main_pid_of() { echo $$; }
  run_as() { env -i "PATH=$PATH" "HADOOP_CONF_DIR=$HADOOP_CONF_DIR" "\${@:2}"; }
  mapfile -d '' inherited < <(inherited_by datanode $owner)`
const RESTART = `${AS_DATANODE}
  as_before bash -c "$HDFS" 'echo $HADOOP_OPTS'`

test.each([
  ['HDFS_DATANODE_OPTS+=" -javaagent:$JMX/a.jar"', { JMX: '/jmx' }, '-javaagent:/jmx/a.jar'],
  ['HADOOP_OPTS+=" -javaagent:/a.jar=$$"', {}, '-javaagent:/a.jar=\\d+'],
  [
    'HADOOP_OPTS+=" --add-opens a/b=c"',
    { HADOOP_OPTS: '--add-opens x/y=z' },
    '--add-opens=x/y=z --add-opens a/b=c',
  ],
  ['HADOOP_OPTS+=" -Da=1"', { HDFS_DATANODE_OPTS: '-Db=2\n-Dc=3' }, '-Da=1 -Db=2 -Dc=3'],
  ['HADOOP_OPTS=${HADOOP_OPTS:--Da=1}', { HADOOP_OPTS: '-Da=1 -Db=2' }, '-Da=1 -Db=2'],
])('with %s and %j, a restarted daemon has each flag once', async (line, ofShell, flags) => {
  const { path, remove } = temporaryDirectory('restart')
  onTestFinished(remove)
  writeFileSync(join(path, 'hadoop-env.sh'), `export ${line}\n`)
  const { stdout } = await execa('bash', ['-c', HDFS, RESTART], {
    cwd: join(ROOT, 'deploy/init'),
    stdin: 'ignore',
    extendEnv: false,
    env: { PATH: process.env.PATH, HADOOP_CONF_DIR: path, HDFS, ...ofShell },
  })
  expect(stdout).toMatch(new RegExp(`^${flags}$`))
})

test.each([
  ['next minute', true],
  ['last minute', false],
])('a daemon with a script of the %s is refused: %s', async (date, isRefused) => {
  const { path, remove } = temporaryDirectory('edited')
  onTestFinished(remove)
  writeFileSync(join(path, 'hadoop-env.sh'), `. ${path}/site.sh\n`)
  writeFileSync(join(path, 'site.sh'), 'export HADOOP_OPTS+=" -XX:+UseG1GC"\n')
  const script = `. ./state.sh; ${AS_DATANODE}
    touch -d '${date}' ${path}/site.sh
    declare -p inherited owner home >${path}/record
    check_unedited_scripts datanode ${path}/record; echo "\${OBSTACLES[*]}"`
  const { stdout } = await execa('bash', ['-c', script], {
    cwd: join(ROOT, 'deploy/init'),
    stdin: 'ignore',
    env: { HADOOP_CONF_DIR: path },
  })
  expect(stdout.includes('site.sh has changed')).toBe(isRefused)
})

test('a daemon has stopped only when its process is gone, and not just its command line', async () => {
  const script = `set -eu; . ./state.sh; . ./daemons.sh; LOG=/dev/null
    read -r pid < <(bash -c 'trap "exec sleep 2" TERM; echo $$; while sleep 0.1; do :; done')
    pids_of() { grep -qs trap /proc/$pid/cmdline && echo $pid; }
    running_unit() { :; }
    stop_daemon datanode
    kill -0 $pid || echo gone`
  const { stdout } = await execa('bash', ['-c', script], { cwd: join(ROOT, 'deploy/init') })
  expect(stdout).toContain('gone')
})

test.each([
  ['h3 h4 h5', true],
  ['h1 h2 h3', false],
])('with servers on %s, a znode that remains is reported: %s', async (servers, isReported) => {
  const script = `set -e; . ./state.sh; . ./daemons.sh; . ./install.sh
    zkcli() { false; }
    HOST1=h1 HOST2=h2 SERVER_HOSTS='${servers}' remove_znode`
  const { stdout } = await execa('bash', ['-c', script], { cwd: join(ROOT, 'deploy/init') })
  expect(stdout.includes('could not be removed')).toBe(isReported)
})

const BUSY = { text: 'it is starting or busy, and does not hear these DataNodes now: dn1' }
const UNREAD = { kind: 'unread', text: 'the DataNodes could not be compared: no list' }
test.each([
  ['fails', undefined, 1, 'could not be compared with nn1'],
  ['reaches only one NameNode', { findings: [] }, 1, 'could not be compared with nn1'],
  ['finds nn2 too busy to hear a DataNode', { differences: [BUSY] }, 1, 'could not be compared'],
  ['warns', { rule: 'standby-differs', differences: [{}] }, 1, 'would not serve the same HDFS'],
  ['cannot read a part', { differences: [UNREAD] }, 0, UNREAD.text],
  ['finds no difference', { differences: [] }, 0, 'Comparing'],
])('the step for the standby knows whether to go on if status %s', async (_, json, code, text) => {
  // Without the controller of nn2, baton status never exits with 0.
  const script = `set -eu; . ./state.sh; . ./daemons.sh; LOG=/dev/null
    runs() { false; }
    sleep() { SECONDS=$((SECONDS + 30)); }
    baton() { echo "$STATUS"; false; }
    await_equal_standby 2>&1`
  const { exitCode, stdout } = await execa('bash', ['-c', script], {
    cwd: join(ROOT, 'deploy/init'),
    env: { STATUS: JSON.stringify(json, undefined, 2) ?? '' },
    reject: false,
  })
  expect(stdout).toContain(text)
  expect(exitCode).toBe(code)
})
