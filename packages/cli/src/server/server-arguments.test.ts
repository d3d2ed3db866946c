import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'
import { serverCommand } from './command.ts'
import { toServerArguments } from './server-arguments.ts'

const split = (text: string): readonly string[] => text.split(' ').filter(arg => arg !== '')

function parseServerArguments(args) {
  const command = serverCommand()
  return toServerArguments(command.parseOptions(args).operands, command.opts())
}

test('the arguments of baton server are parsed into the path of zoo.cfg and the log level', () => {
  expect(parseServerArguments(split('--log-level debug zoo.cfg'))).toEqual({
    kind: 'one',
    file: 'zoo.cfg',
    level: 'debug',
    untilStdinEnds: false,
  })
  expect(parseServerArguments(split('--until-stdin-ends zoo.cfg'))).toMatchObject({
    file: 'zoo.cfg',
    untilStdinEnds: true,
  })
})

test('the arguments of baton server --ensemble are parsed into server counts, directory and port', () => {
  const all = '--ensemble 3 --dir d --client-port 3000 --observers 2 --json --log-level warn'
  expect(parseServerArguments(split(all))).toEqual({
    kind: 'ensemble',
    votersCount: 3,
    observersCount: 2,
    directory: resolve('d'),
    clientPort: 3000,
    json: true,
    level: 'warn',
  })
  expect(parseServerArguments(split('--dir d --ensemble 1'))).toMatchObject({
    observersCount: 0,
    clientPort: undefined,
    json: false,
    level: 'info',
  })
})

test.each([
  ['', 'the path of zoo.cfg is missing'],
  ['a b', 'expected one zoo.cfg, but found 2'],
  [
    '--log-level loud a',
    "option '--log-level <level>' argument 'loud' is invalid. Allowed choices are debug, info, warn, error, silent.",
  ],
  ['--what a', "unknown option '--what'"],
  ['--observers 1 a', '--observers needs --ensemble'],
  ['--json a', '--json needs --ensemble'],
  [
    '--ensemble 3 --dir d --until-stdin-ends',
    '--until-stdin-ends works only for a single server with a zoo.cfg',
  ],
  ['--ensemble', "option '--ensemble <count>' argument missing"],
  [
    '--ensemble 0 --dir d',
    "option '--ensemble <count>' argument '0' is invalid. Expected a whole number from 1 to 9.",
  ],
  [
    '--ensemble three --dir d',
    "option '--ensemble <count>' argument 'three' is invalid. Expected a whole number from 1 to 9.",
  ],
  ['--ensemble 3', '--ensemble needs --dir, the directory for the data'],
  ['--ensemble 3 --dir', "option '--dir <dir>' argument missing"],
  ['--ensemble 3 --dir d zoo.cfg', "--ensemble writes its own zoo.cfg files: remove 'zoo.cfg'"],
  [
    '--ensemble 3 --dir d --client-port 0',
    "option '--client-port <port>' argument '0' is invalid. Expected a whole number from 1 to 65535.",
  ],
  [
    '--ensemble 3 --dir d --observers -1',
    "option '--observers <count>' argument '-1' is invalid. Expected a whole number from 0 to 9.",
  ],
])('the server arguments `%s` are refused with the message: %s', async (text, reason) => {
  const { rc, stderr } = await run(['server', ...split(text)])
  expect([rc, stderr.split('\nUsage: baton server ')[0]]).toEqual([2, reason])
})
