import { expect, test } from 'vitest'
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
    expect(complete(text)).toBe(expected)
    expect(complete(expected)).toBe(expected)
  },
)
