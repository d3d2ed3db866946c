import { expect, test } from 'vitest'
import { cmd, splitAtCommands, unmarked, unquoted } from '@baton/runtime'
import { commandCompleter } from './advised-commands.ts'
import {
  batonCmd,
  batonCmdAt,
  batonCmdOnOne,
  clusterCmd,
  hdfsAccountCmd,
  hdfsCmd,
  hdfsCmdAt,
  inBackticks,
  launchedBy,
  withSudo,
  zkfcCmd,
} from './cluster-commands.ts'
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
  'another account': site('b', 'hdfs://b', { directory: '/conf', account: 'hadoop' }),
  'a log': inherited.forOtherShells(),
}

const RESUME = batonCmdOnOne('resume')
const ROLL = hdfsCmd('dfsadmin', '-rollEdits')

test.each(
  [
    ['one nameservice', RESUME, 'baton resume'],
    ['one nameservice', ROLL, 'hdfs dfsadmin -rollEdits'],
    [
      'a federation',
      inBackticks(batonCmdOnOne('resume', '--force')),
      '`baton resume -ns b --force`',
    ],
    ['a federation', batonCmdOnOne('retry'), 'baton retry -ns b'],
    ['a federation', batonCmd('journal ls'), 'baton journal ls -ns b'],
    [
      'a federation',
      batonCmdOnOne('haadmin', '-failover n1 n2'),
      'baton haadmin -ns b -failover n1 n2',
    ],
    ['a federation', zkfcCmd('baton', '-formatZK'), 'baton zkfc -D dfs.nameservice.id=b -formatZK'],
    ['a federation', ROLL, 'hdfs dfsadmin -fs hdfs://b -rollEdits'],
    [
      'a federation',
      hdfsCmdAt('host:8020', 'dfsadmin', '-saveNamespace'),
      'hdfs dfsadmin -fs hdfs://host:8020 -saveNamespace',
    ],
    [
      'a federation',
      cmd`shell(baton fence agent), /opt/baton check`,
      'shell(baton fence agent), /opt/baton check',
    ],
    [
      'a federation',
      launchedBy('kubectl exec nn-0 --', batonCmd('status')),
      'kubectl exec nn-0 -- baton status -ns b',
    ],
    ['another default', batonCmdOnOne('retry'), 'baton retry'],
    ['another default', hdfsCmd('dfs', '-rm /x'), 'hdfs dfs -fs hdfs://b -rm /x'],
    ['a federation', batonCmd('journal tail', '--follow'), 'baton journal tail -ns b --follow'],
    [
      '--conf FILE',
      batonCmdAt('b', 'explain', '--json'),
      'baton --conf /b.xml explain -ns b --json',
    ],
    [
      '--conf FILE',
      clusterCmd({ program: 'baton', subcommand: 'drill', selection: 'none', args: 'kill -ns b' }),
      'baton --conf /b.xml drill kill -ns b',
    ],
    [
      '--conf FILE',
      clusterCmd({ program: 'baton', subcommand: 'ok-to-stop', selection: 'none' }),
      'baton --conf /b.xml ok-to-stop',
    ],
    ['-D', RESUME, 'baton resume -ns b'],
    ['--conf DIR', RESUME, "baton --conf '/my conf' resume"],
    ['--conf DIR', ROLL, "hdfs --config '/my conf' dfsadmin -rollEdits"],
    ['--conf DIR', cmd`hdfs --daemon start zkfc`, 'hdfs --daemon start zkfc'],
    ['--conf FILE', RESUME, 'baton --conf /b.xml resume -ns b'],
    [
      '--conf FILE',
      hdfsCmd('dfsadmin', '-report'),
      'hdfs dfsadmin -conf /b.xml -fs hdfs://b -report',
    ],
    ['HADOOP_CONF_DIR', RESUME, 'baton resume'],
    [
      'HADOOP_CONF_DIR',
      withSudo('hdfs', batonCmd('status')),
      'sudo -u hdfs baton --conf /conf status',
    ],
    ['HADOOP_CONF_DIR', withSudo('root', batonCmd('check')), 'sudo baton --conf /conf check'],
    ['a log', RESUME, 'baton --conf /conf resume'],
    [
      'another account',
      withSudo('hdfs', batonCmd('status')),
      'sudo -u hadoop baton --conf /conf status',
    ],
    [
      'another account',
      withSudo('user', batonCmd('status')),
      'sudo -u USER baton --conf /conf status',
    ],
    ['another account', hdfsAccountCmd('kinit -k'), 'sudo -u hadoop kinit -k'],
  ].map(([name, built, expected]) => ({ name, built, expected })),
)(
  'with $name, the advice reads $expected, and gets its options once',
  ({ name, built, expected }) => {
    const complete = commandCompleter(SITES[name], 'b')
    expect(complete(built)).toBe(cmd`${expected}`)
    expect(complete(complete(built))).toBe(cmd`${expected}`)
  },
)

test.each([
  ['a federation', 'baton status, baton switchover -ns NAMESERVICE'],
  ['one nameservice', 'baton status, baton switchover'],
])('with %s, advice about no known nameservice reads "%s"', (name, expected) => {
  const complete = commandCompleter(SITES[name], undefined)
  expect(unmarked(complete(`${batonCmd('status')}, ${batonCmdOnOne('switchover')}`))).toBe(expected)
})

test("a user's words among the arguments of a command stay as they are", () => {
  const reason = "--reason 'until sudo -u hdfs baton check passes'"
  const complete = commandCompleter(SITES['another account'], 'b')
  expect(complete(batonCmdOnOne('pause', reason))).toBe(cmd`baton --conf /conf pause ${reason}`)
})

test('a command keeps its account and its options if an argument has several lines', () => {
  const reason = "--reason 'new disks\nticket 7'"
  const complete = commandCompleter(SITES['another account'], 'b')
  expect(unmarked(complete(withSudo('hdfs', batonCmdOnOne('pause', reason))))).toBe(
    `sudo -u hadoop baton --conf /conf pause ${reason}`,
  )
})

test('a command that nobody renders reads as its short form, also in JSON', () => {
  const text = `run ${inBackticks(withSudo('hdfs', batonCmd('journal ls', '"x"')))} now`
  expect(JSON.parse(unmarked(JSON.stringify(text)))).toBe(
    'run `sudo -u hdfs baton journal ls "x"` now',
  )
  expect(splitAtCommands(unquoted(text))).toEqual([
    'run ',
    'sudo -u hdfs baton journal ls "x"',
    ' now',
  ])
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
