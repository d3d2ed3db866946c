/**
 * `deploy/shellprofile.d/baton.sh` in the places from which operators link it. The test with
 * Hadoop's own scripts is `test/real/peers/hadoop/start-dfs.full.test.ts`.
 */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { run, type Ended } from '../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'

const PROFILE = join(ROOT, 'deploy/shellprofile.d/baton.sh')

/** The calls that `hdfs DAEMON ARGUMENT...` makes into a shell profile. */
const HDFS = `
  hadoop_error() { echo "$*" >&2; }
  . "$HADOOP_CONF_DIR/baton.sh"
  daemon=$1
  shift
  "hdfs_subcommand_$daemon" "$@"
  hadoop_start_daemon "$daemon" "$HADOOP_CLASSNAME" "$HADOOP_LOG_DIR/pid" "$@" &
  wait $!`

let temporary: ReturnType<typeof temporaryDirectory>
const inside = (path: string): string => join(temporary.path, path)

beforeEach(() => {
  temporary = temporaryDirectory('profile')
})
afterEach(() => temporary.remove())

/** Links the profile from an installation whose program is this shell command. */
function install(command: string): void {
  const installed = inside('baton-ha/deploy/shellprofile.d/baton.sh')
  cpSync(PROFILE, installed)
  symlinkSync(installed, inside('baton.sh'))
  mkdirSync(inside('baton-ha/bin'))
  writeFileSync(inside('baton-ha/bin/baton'), `#!/bin/sh\n${command}\n`, { mode: 0o755 })
}

function hdfs(line: string, variables: Readonly<Record<string, string>> = {}): Promise<Ended> {
  const env = {
    HADOOP_CONF_DIR: temporary.path,
    HADOOP_LOG_DIR: temporary.path,
    HADOOP_LOGFILE: 'daemon.log',
    HADOOP_DAEMON_MODE: 'default',
    ...variables,
  }
  return run(['bash', '-c', HDFS, 'hdfs', ...line.split(' ')], { env })
}

test('Baton accepts the options that the profile passes to it', async () => {
  install(`exec ${BATON.join(' ')} "$@"`)
  writeSite(temporary.path, { core: {}, hdfs: { 'dfs.ha.automatic-failover.enabled': 'false' } })
  const line = 'zkfc -D dfs.ha.namenode.id=nn1 -formatZK'
  const { exitCode, text } = await hdfs(line, { HADOOP_LOGLEVEL: 'WARN' })
  expect(text).toMatch(/automatic failover is not enabled/i)
  expect(exitCode).toBe(5)
  expect((await hdfs('zkfc -help')).stdout).toContain('-formatZK')
})

test("a daemon has the pid in the pid file, logs to Hadoop's file, and gets the krb5.conf of the JVM", async () => {
  install('echo "$$ $KRB5_CONFIG $*" >&2')
  const flags = '-Xmx1g -Djava.security.krb5.conf=/opt/krb5.conf -ea'
  await hdfs('journalnode', { HADOOP_DAEMON_MODE: 'start', HADOOP_OPTS: flags })
  const pid = readFileSync(inside('pid'), 'utf8').trim()
  expect(readFileSync(inside('daemon.log'), 'utf8')).toMatch(
    new RegExp(`^${pid} /opt/krb5.conf -Dproc_journalnode.* journalnode\n$`),
  )
})

test('the profile says what to do if it cannot find Baton', async () => {
  cpSync(PROFILE, inside('baton.sh'))
  const { exitCode, stderr } = await hdfs('zkfc', { BATON_PROGRAM: '/no/such/baton' })
  expect(stderr).toMatch(/Cannot find \/no\/such\/baton .* Set BATON_PROGRAM in hadoop-env\.sh/)
  expect(exitCode).toBe(1)
})
