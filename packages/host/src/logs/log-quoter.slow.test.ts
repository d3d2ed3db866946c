import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { emptyHost } from '../../../cli/test/test-io.ts'
import { renderLogs } from '../../../cli/src/shared/reports/render-logs.ts'
import { LogQuoter } from './log-quoter.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'

const LOG = 'hadoop-hdfs-namenode-here.log'
const NAME_NODE = {
  daemon: 'namenode',
  name: 'nn1',
  about: 'nn1',
  host: 'here',
  isLocal: true,
  isSilent: true,
  isDistinct: true,
  port: 8020,
  ips: [],
}
const line = text => `2027-03-01 13:00:00,123 ERROR org.apache.NameNode: ${text}\n`

/** Creates an installation of Hadoop, and a link to its site files. */
function install() {
  const root = fs.mkdtempSync(join(tmpdir(), 'logs-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  const put = (path, content, mode?) => {
    fs.mkdirSync(join(root, path, '..'), { recursive: true })
    fs.writeFileSync(join(root, path), content, { mode })
    return join(root, path)
  }
  const secret = '<property><name>ldap.bind.password</name><value>hunter2hunter2</value></property>'
  put('etc/hadoop/core-site.xml', `<configuration>${secret}</configuration>`)
  put('etc/hadoop/hdfs-site.xml', '<configuration/>')
  fs.symlinkSync(join(root, 'etc/hadoop'), join(root, 'conf'))
  /** Returns the text under a finding. Unless it `isTimed`, no timer fires, and `now` is the clock. */
  const quote = async ({
    subject = {},
    processes = [],
    isTimed = false,
    now = () => 0,
    env = {},
    sockets = '',
    others = [],
  } = {}) => {
    const runtime = createNodeRuntime()
    const still = { now, wallTime: Date.now, after: () => () => {} }
    const read = async path => (path === '/proc/net/tcp' ? sockets : undefined)
    const host = { ...(await emptyHost()), name: 'here', processes: async () => processes, read }
    const io = {
      env: { PATH: `${root}/bin`, ...env },
      defaultConfDirectory: join(root, 'conf'),
      defaultZooCfg: '/no/such/file',
      host: async () => host,
      runtime: async () => (isTimed ? runtime : { clock: still }),
    }
    const watch = { logSubjectsOf: ({ own }) => [{ ...NAME_NODE, ...own }] }
    const findings = [subject, ...others].map(own => ({ own }))
    const [finding] = await new LogQuoter(io, Configuration.fromEntries([])).quote(watch, findings)
    return asPiped(renderLogs(finding, { hasColours: false }))
      .join('\n')
      .replaceAll(root, '')
  }
  return { root, put, quote }
}

test('the log of an exited NameNode is found beside its site files, and quoted as harmless text', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, line('bind with hunter2hunter2 failed \x1b[2J'))
  put('logs/hadoop-hdfs-secondarynamenode-here.log', line('of another daemon'))
  put('logs/hadoop-hdfs-namenode-there.log', line('of another host'))
  const text = await quote()
  expect(text.split('\n')).toEqual([
    `  nn1: from /logs/${LOG}`,
    expect.stringContaining('| 2027-03-01 13:00:00,123 ERROR NameNode: bind with [removed] failed'),
  ])
  expect(text).not.toContain('\x1b')
})

test.each([
  ['was just rotated', `${LOG}.1`, Buffer.from(line('zurück'))],
  ['is rotated daily', `${LOG}.2027-03-01`, Buffer.from(line('zurück'))],
  ['is in Latin-1', LOG, Buffer.from(line('zurück'), 'latin1')],
  ['is in UTF-16', LOG, Buffer.from(`\ufeff${line('zurück')}`, 'utf16le')],
  ['has an unknown layout', LOG, Buffer.from('E0301|zurück\r\n')],
])('a log that %s is quoted', async (_, name, bytes) => {
  const { put, quote } = install()
  put(`logs/${LOG}`, '')
  put(`logs/${name}`, bytes)
  expect(await quote()).toContain('zurück')
})

const PASSWORD = 'пароль上密码'
const LEAK = line(`вход with ${PASSWORD} failed`)
const LARGE = `\ufeff${line('x'.repeat(200)).repeat(2000)}${LEAK}`
const CLEANED = 'вход with [removed] failed'

test.each([
  ['a message', LEAK, CLEANED],
  ['the time of a JSON line', `{"level":"error","time":"${PASSWORD}"}`, '| [removed] ERROR'],
  ['a large log in UTF-16LE', Buffer.from(LARGE, 'utf16le'), CLEANED],
  ['a large log in UTF-16BE', Buffer.from(LARGE, 'utf16le').swap16(), CLEANED],
  [
    'UTF-8 in a log that is read as Latin-1',
    Buffer.concat([Buffer.from(line('zurück'), 'latin1'), Buffer.from(LEAK)]),
    'with [removed] failed',
  ],
  ['a log that quotes a page', line('<meta charset="shift_jis">') + LEAK, CLEANED],
])('the password in the file of ha.zookeeper.auth is removed from %s', async (_, log, text) => {
  const { put, quote } = install()
  const path = put('zk-auth.txt', `digest:controllers:${PASSWORD}\n`)
  const auth = `<property><name>ha.zookeeper.auth</name><value>@${path}</value></property>`
  put('etc/hadoop/hdfs-site.xml', `<configuration>${auth}</configuration>`)
  put(`logs/${LOG}`, log)
  expect(await quote()).toContain(text)
})

test('a log that mixes encodings is named, and not quoted', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, Buffer.concat([Buffer.from(line('ASCII')), Buffer.from(LEAK, 'utf16le')]))
  const text = await quote()
  expect(text).toMatch(new RegExp(`${LOG}.*not valid UTF-8`))
  expect(text).not.toContain('failed')
})

test('only the end of a log of 10 GB is read', async () => {
  const { put, quote } = install()
  const path = put(`logs/${LOG}`, line('first'))
  fs.truncateSync(path, 10e9)
  fs.appendFileSync(path, `\n${line('last')}`)
  expect((await quote()).match(/first|last/g)).toEqual(['last'])
})

test('a daemon that is gone without a shutdown message is not blamed on an old error', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, `${line('survived')}2027-03-01 13:05:00,000 INFO a.B: serving\n`)
  expect(await quote()).toMatch(/^  nn1: .* no shutdown message.*journalctl -k$/)
  // The daemon answers, so its process is only hidden from this user.
  expect(await quote({ subject: { isSilent: false } })).not.toContain('shutdown')
})

const LISTENER = '0: 00000000:1F54 00000000:0000 0A 0:0 0:0 0 0 0 77'

test.each([
  ['has served for long, and hangs', 600_000, LISTENER, ['present']],
  ['has just started', 5_000, LISTENER, ['no shutdown', 'earlier']],
  ['has not opened its port yet', 600_000, '', ['no shutdown', 'earlier']],
])('the right run is quoted of a restarted daemon that %s', async (_, ageMs, sockets, words) => {
  const { root, put, quote } = install()
  const start = line('STARTUP_MSG:').replace('ERROR', 'INFO')
  const earlier = (start + line('earlier')).replaceAll(' 13:', ' 12:')
  put(`logs/${LOG}`, earlier + start + line('present'))
  const main = 'org.apache.hadoop.hdfs.server.namenode.NameNode'
  const args = ['java', `-Dhadoop.log.dir=${root}/logs`, main]
  const processes = [{ pid: 2 ** 30, args, cwd: '', cgroup: '', startedAtMs: Date.now() - ageMs }]
  const subject = { unit: { name: 'nn', state: 'restarting', logDirectories: [] } }
  const text = await quote({ subject, processes, sockets })
  expect(text.match(/no shutdown|earlier|present/g)).toEqual(words)
})

test('the last error comes first', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, line('one') + line('two') + line('three').replace('ERROR', 'WARN'))
  expect((await quote()).match(/one|two|three/g)).toEqual(['two', 'three', 'one'])
})

test('the log of zkServer.sh is found, or its usual place is named', async () => {
  const { root, put, quote } = install()
  put('zookeeper-3.9/logs/zookeeper-zk-server-here.out', line('damaged'))
  const [subject, home] = [{ daemon: 'server' }, join(root, 'zookeeper-3.9')]
  expect(await quote({ subject })).toMatch(/logs\/zookeeper-\*\.out.*ZOO_LOG_DIR/)
  expect(await quote({ subject, env: { ZOOKEEPER_HOME: home } })).toContain('damaged')
  expect(await quote({ subject, env: { PATH: `${home}/bin` } })).toContain('damaged')
})

test('a log that cannot be read is named', async () => {
  const { root, put, quote } = install()
  put('logs/other', line('private'))
  fs.symlinkSync('other', join(root, 'logs', LOG))
  expect(await quote()).toBe(`  nn1: cannot read /logs/${LOG}: it is a symbolic link`)
})

test('a read that hangs is given up at the deadline', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, line('unseen'))
  put('bin/tail', '#!/bin/sh\nexec sleep 600\n', 0o755)
  expect(await quote({ isTimed: true })).toMatch(
    /cannot read \/logs.*: it did not answer within 0.8 s/,
  )
})

test('on a busy host, the reads may take longer as long as they advance', async () => {
  const { root, put, quote } = install()
  put(`logs/${LOG}`, line('seen'))
  // The listing of the directory takes a second on this clock.
  put('bin/sh', `#!/bin/sh\n/bin/sh "$@" && : >${root}/listed\n`, 0o755)
  const now = () => (fs.existsSync(join(root, 'listed')) ? 1000 : 0)
  const args = [
    'java',
    `-Dhadoop.log.dir=${root}/logs`,
    'org.apache.hadoop.hdfs.server.namenode.NameNode',
  ]
  const processes = [{ pid: 2 ** 30, args, cwd: '', cgroup: '' }]
  expect(await quote({ now, processes })).toContain('ERROR NameNode: seen')
})

test('a running daemon names its own log, and a unit has the journal', async () => {
  const { root, put, quote } = install()
  put(`logs/${LOG}`, line('of an earlier installation'))
  put('elsewhere/nn.log', line('in the file'))
  const entry = {
    MESSAGE: 'in the journal',
    PRIORITY: '3',
    __REALTIME_TIMESTAMP: `${Date.now()}000`,
  }
  put('bin/journalctl', `#!/bin/sh\necho '${JSON.stringify(entry)}'\n`, 0o755)
  const flags = [`-Dhadoop.log.dir=${root}/elsewhere`, '-Dhadoop.log.file=nn.log']
  const args = ['java', ...flags, 'org.apache.hadoop.hdfs.server.namenode.NameNode']
  const processes = [{ pid: 2 ** 30, args, cwd: '', cgroup: '' }]
  const text = await quote({ processes, subject: { unit: { name: 'nn', logDirectories: [] } } })
  expect(text).toMatch(/from \/elsewhere\/nn.log\n.*in the file/)
  expect(text).toMatch(/from journalctl -u nn\n.*in the journal/)
  expect(text).not.toContain('earlier')
})

test('no log is read for a daemon of another host, or for one of several alike', async () => {
  const { put, quote } = install()
  put(`logs/${LOG}`, line('here'))
  const remote = await quote({ subject: { isLocal: false, host: 'node2' } })
  expect(remote).toBe('  for the logs on node2, run baton status there')
  expect(await quote({ subject: { isDistinct: false } })).toBe('')
})

test("a stopped NameNode gets only its unit's journal, and no log of another nameservice's nn1", async () => {
  const { root, put, quote } = install()
  put(`logs/${LOG}`, line('in the file of sales'))
  const entry = `{"MESSAGE":"asked for $*","PRIORITY":"3","__REALTIME_TIMESTAMP":"${Date.now()}000"}`
  put('bin/journalctl', `#!/bin/sh\n/bin/cat <<END\n${entry}\nEND\n`, 0o755)
  const flags = [`-Dhadoop.log.dir=${root}/logs`, `-Dhadoop.log.file=${LOG}`]
  const args = ['java', ...flags, 'org.apache.hadoop.hdfs.server.namenode.NameNode']
  const of = (name, port) => ({ isDistinct: false, port, unit: { name, logDirectories: [] } })
  const text = await quote({
    processes: [{ pid: 2 ** 30, args, cwd: '', cgroup: '' }],
    subject: of('namenode-logs', 8030),
    others: [of('namenode-sales', 8020)],
  })
  expect(text).toContain('from journalctl -u namenode-logs')
  expect(text).not.toMatch(/sales|SYSLOG_IDENTIFIER=/)
})
