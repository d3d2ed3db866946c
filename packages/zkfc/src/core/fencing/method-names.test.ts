import { expect, test } from 'vitest'
import { fencesNothing, requiresOperator } from './method-names.ts'
import { needsHost } from '../../fencing/methods.ts'

const kindOf = (method: string): string | undefined => {
  if (fencesNothing(method)) return 'nothing'
  if (requiresOperator(method)) return 'people'
  return needsHost(method) ? 'ssh' : undefined
}

test.each([
  ['shell(/bin/true)', 'nothing'],
  ['shell(/usr/bin/true) 2', 'nothing'],
  ['shell(true)', 'nothing'],
  ['shell(exit …)', 'nothing'],
  // The display name hides the arguments of this command. They might contain a second command that
  // really fences, so the method does not count as doing nothing.
  ['shell(/bin/true …)', undefined],
  ['shell(/etc/baton/true-power-off.sh)', undefined],
  ['shell(/etc/baton/fencing/always-fail.sh)', 'people'],
  ['sshfence(hdfs)', 'ssh'],
  ['sshfence 2', 'ssh'],
  ['org.apache.hadoop.ha.SshFenceByTcpPort(hdfs)', 'ssh'],
])('the fencing method %s is classified as %s', (method, kind) => {
  expect(kindOf(method)).toBe(kind)
})
