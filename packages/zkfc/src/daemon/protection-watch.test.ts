import { expect, test } from 'vitest'
import { ProtectionWatch } from './protection-watch.ts'

test('a refusal is reported while the controller keeps looking, and ends a minute after that', () => {
  let nowMs = 0
  const election = { role: 'standby', isActive: false }
  const watch = new ProtectionWatch({
    runtime: { clock: { now: () => nowMs }, logger: { info() {}, warn() {} } },
    core: { election, nameNode: {} },
    journal: { whyNoMajority: () => ({ isRefusal: true, text: 'no ticket' }) },
  })
  const kindsAfter = waitMs => {
    nowMs += waitMs
    return watch.check().map(({ kind }) => kind)
  }
  for (let round = 0; round < 3; round++) {
    watch.onRead('http://jn1:8480', { kind: 'webNeedsLogin', detail: 'HTTP status 401' })
    expect(kindsAfter(40_000)).toEqual(['webNeedsLogin', 'journalRefusal'])
  }
  election.role = 'init'
  expect(kindsAfter(21_000)).toEqual(['journalRefusal'])
  expect(kindsAfter(40_000)).toEqual([])
})
