import { describe, expect, test } from 'vitest'
import { errorOf, ok, part, QuorumWorld, refused, requestOf } from '../../../test/quorum-world.ts'
import { willing, withSegment } from '../../../test/quorum-world.ts'

describe('what every JournalNode has to do', () => {
  test('is done by all or fails', () => {
    const world = new QuorumWorld((node, call) =>
      node === 2 ? refused('no') : willing(node, call),
    )
    const error = errorOf(world.results.get(world.everyNode({ method: 'format', force: false })))
    expect(error.message).toContain('c:8485: java.io.IOException: no')
    world.script = willing
    expect(world.results.get(world.everyNode({ method: 'format', force: true }))).toBe('done')
    expect(requestOf(world.callsTo(0)[0])).toMatchObject({ force: false, jid: { identifier: 'j' } })
  })

  test('shows data where one has some', () => {
    const world = new QuorumWorld(node => ok({ isFormatted: node === 1 }))
    expect(world.results.get(world.everyNode({ method: 'isFormatted' }))).toBe(true)
  })

  test('can be a format, after which the journal begins anew', () => {
    const world = new QuorumWorld(withSegment(5, [part(5, 9), part(5, 9), part(5, 9)]))
    world.recover()
    world.everyNode({ method: 'format', force: true })
    expect(world.results.get(world.start(1))).toBe('done')
  })
})

test('nothing is formatted while a segment is written', () => {
  const world = new QuorumWorld().open()
  const ticket = world.everyNode({ method: 'format', force: true })
  expect(errorOf(world.results.get(ticket)).kind).toBe('misuse')
  expect(world.results.get(world.journal(1))).toBe('done')
})
