import { expect, test } from 'vitest'
import { Player } from '../../../test/support/golden.ts'
import { deriveHeldRole } from './held-role.ts'

const kindsOf = (player, lines) =>
  lines.map(line => {
    player.play(line)
    return deriveHeldRole(player.core).kind
  })

const ELECTED = [
  'start',
  'session connected session=0x10',
  'zk ok',
  'begin',
  'connected',
  'status standby',
  'healthy',
  'zk ok',
  'recorded',
  'zk noNode',
]

test('the controller needs a lease for its NameNode from just before it writes the breadcrumb', () => {
  const player = new Player()
  expect(kindsOf(player, ELECTED).slice(-2)).toEqual(['released', 'held'])
  // The steps: write the breadcrumb, connect, activate, read the lock again, get a report.
  const lines = ['zk ok', 'called ok', 'called ok', 'zk ok owner=me', '+1000 status active']
  expect(kindsOf(player, lines)).toEqual(lines.map(() => 'held'))
})

test('the controller does not release its lease while its NameNode may still become active', () => {
  const player = new Player()
  kindsOf(player, [...ELECTED, 'zk ok', 'called ok'])
  const lines = ['called noAnswer "no answer"', 'called ok standby', '+1000 status standby']
  expect(kindsOf(player, lines)).toEqual(lines.map(() => 'lockLost'))
})
