import { expect, test } from 'vitest'
import { ACTIVATING, ACTIVE, last, played, STANDBY } from '../../../test/support/moves.ts'

/* A graceful failover that overlaps with an automatic one. */
const asked = [...STANDBY, 'failover', 'activeRead ok data=nn2']

test("on gracefulFailover, a controller that already holds the lock checks its NameNode's state before it reports success", () => {
  for (const where of [ACTIVE, ACTIVATING]) {
    const lines = [...where, 'failover', 'activeRead ok data=own']
    expect(last(lines)).not.toContain('answer')
  }
  const lines = [...ACTIVE, 'failover', 'activeRead ok data=own']
  expect(last(lines)).toContain('call=getServiceStatus')
  expect(last([...lines, 'called ok active'])).toContain('answer 901 ok')
  expect(last([...lines, 'called ok standby'])).toContain('answer 901 ServiceFailedException')
})

test('a graceful failover succeeds if the target becomes active while a third controller is being asked to cede', () => {
  const won = ['watch deleted', 'zk ok', 'zk noNode', 'zk ok', 'called ok', 'called ok']
  const player = played([...asked, ...won, 'zk ok owner=me'])
  // The third controller answers. The old active's controller is down, together with its host.
  player.play('ceded ok')
  expect(player.play('ceded refused "gone"').join('\n')).not.toContain('answer')
  player.play('ceded ok')
  expect(player.play('called ok active').join('\n')).toContain('answer 901 ok')
})

test('a graceful failover ignores a failed activation of its target if that happened before the old active NameNode was asked to step down', () => {
  const failed = ['watch deleted', 'zk ok', 'zk noNode', 'zk badVersion', 'session closed']
  const player = played([...asked, ...failed])
  const effects = ['ceded ok', 'ceded ok'].flatMap(line => player.play(line)).join('\n')
  expect(effects).not.toContain('gracefulFailoverEnded')
})

test('the controllers that ceded are told to rejoin the election even if the graceful failover fails', () => {
  const effects = last([...asked, 'ceded ok', 'ceded refused "gone"'])
  expect(effects.match(/cedeRemote .*periodMs=-1/g)?.length).toBe(2)
})

test('a gracefulFailover request is answered even if the session closes while the lock is being read', () => {
  const reading = [...ACTIVE, 'failover', 'cede 10000', 'called ok', 'zk noNode']
  expect(last([...reading, 'session closed'])).toContain('answer 901')
})
