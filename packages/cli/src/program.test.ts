import { describe, expect, test } from 'vitest'
import { run } from '../test/test-io.ts'
import { declareProgram } from './main.ts'
import { visibleOptions } from './shared/command-line/help-format.ts'

const baton = line => run(line.split(' '))
const withSubcommands = command => [command, ...command.commands.flatMap(withSubcommands)]

test('every command runs under its declared name, and its help shows its options, examples and exit codes', async () => {
  const { commands } = await declareProgram()
  for (const command of commands.flatMap(withSubcommands).filter(one => one.hasOwnHelp)) {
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
  ['drill power-off --cluster a', 'drill power-off -ns a'],
  ['status --conf=/none', '-conf /none status'],
])('baton %s means the same as baton %s', async (line, other) => {
  const found = await baton(line)
  expect(found.stderr).not.toContain('unknown option')
  expect(found).toEqual(await baton(other))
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
