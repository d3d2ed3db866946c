import { describe, expect, test } from 'vitest'
import {
  ACTIVATING,
  ACTIVE,
  last,
  OWN_CRUMB_CHECKED,
  played,
  SENT,
  STANDBY,
  WON,
} from '../../../test/support/moves.ts'

/*
 * Tests requests that arrive while the controller is activating its NameNode. The tests check which
 * calls to the NameNode are queued, and which of them may still be sent after the controller has
 * checked the lock or canceled the activation.
 */
const REWON = ['session connected session=0x11', 'zk ok', 'zk ok data=own version=0', 'zk ok']

describe('a call that is queued between the lock check and transitionToActive', () => {
  const ceding = [...ACTIVATING, 'cede 10000']

  test('a queued call reaches the NameNode before transitionToActive, and the controller checks the lock again between the two', () => {
    const player = played(ceding)
    const opened = player.play('called ok').join('\n')
    expect(opened).toContain('call=transitionToStandby')
    expect(opened).not.toContain('transitionToActive')
  })

  test('transitionToActive is not sent after the NameNode has confirmed standby for a cedeActive request', () => {
    const player = played([...ceding, 'called ok'])
    const effects = ['called ok', 'called ok', '+1', 'session closed', '+100']
      .flatMap(line => player.play(line))
      .join('\n')
    expect(effects).not.toContain('transitionToActive')
    expect(effects).toContain('answer 900 ok')
  })

  test('transitionToActive is not sent if cedeActive arrives while the lock is being checked again', () => {
    const player = played([...ACTIVATING, 'pause 900', 'called ok', 'cede 10000', 'zk ok'])
    const effects = ['zk ok owner=me', 'called ok', 'called ok', 'called ok']
      .flatMap(line => player.play(line))
      .join('\n')
    expect(effects).not.toContain('transitionToActive')
  })

  test('a queued status query delays transitionToActive, which the controller then sends after checking the lock again', () => {
    const asked = [...STANDBY, 'failover', 'activeRead ok data=nn2', 'ceded ok', 'ceded ok']
    const active = ['watch deleted', 'zk ok', 'zk noNode', 'zk ok', 'called ok', 'called ok']
    // The NameNode is active, but the lock is lost before the other controllers have rejoined.
    const lost = [...asked, ...active, 'zk ok owner=me', 'session expired', ...REWON]
    const player = played([...lost, 'ceded ok', 'ceded ok'])
    const opened = player.play('called ok').join('\n')
    expect(opened).toContain('call=getServiceStatus')
    expect(opened).not.toContain('transitionToActive')
    expect(player.play('called ok standby').join('\n')).toContain('openForActive')
    expect(player.play('called ok').join('\n')).toContain('transitionToActive')
  })
})

describe('the pending connection attempt of an aborted activation', () => {
  const rewon = ['session connected session=0x11', 'zk ok', ...OWN_CRUMB_CHECKED, 'zk ok']
  const lost = [...ACTIVATING, 'session expired', '+3000', ...rewon]

  test('aborting an activation at once cancels its pending attempt to connect to the NameNode', () => {
    expect(last([...ACTIVATING, 'session expired'])).toContain('closeForActive')
    expect(last([...ACTIVATING, 'cede 10000', 'session expired'])).toContain('closeForActive')
  })

  test('a connection to the NameNode that opens after its activation was aborted does not affect the next activation', () => {
    for (const end of ['called ok', 'called noAnswer "aborted"', 'called refused "x"']) {
      const player = played([...lost, end])
      expect(player.core.nameNode.state.current?.call).toBe('open')
      expect(player.play('called ok').join('\n')).toContain('transitionToActive')
    }
  })

  test('a stopping controller exits without waiting for its pending attempt to connect to the NameNode', () => {
    const player = played([...ACTIVATING, 'stop keep', 'session closed'])
    expect(player.play('called noAnswer "aborted"').join('\n')).toContain('ended')
  })
})

test('an activation ignores the reply to a status query that an earlier, aborted activation sent', () => {
  const again = ['session expired', ...REWON]
  const player = played([...ACTIVE, ...again, 'session expired', '+3000', ...REWON])
  expect(player.play('called ok active').join('\n')).toBe('call call=getServiceStatus limitMs=5000')
  expect(player.play('called ok active').join('\n')).toContain('zk exists lock')
})

test('a controller that wins the lock again first sends its NameNode to standby if an earlier transitionToActive is still unanswered', () => {
  // The health connection breaks, and the controller leaves the election and wins the lock again.
  // Meanwhile its first transitionToActive is still pending.
  const left = [...SENT, '+10 ended reset', 'connectFailed refused', 'session closed']
  const back = ['+1000', 'connected', 'status active', 'healthy', ...REWON]
  const player = played([...left, ...back])
  expect(player.play('called noAnswer "time-out"').join('\n')).toContain('call=getServiceStatus')
  expect(player.play('called ok active').join('\n')).toContain('call=transitionToStandby')
  expect(player.play('called ok').join('\n')).toContain('call=getServiceStatus')
  expect(player.play('called ok standby').join('\n')).toContain('openForActive')
})

test('the controller does not busy-loop if closing its ZooKeeper session takes longer than its retry delay', () => {
  const player = played([...ACTIVATING, 'called remote "x"'])
  expect(() => player.play('+3000')).not.toThrow()
  expect(player.play('session closed').join('\n')).toContain('openSession')
})

describe('while the controller waits for the lock of its earlier session to expire', () => {
  const waiting = [
    ...STANDBY.slice(0, 5),
    'status active',
    'healthy',
    'zk nodeExists',
    'zk ok',
    'zk ok owner=0x9 data=own',
  ]

  test('a controller that waits for the lock of its earlier session keeps waiting as long as that session owns the lock', () => {
    const player = played([...waiting, 'zk ok owner=0x9', 'watch changed'])
    expect(player.play('zk ok owner=0x9')).toEqual([])
    expect(player.core.election.role).toBe('waiting')
  })

  test('the controller sends its NameNode to standby if the lock has passed to another controller', () => {
    for (const seen of [['zk ok owner=0x9', 'watch changed'], []]) {
      const player = played([...waiting, ...seen])
      expect(player.play('zk ok owner=0x20').join('\n')).toContain('zk sync lock')
      player.play('zk ok')
      const effects = player.play('zk ok owner=0x20 data=nn2').join('\n')
      expect(effects).toContain('call=transitionToStandby')
    }
  })

  test('the controller verifies the lock again if its owner changed during a connection loss', () => {
    const lost = ['zk ok owner=0x9', 'session disconnected', '+50 session connected']
    expect(last([...waiting, ...lost, 'zk ok owner=0x20'])).toContain('zk sync lock')
  })
})

test('if ZooKeeper rejects a request under load, the controller checks a second later whether it was applied', () => {
  for (const error of ['throttledOp', 'requestTimeout', 'operationTimeout']) {
    const player = played([...STANDBY, '+10 watch deleted', `zk ${error}`])
    expect(player.play('+900').join('\n')).not.toContain('zk ')
    expect(player.play('+200').join('\n')).toContain('zk getData lock')
  }
})

test('the controller keeps the breadcrumb on cedeActive if it has not confirmed since the activation that it holds the lock', () => {
  // The NameNode has confirmed standby, but the controller does not know yet whether it still holds
  // the lock.
  const player = played([...SENT, 'cede 10000', 'called ok'])
  const effects = player.play('called ok').join('\n')
  expect(effects).toContain('standbyEnded {"ok":true')
  expect(effects).toContain('breadcrumbKept')
  expect(effects).not.toContain('zk ')
})

test('if the lock znode is deleted during fencing, the controller notices that before it writes the breadcrumb', () => {
  const fencing = [...WON, 'zk ok data=nn2 version=3', 'fenced no "refused"']
  const lines = [...fencing, 'watch deleted', 'fenced ok "exit 0"']
  expect(last(lines)).not.toContain('setData')
  expect(last([...lines, 'zk ok', 'zk noNode'])).not.toContain('setData')
})

test('a result that arrives from a canceled fencing attempt is not mistaken for the result of the current attempt', () => {
  const fencing = [...WON, 'zk ok data=nn2 version=3', 'fenced no "refused"']
  const player = played(fencing)
  const old = player.core.election.activation.fencing.state.id
  const again = ['session connected session=0x11', 'zk ok', 'zk ok data=nn2 version=3']
  for (const line of ['session expired', '+3000', ...again]) player.play(line)
  expect(player.core.election.activation.fencing.state.id).toBeGreaterThan(old)
  expect(player.play(`fenced ok "exit 0" id=${old}`)).toEqual([])
  expect(player.play('fenced no "refused"').join('\n')).toContain('runFencing')
})

test.each([
  ['is spared if ours is a standby', 'standby', false],
  ['is fenced if ours is active too', 'active', true],
])('an active NameNode with manual failover %s', (_, ours, isFenced) => {
  const won = [...STANDBY, `+1000 status ${ours}`, 'healthy', 'watch deleted', 'zk ok']
  const effects = last([...won, 'zk ok data=nn2 version=3', 'fenced no "it refuses" manual'])
  expect(effects.includes('runFencing nn2')).toBe(isFenced)
  expect(effects.includes('closeSession')).toBe(!isFenced)
})
