import { describe, expect, test } from 'vitest'
import { allCommands, everyHelp, overflowingLines } from '../test/terminal.ts'
import { run } from '../test/test-io.ts'
import { secondsParser } from './shared/command-line/common-options.ts'
import { visibleOptions } from './shared/command-line/help-format.ts'

const baton = line => run(line.split(' '))

test('every command runs under its declared name, and its help shows its options, examples and exit codes', async () => {
  for (const command of (await allCommands()).filter(one => one.hasOwnHelp)) {
    const { fullName, documentation } = command
    const { rc, stdout } = await baton(`${fullName.replace('baton ', '')} --help`)
    expect([rc, stdout]).toEqual([0, expect.stringContaining(`Usage: ${fullName}`)])
    expect(stdout).toContain('\nExit code: 0')
    expect(documentation.examples, fullName).not.toEqual([])
    for (const [line] of documentation.examples) expect(stdout).toContain(line)
    for (const option of visibleOptions(command)) {
      expect(option.description, `${fullName} ${option.flags}`).not.toBe('')
      expect(stdout).toContain(`-${option.name()} `)
    }
  }
})

test('every help fits a terminal of 80 columns, and has the same words as in a pipe', async () => {
  const text = await everyHelp(80)
  expect(overflowingLines(text, 80)).toEqual([])
  expect(text.split(/\s+/)).toEqual((await everyHelp(undefined)).replaceAll('`', '').split(/\s+/))
})

test.each(['version', '-v'])('baton %s prints the same as baton --version', async line => {
  expect(await baton(line)).toEqual(await baton('--version'))
})

test('baton failover points to baton switchover', async () => {
  const { rc, stderr } = await baton('failover nn1 nn2')
  expect(stderr).toMatch(/unknown command 'failover' .*baton switchover/)
  expect(rc).toBe(1)
})

test.each(['switchover --reason --help', 'pause --reason -h', 'drill kill -help'])(
  'baton %s only prints the help',
  async line => {
    expect(await baton(line)).toEqual(await baton(`${line.split(' ')[0]} --help`))
  },
)

test.each([
  ['history -limit=0', 'history --limit 0'],
  ['txnlog show /none -path app', 'txnlog show /none --path app'],
  ['journal tail -from x', 'journal tail --from x'],
  ['status -ns b -D dfs.nameservices=a', '-D dfs.nameservices=a status -ns b'],
  [
    '-Ddfs.nameservices=c journal ls -ns b -Ddfs.nameservices=a',
    '-D dfs.nameservices=a journal ls -ns b',
  ],
  ['ok-to-stop --wait 5m', 'ok-to-stop --wait 300'],
  ['status --conf=/none', '-conf /none status'],
])('baton %s means the same as baton %s', async (line, other) => {
  const found = await baton(line)
  expect(found.stderr).not.toContain('unknown option')
  expect(found).toEqual(await baton(other))
})

test('no option of any command takes the next option for its value', async () => {
  for (const command of await allCommands()) {
    if (command.javaWords !== undefined) continue
    const { fullName } = command.commands[0] ?? command
    const options = command.commands.some(one => one.hasOwnHelp) ? [] : command.options
    for (const { short, long = short } of options.filter(one => one.required)) {
      const line = `${fullName.replace('baton ', '')} ${long} --dry-run`
      const { rc, stderr } = await baton(line)
      expect(stderr, line).toContain(`${long} needs a value, but the option --dry-run follows`)
      expect(rc, line).not.toBe(0)
    }
  }
})

test.each([
  ['switchover --reason --dryrun', '--dryrun'],
  ['switchover -reason -dry-run', '-dry-run'],
  ['switchover --reason --to=nn2', '--to=…'],
  ['switchover --reason -Dpassword=secret', '-Dpassword=…'],
  ['switchover --reason --conf /none nn2', '--conf'],
  ['switchover --reason -- nn2', '--'],
  ['switchover --force --conf --dry-run', '--dry-run'],
  ['switchover -fs --dry-run', '--dry-run'],
  ['haadmin -fs -getAllServiceState', '-getAllServiceState'],
])('baton %s is refused, because %s is an option', async (line, option) => {
  expect((await baton(line)).stderr).toContain(`needs a value, but the option ${option} follows`)
})

test.each([
  ['zkcli -server -r ls /', '-server needs a value'],
  ['zkcli reconfig -add -v 5', 'Missing value for option -add'],
  ['haadmin -ns -getServiceState nn1', 'Missing nameservice ID'],
])('baton %s, in the syntax of a Java command, is refused too', async (line, message) => {
  expect((await baton(line)).stderr).toContain(message)
})

test.each([
  [['--ns=--json'], '--json'],
  [['-ns=-Da=b'], '-Da=b'],
  [['-ns', '-5'], '-5'],
  [['-ns', '-'], '-'],
  [['-ns', '--force was needed'], '--force was needed'],
])('the words %j give the option the value %s', async (words, value) => {
  const found = await run(['-D', 'dfs.nameservices=a', 'status', ...words])
  expect(found).toMatchObject({ stdout: '', stderr: expect.stringContaining(`name ${value}`) })
})

test("a malformed -D after the command ends with that command's exit code", async () => {
  const stderr = 'baton status: -D needs key=value (see --help)\n'
  expect(await baton('status -ns a -D key')).toEqual({ rc: 3, stdout: '', stderr })
})

test('a duration is a number of seconds, or has a unit', () => {
  const parse = secondsParser('--wait')
  expect(['300', '90s', '5m', '2h'].map(parse)).toEqual([300, 90, 300, 7_200])
  for (const text of ['0', '0s', '5ms', '1.5m', ''])
    expect(() => parse(text)).toThrow('expected 90s')
})

test('a command does not run after --conf= with an empty value', async () => {
  const stderr = 'error: unexpected argument "--conf=" before the command\n'
  expect(await baton('--conf= version')).toEqual({ rc: 1, stdout: '', stderr })
})

describe('subcommands of baton server', () => {
  test('an option before the subcommand is refused instead of being ignored', async () => {
    const { rc, stderr } = await baton('server --json check /none')
    expect([rc, stderr]).toEqual([2, expect.stringMatching(/^write check before --json\n/)])
  })

  test('--loglevel before the command does not hide the subcommand', async () => {
    const { rc, stderr } = await baton('--loglevel WARN server check /none')
    expect([rc, stderr]).toEqual([1, expect.stringMatching(/^baton server check: \/none: /)])
  })
})

test('baton --help lists every command under a task, and the daily ones first', async () => {
  const { stdout } = await baton('--help')
  expect(stdout.match(/^[A-Z][\w ]+:$/gm)[0]).toBe('Daily work:')
  expect(stdout).toMatch(/Daily work:\n {2}status .*\n {2}switchover /)
  expect(stdout).not.toContain('Commands:')
})

test.each([
  ['server start', 'systemctl start baton-server'],
  ['server start-foreground zoo.cfg', 'baton server <zoo.cfg>'],
  ['server status', 'baton ensemble'],
  ['server stop', 'systemctl stop baton-server'],
  ['zkcli rmr /app', 'try: deleteall'],
])('baton %s, a habit from ZooKeeper, points to what works', async (line, advice) => {
  expect(await baton(line)).toMatchObject({ rc: 2, stderr: expect.stringContaining(advice) })
})
