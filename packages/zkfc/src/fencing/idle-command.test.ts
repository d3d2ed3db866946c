import { expect, test } from 'vitest'
import { configuration, FakeExec, fencingRuntime } from '../../test/fencing/fake-exec.ts'
import { fencesNothing, NodeFencer } from './index.ts'

function nameOf(command: string): string {
  const conf = configuration({ 'dfs.ha.fencing.methods': `shell(${command})` })
  return NodeFencer.create(conf, fencingRuntime(new FakeExec(() => ({})))).methods[0].text
}

test.each([
  'echo "switching"',
  '/bin/echo fencing $target_host >&2; exit 0',
  'echo "a; b | c > d" >>/var/log/fence.log 2>&1',
  'printf "%s\\n" "$(date +%s)" && true',
  'echo fenced | logger -t zkfc',
  '/bin/true, echo x',
  ':',
])('the command %s fences nothing', command => {
  expect(fencesNothing(nameOf(command))).toBe(true)
})

test.each([
  'echo o >/proc/sysrq-trigger',
  'echo off >"/run/pdu.log.in"',
  'echo off | nc pdu 23',
  'echo fencing; /opt/fence.sh',
  'echo fencing & /opt/fence.sh',
  'echo "$(/opt/fence.sh)"',
  'echo `/opt/fence.sh`',
  'echo <(/opt/fence.sh)',
  `echo "'"; /opt/fence.sh "'"`,
  'echo new, /opt/fence.sh',
  'echo no; exit 1',
  'echo-fence',
])('the command %s may fence', command => {
  expect(fencesNothing(nameOf(command))).toBe(false)
})
