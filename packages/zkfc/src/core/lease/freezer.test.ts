import { describe, expect, test } from 'vitest'
import { StepContext } from '../step-context.ts'
import { Freezer } from './freezer.ts'

const identity = { pid: 7, startTicks: '1', bootId: 'b' }
const IDLE = { busyCount: 0, stuckCount: 0, deliveredCount: 0, answeredCount: 3, writableCount: 3 }
const NOT_REPLACED = { hasEpochs: true, answerDueMs: null }
const WALL_MS = 1_000_000

/** A freezer with a lease time of 4 s and a write timeout of 20 s, whose clock shows 10 s. */
class Driven extends Freezer {
  constructor(leaseMs = 4000, context = new StepContext()) {
    super({ leaseMs, writeTxnsMs: 20_000, journalNodeCount: 3 }, context)
    this.context = context
    this.at(10_000).cover(identity)
  }

  /** Sets the clock, and forgets the earlier effects. */
  at(now) {
    this.effects = this.context.begin(now, { wallMs: WALL_MS + now })
    return this
  }

  get done() {
    return this.effects.map(({ kind, signal, event }) => signal ?? event?.what ?? kind)
  }

  hears(signal, outcome) {
    return this.onSignalled({ signal, outcome }, 6500)
  }

  sees(sockets = {}, askedMs = this.context.now) {
    this.onChecked({ askedMs, check: { ...IDLE, ...sockets } }, false)
    return this
  }

  samples(askedMs, hasUnsyncedEdits) {
    this.onEditsSampled({ askedMs, hasUnsyncedEdits })
    return this
  }

  stopped(frozenInWriteAt) {
    this.freeze(frozenInWriteAt)
    this.hears('stop', 'stopped')
    return this
  }

  /** Returns the time at which the freezer gives the NameNode up, if that is within a minute. */
  killedMs() {
    while (this.context.now < 70_000) {
      this.at(this.context.now + 100).killIfJustified(NOT_REPLACED)
      if (this.done.includes('kill')) return this.context.now
    }
  }
}

describe('signals', () => {
  test('a NameNode counts as frozen only while it has been seen stopped since the last freeze', () => {
    const freezer = new Driven()
    for (let count = 0; count < 2; count++) {
      freezer.at(10_000).freeze()
      freezer.hears('stop', 'done')
      expect([freezer.isVerifiedFrozen, freezer.done]).toEqual([false, ['stop']])
      freezer.hears('stop', 'stopped')
      freezer.hears('stop', 'stopped')
      expect([freezer.isVerifiedFrozen, freezer.done]).toEqual([true, ['stop', 'frozen']])
      expect(freezer.effects[1].event).toMatchObject({ kind: 'leaseChanged', durationMs: 3500 })
      freezer.at(10_000).thaw('')
      freezer.hears('stop', 'stopped')
      expect([freezer.isVerifiedFrozen, freezer.done]).toEqual([false, ['continue', 'thawed']])
      expect(freezer.effects[1].event).not.toHaveProperty('durationMs')
      expect(freezer.deadline).toBe(Infinity)
    }
  })

  test('a running NameNode is only probed, and no confirmation continues it', () => {
    const freezer = new Driven().stopped().sees()
    freezer.thaw('')
    freezer.at(11_000).inspect()
    expect(freezer.effects).toEqual([{ kind: 'signal', signal: 'probe', identity }])
    expect(freezer.onConfirmed(11_000)).toBe(false)
  })

  test('a freeze that ends before it has taken effect is not reported', () => {
    const freezer = new Driven()
    freezer.freeze()
    freezer.thaw('')
    expect(freezer.done).toEqual(['stop', 'continue'])
  })

  test.each([
    ['stop', NOT_REPLACED],
    ['kill', { successorId: 'nn2' }],
  ])('the signal "%s" is repeated every 100 ms', (signal, facts) => {
    const freezer = new Driven().stopped()
    freezer.killIfJustified(facts)
    const sent = [10_099, 10_100, 10_199, 10_200].map(now => {
      freezer.at(now).advance()
      return freezer.done.join()
    })
    expect(sent).toEqual(['', signal, '', signal])
  })

  test('only a frozen NameNode is killed, and it is never continued afterwards', () => {
    const freezer = new Driven()
    freezer.killIfJustified({ successorId: 'nn2' })
    freezer.stopped().killIfJustified({ successorId: 'nn2' })
    freezer.inspect()
    expect([freezer.isVerifiedFrozen, freezer.onConfirmed(10_000)]).toEqual([false, false])
    expect(freezer.hears('kill', 'done')).toEqual({ kind: 'gone' })
    expect(freezer.done).toEqual(['stop', 'frozen', 'kill', 'ended'])
    expect(() => freezer.thaw('')).toThrow()
  })

  test('a refused signal is reported once, but a refused probe is no failure', () => {
    const freezer = new Driven()
    const news = ['probe', 'stop', 'stop'].map(signal => freezer.hears(signal, 'refused')?.kind)
    expect([news, freezer.hasFailed]).toEqual([[undefined, 'failed', undefined], true])
  })

  test('a NameNode gets a lease time to stop', () => {
    const freezer = new Driven()
    freezer.freeze()
    expect(freezer.at(13_999).hears('stop', 'done')).toBeUndefined()
    expect(freezer.at(14_000).hears('stop', 'done').problem.cause).toMatch('keeps running')
  })

  test('only the result of a SIGSTOP shows that another program has continued the NameNode', () => {
    const freezer = new Driven().stopped().at(10_100)
    freezer.hears('continue', 'done')
    freezer.hears('stop', 'done')
    expect(freezer.done).toEqual(['frozen'])
    expect(freezer.effects[0].event).not.toHaveProperty('durationMs')
  })

  test('without a process, no signal is sent and no result counts', () => {
    const freezer = new Driven()
    freezer.cover(null)
    expect(freezer.hears('probe', 'gone')).toBeUndefined()
    expect(() => freezer.freeze()).toThrow('must be known')
  })
})

describe('continuing', () => {
  test.each([
    [10_000, 10_000, true],
    [9999, 10_000, false],
    [10_000, 9999, false],
  ])('frozen at 10 s, a check of %i and a confirmation of %i suffice: %s', (...row) => {
    const [checkedMs, confirmedMs, isEnough] = row
    expect(new Driven().stopped().sees({}, checkedMs).onConfirmed(confirmedMs)).toBe(isEnough)
  })

  test('nothing that was seen in one freeze counts in the next', () => {
    const freezer = new Driven().stopped().sees({ busyCount: 3 })
    freezer.thaw('')
    freezer.sees({ busyCount: 3 })
    expect(freezer.at(20_000).stopped().onConfirmed(20_000)).toBe(false)
    expect(freezer.killedMs()).toBeUndefined()
  })

  test.each([
    [19_999, true],
    [20_000, false],
  ])('after an outage of %i ms, abandoned calls are harmless: %s', (outageMs, isHarmless) => {
    const freezer = new Driven().samples(9000, false).stopped()
    freezer.at(9000 + outageMs).sees({ hasAbandonedCalls: true, writableCount: 0 })
    expect(freezer.onConfirmed(10_000)).toBe(isHarmless)
  })

  test.each([
    [false, false, false],
    [true, false, true],
    [true, true, false],
  ])('confirmed: %s, in a write: %s, so the check asks for a successor: %s', (...row) => {
    const [isConfirmed, hasUnsyncedEdits, withPeers] = row
    const freezer = new Driven().samples(9000, hasUnsyncedEdits).stopped()
    if (isConfirmed) freezer.onConfirmed(10_000)
    freezer.at(11_000).inspect()
    const check = { kind: 'checkFreeze', identity, hasUnsyncedEdits, withPeers, askedMs: 11_000 }
    expect(freezer.effects).toEqual([check])
  })
})

describe('giving up', () => {
  test.each([
    ['it was last seen without one', 29_000, f => f.samples(9000, false).samples(8000, false)],
    ['it was seen without one a lease time ago', 26_000, f => f.samples(6000, false)],
    ['its lease was last confirmed', 27_000, f => f.onConfirmed(7000)],
    ['a lease before the freeze, if nobody watched', 26_500, f => f.samples(5999, false)],
  ])('the timeout of a write counts from when %s', (_, killedMs, before) => {
    const freezer = new Driven()
    before(freezer)
    freezer.samples(9500, true).stopped().samples(9900, false)
    expect(freezer.killedMs()).toBe(killedMs)
  })

  test('a write that is reported only after the freeze counts too', () => {
    expect(new Driven().stopped().samples(9900, true).killedMs()).toBe(26_500)
  })

  test('a long lease time takes at most a quarter of that timeout', () => {
    expect(new Driven(60_000).samples(9500, true).stopped().killedMs()).toBe(25_000)
  })

  test('a restarted controller keeps that timeout', () => {
    const first = new Driven().samples(9000, false).samples(9500, true)
    expect(first.frozenInWriteAt).toBeUndefined()
    const second = new Driven().at(20_000).stopped(first.stopped().frozenInWriteAt)
    expect(second.killedMs()).toBe(first.killedMs())
    expect(new Driven().stopped().frozenInWriteAt).toBeUndefined()
  })

  test.each([
    ['no write', 34_900, {}],
    ['a write that was answered', 34_900, { busyCount: 3 }],
    ['a stuck write', 26_500, { busyCount: 3, stuckCount: 3 }],
    ['unknown sockets', 26_500, undefined],
  ])(
    'continued by others at 15 s with %s, it may be in a write until %i',
    (_, killedMs, sockets) => {
      const freezer = new Driven().stopped()
      if (sockets) freezer.sees(sockets)
      for (const now of [15_000, 16_000]) freezer.at(now).hears('stop', 'done')
      expect(freezer.sees({ busyCount: 3 }).killedMs()).toBe(killedMs)
    },
  )

  test('a successor is kept waiting for a write timeout from when it became ready', () => {
    const cutOff = { hasAbandonedCalls: true, answeredCount: 0, writableCount: 0 }
    const freezer = new Driven().stopped()
    freezer.at(12_000).onConfirmed(12_000)
    freezer.at(15_000).sees(cutOff)
    freezer
      .at(18_000)
      .sees({ ...cutOff, hasSuccessor: true })
      .onConfirmed(18_000)
    expect(freezer.killedMs()).toBe(35_000)
  })
})
