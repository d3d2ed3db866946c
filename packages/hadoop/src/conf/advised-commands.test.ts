import { expect, test } from 'vitest'
import { cmd, splitAtCommands, unquoted } from '@baton/runtime'
import { commandCompleter } from './advised-commands.ts'
import { Configuration } from './configuration.ts'

function site(nameservices, defaultFs, origin = {}) {
  const empty = new Configuration(new Map(), { env: {}, systemProperties: {}, warn() {}, origin })
  return empty.with(
    Object.entries({ 'dfs.nameservices': nameservices, 'fs.defaultFS': defaultFs }),
    'hdfs-site.xml',
  )
}

const inherited = site('b', 'hdfs://b', { directory: '/conf', isFromEnvironment: true })
const SITES = {
  'one nameservice': site('b', 'hdfs://b/'),
  'a federation': site('a,b', 'hdfs://a'),
  'another default': site('b', 's3a://bucket'),
  '-D': site('a', 'hdfs://a').with([['dfs.nameservices', 'b']]),
  '--conf DIR': site('b', 'hdfs://b', { directory: '/my conf' }),
  '--conf FILE': site('a,b', 'hdfs://a', { file: '/b.xml' }),
  HADOOP_CONF_DIR: inherited,
  'a log': inherited.forOtherShells(),
}

test.each([
  ['one nameservice', 'baton resume, hdfs dfsadmin -rollEdits'],
  ['a federation', '`baton resume --force`', '`baton resume -ns b --force`'],
  [
    'a federation',
    'baton retry or baton journal ls.',
    'baton retry -ns b or baton journal ls -ns b.',
  ],
  ['a federation', 'baton haadmin -failover n1 n2', 'baton haadmin -ns b -failover n1 n2'],
  ['a federation', 'baton zkfc -formatZK', 'baton zkfc -D dfs.nameservice.id=b -formatZK'],
  ['a federation', 'hdfs dfsadmin -rollEdits', 'hdfs dfsadmin -fs hdfs://b -rollEdits'],
  ['a federation', 'hdfs dfsadmin -fs hdfs://host:8020 -saveNamespace'],
  ['a federation', 'shell(baton fence agent), /opt/baton check, baton checks'],
  ['another default', 'baton retry; hdfs dfs -rm /x', 'baton retry; hdfs dfs -fs hdfs://b -rm /x'],
  ['a federation', 'baton journal tail --follow', 'baton journal tail -ns b --follow'],
  ['--conf FILE', 'baton drill kill -ns b', 'baton --conf /b.xml drill kill -ns b'],
  ['--conf FILE', 'baton ok-to-stop', 'baton --conf /b.xml ok-to-stop'],
  ['-D', 'baton resume', 'baton resume -ns b'],
  ['--conf DIR', 'baton resume', "baton --conf '/my conf' resume"],
  ['--conf DIR', 'hdfs dfsadmin -rollEdits', "hdfs --config '/my conf' dfsadmin -rollEdits"],
  ['--conf DIR', 'hdfs --daemon start zkfc, or baton zkfc'],
  ['--conf FILE', 'baton resume', 'baton --conf /b.xml resume -ns b'],
  ['--conf FILE', 'hdfs dfsadmin -report', 'hdfs dfsadmin -conf /b.xml -fs hdfs://b -report'],
  ['HADOOP_CONF_DIR', 'baton resume'],
  ['HADOOP_CONF_DIR', 'sudo -u hdfs baton status', 'sudo -u hdfs baton --conf /conf status'],
  ['a log', 'baton resume', 'baton --conf /conf resume'],
])(
  'with %s, the advice "%s" gets the options that it needs, once',
  (name, text, expected = text) => {
    const complete = commandCompleter(SITES[name], 'b')
    expect(complete(cmd`${text}`)).toBe(cmd`${expected}`)
    expect(complete(cmd`${expected}`)).toBe(cmd`${expected}`)
  },
)

test.each([
  ['a federation', 'baton status, baton switchover -ns NAMESERVICE'],
  ['one nameservice', 'baton status, baton switchover'],
])('with %s, advice about no known nameservice reads "%s"', (name, expected) => {
  const complete = commandCompleter(SITES[name], undefined)
  expect(complete(cmd`baton status, baton switchover`)).toBe(cmd`${expected}`)
})

test("commands in users' text and in quoted logs stay as they are", () => {
  const text = 'paused by ann: do not run baton resume or `sudo -u hdfs hdfs dfsadmin -report`'
  expect(commandCompleter(SITES['--conf FILE'], 'b')(text)).toBe(text)
})

test.each([
  'automatic failover is off in its running process. Run baton status',
  'so it cannot take over. Run baton status on this host',
  'kdc_timeout and max_retries in krb5.conf shorten this: see baton check',
  'restart the active NameNode, after baton switchover if it still answers',
  'Run baton journal verify on its host',
  'correct what baton journal verify reports, and start the NameNode again',
  'NameNodes roll the log every two minutes; "hdfs dfsadmin -rollEdits" does it now',
  '`baton status` says how to end it',
  'run `baton zkfc -formatZK` on one host, and the controllers continue by themselves',
  'If another NameNode is active, stop this one now. Run `baton check` on this host to find the cause',
])('the command in "%s", as a controller sends it, is marked and completed', text => {
  const [, command] = splitAtCommands(unquoted(commandCompleter(SITES['--conf FILE'], 'b')(text)))
  expect(command).toMatch(/^(baton|hdfs) .*-conf \/b.xml [^`]+$/)
})
