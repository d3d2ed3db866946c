import { expect, test, vi } from 'vitest'
import { SafeModePause } from './safe-mode-pause.ts'

test('a survey ends no pause that was set after its questions', () => {
  const pause = { namenodeId: 'nn1', reason: '', cause: 'safeMode', hasFutureBlocks: true }
  const pauses = { holding: [{ ...pause, changedMs: 1 }], withdraw: vi.fn(), extend: vi.fn() }
  const context = { now: 0, wallMs: 0, event: vi.fn() }
  const parts = { context, pauses, surveys: { ask: vi.fn() }, nameNode: { isActive: false } }
  const watch = new SafeModePause('nn2', parts)
  const safeModes = [{ id: 'nn1', state: 'active', cause: 'off' }]
  const surveyed = { facts: { safeModes, breadcrumb: { ok: true, value: ['nn1'] } } }
  watch.begin()

  watch.advance()
  pauses.holding = [{ ...pause, changedMs: 2 }]
  watch.onSurveyed(surveyed, { role: 'standby' })
  expect(pauses.withdraw).not.toHaveBeenCalled()

  watch.advance()
  watch.onSurveyed(surveyed, { role: 'standby' })
  expect(pauses.withdraw).toHaveBeenCalledOnce()
})
