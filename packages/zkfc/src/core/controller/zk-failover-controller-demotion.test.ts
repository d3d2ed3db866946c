import { describe, expect, test } from 'vitest'
import { ACTIVE, played, SENT, last } from '../../../test/support/moves.ts'

/*
 * These tests check two guarantees. A controller sends a healthy active NameNode to standby only if
 * it has proof that it lost the lock. And many concurrent requests neither crash the controller nor
 * keep it from making the calls that its NameNode needs.
 */
describe('right after the activation, before the NameNode has reported active once', () => {
  const expired = [...ACTIVE, 'session expired', 'session connected session=0x11']

  test('the controller verifies that it has lost the lock before it sends the NameNode to standby', () => {
    const found = last([...expired, 'zk nodeExists'])
    expect(found).toContain('zk sync lock')
    expect(found).not.toContain('transitionToStandby')
  })

  test('the NameNode is not sent to standby if the lock znode still names it', () => {
    const player = played([...expired, 'zk nodeExists', 'zk ok', 'zk ok owner=0x9 data=own'])
    expect(player.core.election.role).toBe('waiting')
  })

  test('the controller does not trust a standby report that its NameNode may have sent before it became active', () => {
    const late = [...SENT.slice(0, -1), '+900', 'called ok', '+10 called ok', 'zk ok owner=me']
    const player = played([...late, 'status standby', 'healthy', 'session expired'])
    player.play('session connected session=0x11')
    expect(player.play('zk nodeExists').join('\n')).toContain('zk sync lock')
  })
})

describe('the maximum number of concurrent cedeActive requests', () => {
  const ceding = Array.from({ length: 64 }, (_, at) => `cede 1000 request=${1000 + at}`)

  test('many concurrent cedeActive requests do not crash a controller whose transitionToActive is still unanswered', () => {
    const player = played([...SENT, ...ceding])
    expect(() => player.play('called noAnswer "time-out"')).not.toThrow()
  })

  test('the controller answers every cedeActive request and then rejoins the election', () => {
    const player = played([...ACTIVE, ...ceding])
    const effects: string[] = []
    for (let at = 0; at < 64; at += 1) {
      effects.push(...player.play('called ok'))
      if (at === 0)
        effects.push(...player.play('zk ok data=own version=0'), ...player.play('zk ok'))
      effects.push(...player.play('session closed'))
    }
    expect(effects.filter(effect => effect.startsWith('answer ')).length).toBe(64)
    expect(player.play('+1001').join('\n')).toContain('openSession')
  })
})

test('a NameNode that has just become active is sent to standby if the session is lost before the lock is read again', () => {
  const lost = [...SENT, 'called ok', 'session expired']
  expect(last(lost)).toContain('call=transitionToStandby')
  expect(last([...lost, 'called ok'])).toContain('retryScheduled')
})
