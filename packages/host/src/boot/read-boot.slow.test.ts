import { expect, test } from 'vitest'
import { siteXml } from '../../../../test/support/site.ts'
import { ACCOUNT, checkBootedHost } from '../../test/booted-host.ts'

const [NAME_NODE, SERVER] = ['hadoop-hdfs-namenode.service', 'baton-server.service']
const [NAME_NODE_FILE, SERVER_FILE] = [NAME_NODE, SERVER].map(name => `etc/systemd/system/${name}`)
const unit = (...lines) => ['[Service]', 'User=ACCOUNT', ...lines].join('\n')
const DISABLED = { UnitFileState: 'disabled', WantedBy: '' }
const runs = path => ({ ExecStart: `{ path=${path} ; argv[]=${path} ; }` })

/** A NameNode in a unit of the site, with further lines in a drop-in that systemd has not loaded yet. */
const nameNode = (files = {}, ...lines) => ({
  [NAME_NODE_FILE]: unit(
    'EnvironmentFile=/etc/baton/namenode.env',
    'ExecStart=ROOT/bin/hdfs --config ROOT/conf \\\n  --daemon start namenode',
  ),
  [`${NAME_NODE_FILE}.d/own.conf`]: ['[Service]', ...lines].join('\n'),
  'etc/baton/namenode.env': '# The JDK\nJAVA_HOME="ROOT/jdk"\n',
  ...files,
})
const server = (files = {}) => ({
  [SERVER_FILE]: unit('ExecStart=/usr/bin/env baton server ROOT/zk/zoo.cfg'),
  'var/lib/baton-adopt/server.json': '',
  ...files,
})
const running = (more = {}) => ({
  args: ['java', '-Dhadoop.home.dir=ROOT', 'org.apache.hadoop.hdfs.server.namenode.NameNode'],
  env: { JAVA_HOME: 'ROOT/jdk' },
  ...more,
})
const inUnit = [running({ cgroup: `/system.slice/${NAME_NODE}` })]
const initScript = (files = {}) => ({
  files: {
    [NAME_NODE_FILE]: '[Service]\nExecStart=ROOT/bin/start.sh',
    'etc/init.d/namenode': '. /etc/default/hadoop',
    'etc/default/hadoop': 'export JAVA_HOME=ROOT/jdk',
    ...files,
  },
  units: { [NAME_NODE]: { SourcePath: '/etc/init.d/namenode' } },
  processes: inUnit,
})
const ADOPTED = { 'var/lib/baton-adopt/namenode.unit': NAME_NODE }
const NO_JDK = { 'jdk/bin/java': undefined }
const NO_DATA = { 'data/myid': undefined }

async function expectBoot(host, { starts, why = '', rules = [] }) {
  expect(await checkBootedHost(host)).toEqual({
    boot: [expect.objectContaining({ starts, why: expect.stringContaining(why) })],
    rules,
    hasStarted: false,
  })
}

test.each([
  ["a NameNode in the site's unit", { files: nameNode() }],
  [
    'a NameNode whose hadoop-env.sh replaces a removed JDK',
    {
      files: nameNode({
        'etc/baton/namenode.env': 'JAVA_HOME=/gone',
        'conf/hadoop-env.sh': 'JAVA_HOME=ROOT/jdk',
      }),
    },
  ],
  [
    'a NameNode whose unit creates its directory in /run',
    { files: nameNode({}, 'RuntimeDirectory=nn', 'Environment=HADOOP_PID_DIR=%t/nn') },
  ],
  [
    'a NameNode with its shell profile',
    { files: nameNode({ ...ADOPTED, 'conf/shellprofile.d/baton-units.sh': '' }) },
  ],
  [
    'a disabled unit that an enabled one wants',
    { files: server(), units: { [SERVER]: { ...DISABLED, WantedBy: 'kafka.service' } } },
  ],
  [
    'a server beside the old unit that forwards to it',
    {
      files: server({ 'etc/systemd/system/zookeeper.service': '' }),
      units: { 'zookeeper.service': runs('/bin/true') },
    },
  ],
])('baton check says that %s would start, and starts nothing', (_, host) =>
  expectBoot(host, { starts: 'yes' }),
)

test.each([
  ['its JDK is gone', { files: nameNode(NO_JDK) }, 'JAVA_HOME ROOT/jdk does not exist'],
  ['the JDK of its init script is gone', initScript(NO_JDK), 'JAVA_HOME ROOT/jdk does not exist'],
  [
    'its Hadoop is gone',
    { files: nameNode({ 'bin/hdfs': undefined }) },
    'ROOT/bin/hdfs does not exist',
  ],
  ['its account is gone', { files: nameNode({}, 'User=no-such-user') }, 'the user no-such-user'],
  [
    'its variables are gone',
    { files: nameNode({ 'etc/baton/namenode.env': undefined }) },
    'namenode.env does not exist',
  ],
  ['its name directory is gone', { files: nameNode(NO_DATA) }, 'ROOT/data does not exist'],
  [
    'it may not write its logs',
    { files: nameNode({}, 'Environment=HADOOP_LOG_DIR=/usr') },
    'may not write to the HADOOP_LOG_DIR /usr',
  ],
  [
    'its zoo.cfg is gone',
    { files: server({ 'zk/zoo.cfg': undefined }) },
    'ROOT/zk/zoo.cfg does not exist',
  ],
  [
    'its myid is gone',
    { files: server({ ...NO_DATA, 'data/other': '' }) },
    'ROOT/data/myid does not exist',
  ],
])('baton check says that a daemon would fail at the next boot if %s', (_, host, why) =>
  expectBoot(host, { starts: 'no', why, rules: ['fails-at-boot'] }),
)

test('baton check examines a stopped unit beside a running one of its kind, unless it is disabled', async () => {
  const second = 'baton-namenode-logs.service'
  const host = state => ({
    files: nameNode({
      [`etc/systemd/system/${second}`]: unit('ExecStart=ROOT/gone/hdfs namenode'),
    }),
    units: { [NAME_NODE]: { MainPID: 7 }, [second]: { ...runs('ROOT/gone/hdfs'), ...state } },
    processes: inUnit,
  })
  const starts = async state => (await checkBootedHost(host(state))).boot.map(one => one.starts)
  expect(await starts({})).toEqual(['yes', 'no'])
  expect(await starts(DISABLED)).toEqual(['yes'])
})

test("baton check takes no other program for a daemon because its unit's name begins alike", () => {
  const [name, program] = ['baton-server-exporter.service', 'ROOT/gone/exporter']
  const files = server({ [`etc/systemd/system/${name}`]: unit(`ExecStart=${program}`) })
  return expectBoot({ files, units: { [name]: runs(program) } }, { starts: 'yes' })
})

test.each([
  [
    'it runs in a disabled unit',
    { files: nameNode(), units: { [NAME_NODE]: { ...DISABLED, MainPID: 7 } }, processes: inUnit },
    'is disabled',
  ],
  [
    'it is adopted, stopped and disabled',
    { files: server(), units: { [SERVER]: DISABLED } },
    'is disabled',
  ],
  [
    'a condition of its unit is not met',
    { files: server({ [`${SERVER_FILE}.d/a.conf`]: 'ConditionPathExists=/etc/no-such-file' }) },
    'is not met',
  ],
])('baton check says that a boot would not start a daemon if %s', (_, host, why) =>
  expectBoot(host, { starts: 'no', why, rules: ['not-started-at-boot'] }),
)

test.each([
  [
    'its unit runs a script of the site',
    { files: nameNode({}, 'ExecStart=', 'ExecStart=ROOT/bin/start.sh') },
    'cannot tell what',
  ],
  ['it has an init script', initScript(), 'cannot tell what'],
  [
    'its variables are hidden from this user',
    { files: nameNode(), hidden: ['/etc/baton/namenode.env'] },
    'namenode.env',
  ],
  [
    'its unit may create a missing directory',
    { files: nameNode(NO_DATA, 'ExecStartPre=ROOT/bin/start.sh') },
    'may make up for that',
  ],
  [
    'its unit has another root',
    { files: nameNode(NO_JDK, 'RootDirectory=/srv') },
    'RootDirectory=',
  ],
  [
    'nothing seems to create its directory in /run',
    { files: nameNode({}, 'Environment=HADOOP_PID_DIR=/run/no-such') },
    'a boot removes',
  ],
  ['it was started by hand', { files: {}, processes: [running()] }, 'outside a unit'],
])('baton check says "unknown" and raises no alarm about a daemon if %s', (_, host, why) =>
  expectBoot(host, { starts: 'unknown', why }),
)

const zooCfg = line => ({
  'zk/zoo.cfg': `dataDir=ROOT/data\nclientPort=2181\nclientPortAddress=127.0.0.1\n${line}`,
})
const shown = /boot|unreadable|refused|zoo-cfg/

test.each([
  ['tickTime=2s', { starts: 'no', why: 'has a mistake', rules: ['fails-at-boot', 'unreadable'] }],
  ['tikTime=2000', { starts: 'yes', rules: ['zoo-cfg'] }],
  ['tickTime=2000', { starts: 'yes' }],
])("baton check finds the adopted server's zoo.cfg by itself, and judges %s", (line, expected) =>
  expectBoot({ files: server(zooCfg(line)), shown }, expected),
)

test("baton check finds a relative dataDir from the unit's working directory", () => {
  const files = server({
    'zk/zoo.cfg':
      'dataDir=data\nclientPort=2181\ninitLimit=5\nsyncLimit=5\nserver.1=127.0.0.1:2888:3888\nserver.2=127.0.0.2:2888:3888\nserver.3=127.0.0.3:2888:3888',
    'data/myid': '1',
    [`${SERVER_FILE}.d/own.conf`]: '[Service]\nWorkingDirectory=-ROOT',
  })
  return expectBoot({ files, shown: /boot|unreadable|refused/ }, { starts: 'yes' })
})

test("baton check reports no error for a zoo.cfg that the unit's hidden variables may complete", () => {
  const files = server({
    ...zooCfg('secureClientPort=2281'),
    [`${SERVER_FILE}.d/own.conf`]: '[Service]\nEnvironmentFile=/etc/baton/server.env',
    'etc/baton/server.env': 'JVMFLAGS=-Dzookeeper.ssl.keyStore.location=ROOT/keys',
  })
  const host = { files, hidden: ['/etc/baton/server.env'], shown: /boot|unreadable|refused/ }
  return expectBoot(host, { starts: 'unknown' })
})

test('baton check notices that an adopted host has lost the shell profile', () =>
  expectBoot({ files: nameNode(ADOPTED) }, { starts: 'yes', rules: ['shell-profile-lost'] }))

test('baton check ignores a disabled unit whose daemon neither runs nor is adopted', async () => {
  const { boot } = await checkBootedHost({
    files: nameNode(NO_JDK),
    units: { [NAME_NODE]: DISABLED },
  })
  expect(boot).toEqual([])
})

test.each([
  ['ROOT', '', 'yes', ''],
  ['/gone', '-Dhadoop.tmp.dir=ROOT', 'yes', ''],
  ['ROOT', '-Dhadoop.tmp.dir=/gone', 'unknown', '/gone/dfs/name does not exist'],
  ['/gone/${user.name}', '', 'unknown', `/gone/${ACCOUNT.username}/dfs/name does not exist`],
  ['${user.home}', '', 'unknown', 'no plain list of paths'],
  ['', '', 'unknown', 'a boot may remove'],
])(
  'with hadoop.tmp.dir "%s" and the flags "%s", the answer for the default name directory is %s',
  (value, flags, starts, why) => {
    const files = nameNode({
      'conf/hdfs-site.xml': `<configuration><property><name>hadoop.tmp.dir</name><value>${value}</value></property></configuration>`,
      'conf/hadoop-env.sh': `HADOOP_OPTS=${flags}`,
      'dfs/name/current/VERSION': '',
    })
    return expectBoot({ files }, { starts, why })
  },
)

test.each([
  ['-D dfs.nameservice.id=sales', 'yes', ''],
  ['-D dfs.nameservice.id=sales -D dfs.namenode.name.dir.sales.nn1=/lost', 'no', '/lost'],
  ['-Ddfs.nameservice.id=logs', 'no', 'dfs.namenode.name.dir.logs.nn1 /gone'],
  ['', 'unknown', 'unknown which NameNode the unit starts'],
])(
  'with two NameNodes on the host, a unit with the options "%s" gets the answer %s',
  async (options, starts, why) => {
    const keys = {
      'dfs.nameservices': 'sales,logs',
      'dfs.namenode.name.dir.sales': 'ROOT/data',
      'dfs.namenode.name.dir.logs.nn1': '/gone',
    }
    for (const [at, name] of ['sales', 'logs'].entries()) {
      keys[`dfs.ha.namenodes.${name}`] = 'nn1,nn2'
      keys[`dfs.namenode.rpc-address.${name}.nn1`] = `127.0.0.1:802${at}`
      keys[`dfs.namenode.rpc-address.${name}.nn2`] = `192.0.2.2:802${at}`
    }
    const files = nameNode(
      { 'conf/hdfs-site.xml': siteXml(keys) },
      'ExecStart=',
      `ExecStart=ROOT/bin/hdfs --config ROOT/conf namenode ${options}`,
    )
    const { boot } = await checkBootedHost({ files })
    expect(boot).toMatchObject([{ starts, why: expect.stringContaining(why) }])
  },
)

const journalNode = (directory, options = '', ...lines) => ({
  'etc/systemd/system/baton-journalnode.service': unit(
    `ExecStart=/usr/bin/env baton --conf ROOT/conf ${options} journalnode`,
    ...lines,
  ),
  'var/lib/baton-adopt/journalnode.json': '',
  'conf/hdfs-site.xml': siteXml({ 'dfs.journalnode.edits.dir': directory }),
})

test.each([
  ['-D base=ROOT/data', []],
  ['-D dfs.journalnode.edits.dir=ROOT/data', []],
  ['', ['refused']],
])("a JournalNode is tried with its unit's options '%s'", async (options, expected) => {
  const files = journalNode('${base}/journal', options)
  const { rules } = await checkBootedHost({ files, shown: /^refused$/ })
  expect(rules).toEqual(expected)
})

test('a JournalNode is not tried with an option whose variable is unknown', async () => {
  const files = journalNode('ROOT/data', '-D dfs.journalnode.edits.dir=${STATE_DIRECTORY}')
  const { rules } = await checkBootedHost({ files, shown: /^refused$/ })
  expect(rules).toEqual([])
})

test.each([
  ['${OPTION}', [], ['refused']],
  ['${OPTION}', ['/etc/default/journal'], []],
  ['$OPTION', ['/etc/default/journal'], []],
])(
  "a unit's variable counts only if no hidden file may replace it: %s, %j",
  async (variable, hidden, expected) => {
    const lines = [
      'Environment=OPTION=dfs.journalnode.edits.dir=relative',
      'EnvironmentFile=/etc/default/journal',
    ]
    const files = {
      ...journalNode('ROOT/data', `-D ${variable}`, ...lines),
      'etc/default/journal': '',
    }
    const { rules } = await checkBootedHost({ files, hidden, shown: /^refused$/ })
    expect(rules).toEqual(expected)
  },
)

test.each([
  [ACCOUNT.username, 'refused'],
  ['hdfs', 'not-readable'],
])(
  "a JournalNode's closed directory is an error only for its unit's account: %s gets %s",
  async (processUser, rule) => {
    // Not even root may create a file there.
    const files = journalNode('/proc/sys/journal')
    const shown = /^(?:refused|not-readable)$/
    const { rules } = await checkBootedHost({ files, shown, io: { processUser } })
    expect(rules).toEqual([rule])
  },
)
