import { expect, test } from 'vitest'
import { run } from '../test/test-io.ts'

/** No node of this cluster is ever contacted, because the arguments are wrong. */
const configuration = [
  'dfs.nameservices=mycluster',
  'dfs.ha.namenodes.mycluster=nn1,nn2',
  'dfs.ha.automatic-failover.enabled=true',
].flatMap(entry => ['-D', entry])

/** The exit code for wrong arguments is 3 for commands that use 2 to report the cluster's state. */
const COMMANDS = [
  ['status', 3],
  ['check', 3],
  ['client-config', 2],
  ['console', 2],
  ['switchover', 2],
  ['drill switchover', 2],
  ['history', 2],
  ['explain', 2],
  ['pause --reason disks', 2],
  ['resume', 2],
  ['retry', 2],
  ['journal ls', 2],
]

test.each(COMMANDS)(
  'baton %s accepts -ns, and refuses an unknown nameservice',
  async (command, code) => {
    const { rc, stderr } = await run([...configuration, ...command.split(' '), '-ns', 'other'])
    expect(stderr).toMatch(/dfs\.nameservices = "mycluster" .*does not name other \(-ns\)/)
    expect(rc).toBe(code)
    const wrong = await run([...configuration, ...command.split(' '), '--jsonn'])
    expect(wrong.stderr).toMatch(/^baton [\w-]+: unknown option '--jsonn'.* \(see --help\)\n$/)
    expect(wrong.rc).toBe(code)
  },
)

test('the error for an unexpected argument names it and suggests the options that could take it as their value', async () => {
  const { rc, stderr } = await run([...configuration, 'switchover', 'nn2', 'disks'])
  const options = '--ns, --to, --reason, --at'
  expect(stderr).toBe(
    `baton switchover: unexpected argument "disks": the command takes only one namenode; if it is the value of an option, add the option (${options}) (see --help)\n`,
  )
  expect(rc).toBe(2)
})
