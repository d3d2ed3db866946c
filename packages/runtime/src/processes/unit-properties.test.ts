import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parseUnits, readUnit } from './unit-properties.ts'

/** Returns what `systemctl show` has printed on Debian 12. */
const recorded = name =>
  readFileSync(new URL(`../../test/systemd-252/${name}.txt`, import.meta.url), 'utf8')

test('each property of a real unit gets its type, also after a command with an empty line', async () => {
  const expected = {
    Id: 'namenode.service',
    MainPID: 81,
    Restart: 'on-failure',
    User: '',
    Wants: ['zookeeper.service', 'data\\x2d1.mount'],
    Environment: 'A=1 "HADOOP_CONF_DIR=/etc/my conf" "LINES=one\\n\\nMainPID=1"',
    EnvironmentFiles: ['/etc/default/hadoop', '/etc/default/my hdfs'],
    ExecStartPre: [
      { program: '/bin/true', line: '/bin/true first' },
      { program: '/bin/true', line: '/bin/true second word' },
    ],
    ExecStop: [{ program: '/bin/sh', line: '/bin/sh -c echo one\n\necho two' }],
  }
  // systemd prints no line for a command that is not set, or for a property that it does not know.
  const names = [...Object.keys(expected), 'ExecReload', 'Unknown']
  const run = async command => {
    expect(command).toEqual(['systemctl', 'show', `--property=${names}`, '--', 'namenode.service'])
    return recorded('one-unit')
  }
  expect(await readUnit(run, 'namenode.service', names)).toStrictEqual(expected)
})

test('a missing, a masked and a running unit are told apart', () => {
  expect(parseUnits(recorded('three-units'), ['Id', 'LoadState', 'MainPID'])).toEqual([
    { Id: 'missing.service', LoadState: 'not-found', MainPID: 0 },
    { Id: 'zkfc.service', LoadState: 'masked', MainPID: 0 },
    { Id: 'namenode.service', LoadState: 'loaded', MainPID: 81 },
  ])
})

test('a name without quotes keeps its backslash', () => {
  expect(parseUnits('Wants=data\\x2d1.mount\nBoundBy=\n', ['Wants', 'BoundBy'])).toEqual([
    { Wants: ['data\\x2d1.mount'], BoundBy: [] },
  ])
})

test.each(['', 'Running in chroot, ignoring request.\n'])(
  'the output %j has no unit',
  async text => {
    expect(parseUnits(text, ['Id'])).toEqual([])
    expect(await readUnit(async () => text, 'zkfc', ['Id'])).toEqual({})
  },
)
