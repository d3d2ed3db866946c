import { expect, test } from 'vitest'
import { parseJournal, parseLogFile } from './log-entries.ts'
import { chooseQuotes } from './log-quotes.ts'

const END_MS = Date.parse('2027-03-01T05:00:00Z')
const AT = '2027-03-01 13:00:00,123'
const HDFS = 'org.apache.hadoop.hdfs'

function quote(text, options = {}) {
  const logs = [{ place: 'log', entries: parseLogFile(text, END_MS) }]
  return chooseQuotes(logs, { nowMs: END_MS, clean: String, ...options })
}

const messages = (text, options?) => quote(text, options).map(({ message }) => message)

test.each([
  ['Hadoop', `${AT} WARN ${HDFS}.Some: it: is slow`, AT, `${HDFS}.Some`],
  [
    "Hadoop 2's console",
    '27/03/01 13:00:00 WARN hdfs.Some: it: is slow',
    '27/03/01 13:00:00',
    'hdfs.Some',
  ],
  ['Ambari', `${AT} WARN  hdfs.Some (Some.java:run(12)) - it: is slow`, AT, 'hdfs.Some'],
  [
    'ZooKeeper',
    `${AT} [myid:1] - WARN  [Peer[myid=1](plain=[::]:2181):o.a.z.Some@40] - it: is slow`,
    AT,
    'o.a.z.Some',
  ],
  [
    'logback',
    '13:00:00.123 [main] WARN org.apache.Some - it: is slow',
    '13:00:00.123',
    'org.apache.Some',
  ],
  ['SimpleLayout', 'WARN - it: is slow', 'by 2027-03-01T05:00:00Z', null],
  [
    'Baton',
    '{"level":"warn","time":"2027-03-01T05:00:00.000Z","msg":"it: is slow"}',
    '2027-03-01T05:00:00.000Z',
    null,
  ],
])('a warning in the layout of %s has its time and source', (_, line, time, source) => {
  expect(quote(`${line}\n`)).toMatchObject([
    { level: 'warning', time, source, message: 'it: is slow' },
  ])
  expect(
    quote(line.replace('WARN', 'INFO').replace('warn', 'info').replace('slow', 'ERROR x')),
  ).toEqual([])
})

test('an error keeps its exception and the root cause, and a restart loop is folded', () => {
  const start =
    second => `2027-03-01 13:00:${second},000 ERROR ${HDFS}.NameNode: Failed to start namenode.
java.net.BindException: Port in use: node02:9870
\tat org.apache.hadoop.http.HttpServer2.start(HttpServer2.java:1294)
Caused by: java.io.IOException: Failed to bind
\t... 9 more
Caused by: java.net.BindException: Address already in use
\tat java.base/sun.nio.ch.Net.bind0(Native Method)
2027-03-01 13:00:${second},100 INFO ${HDFS}.NameNode: SHUTDOWN_MSG:
/*******
SHUTDOWN_MSG: Shutting down NameNode
`
  expect(quote(start(10) + start(20), { nowMs: undefined })).toEqual([
    {
      place: 'log',
      time: '2027-03-01 13:00:20,000',
      level: 'error',
      source: `${HDFS}.NameNode`,
      message: 'Failed to start namenode.',
      exception: 'java.net.BindException: Port in use: node02:9870',
      rootCause: 'java.net.BindException: Address already in use',
      count: 2,
    },
  ])
})

test('newer warnings do not displace an error', () => {
  const warnings = [...'abcdefg'].map(letter => `${AT} WARN a.B: ${letter}\n`).join('')
  expect(messages(`${AT} FATAL a.B: lost\n${warnings}`)).toEqual(['lost', 'f', 'g'])
})

test('old lines are quoted only if they are the last ones of a daemon that has exited', () => {
  const log = `2027-03-01 11:00:00,000 ERROR a.B: old\n${AT} WARN a.B: new\n`
  expect(messages(log)).toEqual(['new'])
  expect(messages(log, { nowMs: END_MS + 86_400_000 })).toEqual([])
  expect(messages(log, { nowMs: undefined })).toEqual(['new'])
})

test('of the lines without a level, crashes and last words are quoted, but no routine', () => {
  const routine = `Picked up JAVA_TOOL_OPTIONS: -Dx=y
ulimit -a for user hdfs
core file size              (blocks, -c) 0
open files                          (-n) 1024
`
  const crash = 'Exception in thread "main" java.lang.OutOfMemoryError: Java heap space'
  expect(messages(`${routine}${AT} INFO a.B: up\n${crash}\n\tat a.B.c(B.java:1)\n`)).toEqual([
    crash,
  ])
  expect(messages(`${routine}Killed\n`)).toEqual([])
  expect(messages(`${routine}Killed\n`, { nowMs: undefined })).toEqual(['Killed'])
  expect(messages('{"level":"info","time":"x","msg":"up"}\nno myid:\n  write it\n')).toEqual([
    'no myid: write it',
  ])
})

test('the journal gives its time and priority to a plain line, and may print a message as bytes', () => {
  const line = (MESSAGE, PRIORITY) =>
    JSON.stringify({ MESSAGE, PRIORITY, __REALTIME_TIMESTAMP: `${END_MS}000` })
  const output = [line('starting', '6'), line([...Buffer.from('no myid')], '3'), '-- cut {'].join(
    '\n',
  )
  const logs = [{ place: 'journal', entries: parseJournal(output) }]
  expect(chooseQuotes(logs, { nowMs: END_MS, clean: String })).toMatchObject([
    { time: 'by 2027-03-01T05:00:00Z', level: 'error', message: 'no myid' },
  ])
})

test('secrets are removed from the message, the exception and the root cause', () => {
  const log = `${AT} ERROR a.B: a hunter2\na.IOException: b hunter2\nCaused by: a.Error: c hunter2`
  expect(quote(log, { clean: text => text.replace('hunter2', '*') })).toMatchObject([
    { message: 'a *', exception: 'a.IOException: b *', rootCause: 'a.Error: c *' },
  ])
})

test("a line of Baton's keeps only the fields that add something", () => {
  const line = component =>
    JSON.stringify({
      level: 'warn',
      time: 'x',
      component,
      processId: 7,
      msg: 'lost /a',
      path: '/a',
      count: 2,
      error: 'EIO',
    })
  expect(messages(line('server'))).toEqual(['lost /a {"count":2,"error":"EIO"}'])
  expect(messages(line('zkfc'))).toEqual(['lost /a {"error":"EIO"}'])
})

test("a controller's line keeps the peer and the reason that its message lacks", () => {
  const head = { level: 'warn', time: 'x', component: 'zkfc', msg: 'RPC connection closed' }
  expect(messages(JSON.stringify({ ...head, peer: 'h:1', reason: 'bad header' }))).toEqual([
    'RPC connection closed {"peer":"h:1","reason":"bad header"}',
  ])
})

test('a long message is cut only after its secrets are removed', () => {
  const clean = text => text.replace('hunter2hunter2', '')
  const [message] = messages(`${AT} WARN a.B: ${'x'.repeat(395)}hunter2hunter2 and much more`, {
    clean,
  })
  expect(message).toMatch(/^x+ and …$/)
})

test('in the journal, the output of a new process does not continue the entry before it', () => {
  const line = (MESSAGE, pid) =>
    JSON.stringify({ MESSAGE, _PID: pid, __REALTIME_TIMESTAMP: `${END_MS}000` })
  const output = [
    line(`${AT} INFO a.B: bye`, '7'),
    line('***/', '7'),
    line('Unrecognized VM option', '8'),
  ]
  const logs = [{ place: 'journal', entries: parseJournal(output.join('\n')) }]
  expect(chooseQuotes(logs, { nowMs: undefined, clean: String })).toMatchObject([
    { message: 'Unrecognized VM option' },
  ])
})

test('the warnings of every start are not quoted', () => {
  const routine = `${AT} WARN util.NativeCodeLoader: Unable to load native-hadoop library for your platform`
  expect(messages(`${AT} WARN a.B: slow\n${routine}\n`)).toEqual(['slow'])
})

test("a quote from the log of Hadoop's controller has no output of a script", () => {
  const line = `${AT} WARN org.apache.hadoop.ha.ShellCommandFencer: /opt/off: + true PLANTED\n`
  expect(messages(line)).toEqual(['[removed]'])
})
