import { expect, test } from 'vitest'
import { allFlags, compareFlags, lackedFlags } from './flags.ts'

const flags = (text: string, env = {}) => allFlags({ flags: text.split(' '), env })

test.each([
  ['-Xmx1g -Xmx8g -cp /a', '-Xmx8g -cp /b -XX:+StartAttachListener', []],
  ['--add-opens a/b=c', '--add-opens=a/b=c', []],
  ['-Xloggc:/log/gc-202601011200', '-Xloggc:/log/gc-202602021300', []],
  ['-Dstart=2026-01-01_12:00', '-Dstart=2026-02-02_13:00', []],
  ['-Djava.library.path=/a', '-Djava.library.path=/a:/a', []],
  ['-XX:+UseG1GC', '-XX:+UseParallelGC -XX:+UseG1GC -XX:-UseParallelGC', []],
  ['-javaagent:/a.jar -javaagent:/a.jar', '-javaagent:/a.jar', []],
  ['-Dbase=/data1', '-Dbase=/data2', ['-Dbase would change']],
  [
    '-javaagent:/1.jar',
    '-javaagent:/2.jar',
    ['-javaagent:/1.jar would be lost', '-javaagent:/2.jar would be added'],
  ],
  ['-Xmx8g -Dpin=hush', '-Xmx8g -Xmx1g', ['-Xmx would change', '-Dpin would be lost']],
  ['-XX:+UseG1GC', '-XX:+UseParallelGC -XX:+UseG1GC', ['-XX:UseParallelGC would be added']],
  [
    '-javaagent:/a.jar=1',
    '-javaagent:/a.jar=1 -javaagent:/a.jar=1',
    ['-javaagent:/a.jar would be loaded twice'],
  ],
])('from %s to %s, the differences are %j', (running, planned, differences) => {
  expect(compareFlags(flags(running), flags(planned))).toEqual(differences)
})

test('the flags in JAVA_TOOL_OPTIONS count too', () => {
  const planned = flags('-javaagent:/a.jar', { JAVA_TOOL_OPTIONS: '-javaagent:/a.jar' })
  expect(compareFlags(flags('-javaagent:/a.jar'), planned)).toHaveLength(1)
})

test('an experimental flag is carried together with the flag that unlocks it', () => {
  const wanted = flags('-XX:+UnlockExperimentalVMOptions -XX:G1NewSizePercent=9')
  expect(lackedFlags(wanted, flags('-XX:+UnlockExperimentalVMOptions'))).toEqual(wanted)
})
