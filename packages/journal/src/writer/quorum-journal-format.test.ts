import { describe, expect, test } from 'vitest'
import { errorOf, ok, part, QuorumWorld, refused, requestOf } from '../../test/quorum-world.ts'
import { willing, withSegment } from '../../test/quorum-world.ts'

describe('a call that needs every JournalNode', () => {
  test('format fails if one JournalNode refuses, and succeeds if all of them accept', async () => {
    const world = new QuorumWorld((node, call) =>
      node === 2 ? refused('no') : willing(node, call),
    )
    const error = errorOf(world.results.get(await world.format(false)))
    expect(error.message).toContain('c:8485: java.io.IOException: no')
    world.script = willing
    expect(world.results.get(await world.format(true))).toBe('done')
    expect(requestOf(world.callsTo(0)[0])).toMatchObject({ force: false, jid: { identifier: 'j' } })
  })

  test('isFormatted returns true if any one JournalNode is formatted', async () => {
    const world = new QuorumWorld(node => ok({ isFormatted: node === 1 }))
    expect(world.results.get(await world.track(world.writer.hasSomeData()))).toBe(true)
  })

  test('after a forced format, the writer can start a segment at txid 1 again', async () => {
    const world = new QuorumWorld(withSegment(5, [part(5, 9), part(5, 9), part(5, 9)]))
    await world.recover()
    await world.format(true)
    expect(world.results.get(await world.start(1))).toBe('done')
  })
})

test('the writer refuses to format while a segment is open', async () => {
  const world = await new QuorumWorld().open()
  const ticket = await world.format(true)
  expect(errorOf(world.results.get(ticket)).kind).toBe('misuse')
  expect(world.results.get(await world.journal(1))).toBe('done')
})
