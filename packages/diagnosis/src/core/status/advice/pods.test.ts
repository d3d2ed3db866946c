import { expect, test } from 'vitest'
import { commandForLog } from './commands.ts'
import { asPiped } from '../../../../../runtime/test/as-piped.ts'

test.each([
  ['namenode-0', 'kubectl -n own logs namenode-0 -c controller --tail=50'],
  ['namenode-0.namenode', 'kubectl -n own logs namenode-0 -c controller --tail=50'],
  ['namenode-0.namenode.hdfs', 'kubectl -n hdfs logs namenode-0 -c controller --tail=50'],
  ['namenode-0.hdfs.svc', 'kubectl -n hdfs logs namenode-0 -c controller --tail=50'],
  ['nn-0.nn.hdfs.svc.cluster.local', 'kubectl -n hdfs logs nn-0 -c controller --tail=50'],
  ['nn-1.example.com', 'journalctl -u baton-zkfc -n 50 on nn-1.example.com'],
  ['10.0.0.1', 'journalctl -u baton-zkfc -n 50 on 10.0.0.1'],
])('a command in a pod finds the log of the controller at %s with "%s"', (host, command) => {
  expect(asPiped(commandForLog({ kubernetes: { namespace: 'own' } }, 'zkfc', [host]))).toBe(command)
  expect(asPiped(commandForLog({}, 'zkfc', [host]))).toMatch(/^journalctl/)
})
