import { readFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { expect, test } from 'vitest'
import { numberAfter, parseStat, softLimit, systemdGroupIn, textAfter } from './process-files.ts'

const own = name => readFileSync(`/proc/self/${name}`, 'utf8')

test("the parsers read this process's own files", () => {
  expect(parseStat(own('stat'))).toMatchObject({ nice: getPriority(process.pid), policy: 0 })
  expect(numberAfter('Uid', own('status'))).toBe(process.getuid())
  const openFiles = Number(/^Max open files +(\d+)/m.exec(own('limits'))[1])
  expect(softLimit('nofile', own('limits'))).toBe(openFiles)
  expect(softLimit('nofile', '')).toBe(Infinity)
})

test("a program's name cannot imitate other fields", () => {
  expect(parseStat(`7 (a) T (b) S${' 0'.repeat(40)}`).state).toBe('S')
  expect(textAfter('State', 'Name:\t\rState:\tT\nState:\tS (sleeping)')).toBe('S (sleeping)')
})

test('a line is found by its whole name, also at the start and the end of the file', () => {
  const values = ['PPid', 'Pid', 'Uid'].map(name => textAfter(name, 'PPid:\t1\nPid:\t2'))
  expect(values).toEqual(['1', '2', ''])
})

test.each([
  '0::/a.service\n',
  '9:name=systemd:/\n0::/a.service\n',
  '9:name=systemd:/a.service\n0::/\n',
])('the control group of systemd is found in %j', groups => {
  expect(systemdGroupIn(groups)).toBe('/a.service')
})
