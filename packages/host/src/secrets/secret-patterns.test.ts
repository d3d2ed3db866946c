import { expect, test } from 'vitest'
import { wholeText } from '../collection/collected-text.ts'
import { Secrets } from './secrets.ts'

const clean = text => new Secrets([]).clean(text)

test.each([
  '<property><name>fs.s3a.secret.key</name><value>PLANTED</value></property>',
  '{"key":"fs.s3a.secret.key","value":"PLANTED","isFinal":false}',
  'beeline -u jdbc:hive2:/// -n hive -p PLANTED',
  'jdbc:oracle:thin:scott/PLANTED@db:1521:orcl',
  'hadoop.job.ugi=PLANTED',
  "Auth 'PLANTED' not of expected form scheme:auth",
])('the secret in %s is removed from a log', text => {
  for (const line of [text, `INFO ${text} and more`]) expect(clean(line)).not.toContain('PLANTED')
})

test('the value of an ordinary property is no secret', () => {
  expect(clean('<name>dfs.replication</name><value>3</value>')).toContain('>3<')
})

test.each([
  ['GBK', '密码Geheim42', 'c3dcc2eb47656865696d3432'],
  ['Shift_JIS', 'パスワード', '83708358838f815b8368'],
  ['KOI8-R', 'пароль-7', 'd0c1d2cfccd82d37'],
  ['KOI8-R, with a short end', 'да1да2я', 'c4c131c4c132d1'],
  ['GB18030', 'Köln55', '4b81308b326c6e3535'],
  ['EUC-KR', '비밀ü99', 'baf1b9d03f3939'],
])('a known secret is removed from a log in %s', (_, value, hex) => {
  const secrets = new Secrets([{ name: 'ssl.keyStore.password', value }])
  const log = Buffer.concat([
    Buffer.from('INFO using '),
    Buffer.from(hex, 'hex'),
    Buffer.from(' now'),
  ])
  expect(secrets.clean(wholeText(log))).toBe('INFO using [removed] now')
  expect(secrets.clean('INFO 日本語のログです, déjà vu?')).toBe('INFO 日本語のログです, déjà vu?')
})

test('a secret with many accents is removed from a log that repeats its beginning', () => {
  const value = `${'éa'.repeat(30)}PLANTED`
  const secrets = new Secrets([{ name: 'ssl.keyStore.password', value }])
  expect(secrets.clean(`${'éa'.repeat(70)} ${value}`)).not.toContain('PLANTED')
})

test('the search for a long secret outside ASCII ends in a log that is full of garbled text', () => {
  const secrets = new Secrets([{ name: 'ssl.keyStore.password', value: 'оченьдлинныйключ7' }])
  const log = 'é?'.repeat(40)
  expect(secrets.clean(log)).toBe(log)
})

const OF_METHOD = { nameserviceId: 'c', target: 'nn1' }
const EVENT = { namenodeId: 'nn2', target: { namenodeId: 'nn1', address: 'nn1:8020' } }
const ATTEMPT = { method: 'shell(/opt/off)', ok: false, cause: 'exit code 1', output: 'PLANTED' }
const OLD_CHECK = { method: 'shell(/opt/off)', outcome: 'proven', cause: 'PLANTED' }
const WITH_ATTEMPT = JSON.stringify({
  event: { ...EVENT, kind: 'fencingAttempt', attempt: ATTEMPT },
  msg: '',
})

test.each([
  JSON.stringify({ ...OF_METHOD, msg: '/opt/pow...er-off.sh: + true PLANTED' }),
  JSON.stringify({ ...OF_METHOD, msg: 'namenode-1.east.example.com via ssh: PLANTED' }),
  JSON.stringify({ event: { ...EVENT, kind: 'fencingRehearsed', ...OLD_CHECK }, msg: 'PLANTED' }),
  JSON.stringify({ msg: 'not delivered: baton.zkfc.notify exited with code 1: one\nPLANTED' }),
  WITH_ATTEMPT,
  WITH_ATTEMPT.replace(/PLANTED.*/, 'PLANTED and the line is cut'),
  'WARN org.apache.hadoop.ha.ShellCommandFencer: [PID 4711] /opt/off: + true PLANTED',
  'INFO org.apache.hadoop.ha.ShellCommandFencer: /opt/pow...er-off.sh: PLANTED',
  'INFO ha.ShellCommandFencer: /opt/off...d PLANTED: ',
  'WARN  ha.ShellCommandFencer (StreamPumper.java:pump(88)) - /opt/off: PLANTED',
  'INFO org.apache.hadoop.ha.SshFenceByTcpPort: nc -z nn1 8020 via ssh: PLANTED',
])("a script's output is removed from the log line %s", line => {
  expect(clean(`Jan 5 host baton[1]: ${line}\nnext line`)).not.toContain('PLANTED')
})

test("the controller's own lines about a method stay", () => {
  const msg = '/opt/off: still running after 30 s; it is killed after 300 s at the latest'
  expect(clean(JSON.stringify({ ...OF_METHOD, msg }))).toContain(msg)
  expect(clean(WITH_ATTEMPT)).toMatch(/shell\(\/opt\/off\).*exit code 1/s)
})
