import { expect, test } from 'vitest'
import { commandTo } from '../../core/status/advice/commands.ts'
import { adviseInsteadOfStart } from '../../core/status/advice/silent-daemons.ts'
import { REFUSED } from '../../core/facts/facts.ts'
import { readHostSetup, unitsReader } from './host-setup.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

const unitsOf = (run, now = () => 0) => unitsReader({ clock: { now }, exec: { run } }, {})
const unit = (name, more = '') =>
  `Id=${name}.service\nLoadState=loaded\n${more.replaceAll(' ', '\n')}`
const STOPPED = 'ActiveState=inactive SubState=dead NRestarts=0'
const LOOPS = 'ActiveState=activating SubState=auto-restart NRestarts=9'

test.each([
  ['has no systemd', 'namenode', [], 'hdfs --daemon start namenode'],
  ['has no systemd for the controller', 'zkfc', [], /^hdfs --daemon start zkfc/],
  [
    'has a unit for the NameNode',
    'namenode',
    [unit('hdfs-namenode', STOPPED)],
    'systemctl start hdfs-namenode',
  ],
  [
    'has one only for a SecondaryNameNode',
    'namenode',
    [unit('hdfs-secondarynamenode', STOPPED)],
    /^hdfs --daemon/,
  ],
  [
    'uses an init script',
    'namenode',
    [unit('namenode', 'ActiveState=active SubState=exited RemainAfterExit=yes')],
    'systemctl restart namenode',
  ],
  [
    "still runs Java's controller",
    'zkfc',
    [unit('baton-zkfc', STOPPED), unit('hdfs-zkfc', `${STOPPED} UnitFileState=enabled`)],
    'systemctl start hdfs-zkfc',
  ],
  [
    'has a ZooKeeper without a unit',
    'server',
    [unit('baton-server', STOPPED), unit('baton-zkfc', `${STOPPED} UnitFileState=enabled`)],
    /^zkServer.sh start/,
  ],
  [
    'is starting the daemon',
    'server',
    [unit('baton-server', 'ActiveState=activating NRestarts=0')],
    /^wait: /,
  ],
  [
    'restarts it in a loop',
    'server',
    [unit('baton-server', LOOPS)],
    /^systemd is restarting .* correct the error in its log, which sudo baton status quotes$/,
  ],
  [
    'has given up',
    'server',
    [unit('baton-server', 'ActiveState=failed')],
    /^if it has exited by itself.* Then on here: systemctl start baton-server$/,
  ],
])('the advice fits a host that %s', async (_, daemon, units, advice) => {
  const run = async () => ({ stdout: units.join('\n\n') })
  const view = { setup: await readHostSetup(unitsOf(run), { [daemon]: 'here' }) }
  const refused = REFUSED
  expect(
    asPiped(adviseInsteadOfStart(view, daemon, 'here', refused)) ??
      asPiped(commandTo(view, 'start', daemon)),
  ).toMatch(advice)
  expect(asPiped(adviseInsteadOfStart(view, daemon, 'elsewhere', refused))).toBeUndefined()
})

test("a NameNode's host without a coordination server names Baton's unit first", async () => {
  const units = [unit('baton-server', STOPPED), unit('baton-zkfc', 'ActiveState=active')]
  const run = async () => ({ stdout: units.join('\n\n') })
  const setup = await readHostSetup(unitsOf(run), { zkfc: 'here' })
  expect(asPiped(commandTo({ setup }, 'start', 'server'))).toMatch(
    /^systemctl start baton-server .*zkServer/,
  )
})

test('a unit says where its daemon logs, and an old unit that only forwards does not count', async () => {
  const units = [
    `${unit('hdfs-namenode', 'ActiveState=active')}\nExecStart={ path=/bin/true ; argv[]=/bin/true ; }`,
    `${unit('namenode', LOOPS)}\nEnvironment=HDFS_COMMAND=/opt/h/bin/hdfs HADOOP_LOG_DIR=/srv/log`,
  ]
  const run = async () => ({ stdout: units.join('\n\n') })
  const { namenode } = (await readHostSetup(unitsOf(run), { namenode: 'here' })).units
  expect(namenode).toMatchObject({ name: 'namenode', logDirectories: ['/srv/log', '/opt/h/logs'] })
})

test("the directories of a unit's logs keep their spaces", async () => {
  const stdout = [
    unit('namenode', LOOPS),
    'Environment="HADOOP_LOG_DIR=/srv/my logs" A=1',
    'ExecStart={ path=/usr/bin/env ; argv[]=/usr/bin/env /my hadoop/bin/hdfs namenode ; }',
  ].join('\n')
  const { units } = await readHostSetup(
    unitsOf(async () => ({ stdout })),
    { namenode: 'here' },
  )
  expect(units.namenode.logDirectories).toEqual(['/srv/my logs', '/my hadoop/logs'])
})

test('many nameservices share one call of systemctl, which is repeated after two seconds', async () => {
  let [nowMs, callsCount] = [0, 0]
  const run = async () => {
    callsCount += 1
    return { stdout: '' }
  }
  const readUnits = unitsOf(run, () => nowMs)
  const poll = () => Promise.all([1, 2, 3].map(() => readHostSetup(readUnits, {})))
  await poll()
  expect(callsCount).toBe(1)
  nowMs = 2_000
  await poll()
  expect(callsCount).toBe(2)
})
