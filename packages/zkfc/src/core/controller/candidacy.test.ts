import { expect, test, vi } from 'vitest'
import { Candidacy } from './candidacy.ts'

test.each([
  ['no breadcrumb names it', { ok: true, value: [] }, 0, 1],
  ['the breadcrumb cannot be read', { ok: false }, 0, 1],
  ['the breadcrumb names it', { ok: true, value: ['nn2'] }, 0, 0],
  ['this controller has just ceded the role', { ok: false }, 10_000, 0],
])(
  'an active NameNode makes a missing breadcrumb doubtful only without a controller behind it: %s',
  (_, breadcrumb, cedeMs, count) => {
    const election = { onUnnamedActive: vi.fn() }
    const parts = { context: { now: 0 }, session: {}, health: {}, refusals: {}, election }
    const candidacy = new Candidacy({ local: { namenodeId: 'nn1' } }, parts)
    candidacy.stayOutFor(cedeMs)
    candidacy.onRefusalsKnown({ members: [{ id: 'nn2', isActive: true }], breadcrumb })
    expect(election.onUnnamedActive).toHaveBeenCalledTimes(count)
  },
)
