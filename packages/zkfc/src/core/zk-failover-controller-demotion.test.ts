import { describe, expect, test } from 'vitest'
import { ACTIVE, played, SENT, last } from '../../test/support/moves.ts'

/*
 * A healthy active NameNode is demoted only on proof. No number of requests crashes the controller
 * or keeps it from making the calls that its NameNode needs.
 */
describe('right after the activation, before the NameNode has reported active once', () => {
  const expired = [...ACTIVE, 'session expired', 'session connected session=0x11']

  test('the loss of the lock is verified before the NameNode is demoted', () => {
    const found = last([...expired, 'zk nodeExists'])
    expect(found).toContain('zk sync lock')
    expect(found).not.toContain('transitionToStandby')
  })

  test('a lock with our own data does not cause a demotion', () => {
    const player = played([...expired, 'zk nodeExists', 'zk ok', 'zk ok owner=0x9 data=own'])
    expect(player.core.elector.state.role).toBe('waiting')
  })

  test('a status report that was in transit during the activation is not trusted', () => {
    const late = [...SENT.slice(0, -1), '+900', 'called ok', '+10 called ok', 'zk ok owner=me']
    const player = played([...late, 'status standby', 'healthy', 'session expired'])
    player.play('session connected session=0x11')
    expect(player.play('zk nodeExists').join('\n')).toContain('zk sync lock')
  })
})

describe('as many cede requests as the RPC server admits', () => {
  const ceding = Array.from({ length: 64 }, (_, at) => `cede 1000 request=${1000 + at}`)

  test('do not crash a controller that still has an unanswered activation to settle', () => {
    const player = played([...SENT, ...ceding])
    expect(() => player.play('called noAnswer "time-out"')).not.toThrow()
  })

  test('are all answered, and the controller comes back to the election', () => {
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

test('a confirmed activation is revoked if the session is lost before the lock is verified', () => {
  const lost = [...SENT, 'called ok', 'session expired']
  expect(last(lost)).toContain('call=transitionToStandby')
  expect(last([...lost, 'called ok'])).toContain('retryScheduled')
})
