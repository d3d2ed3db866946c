import { expect, test } from 'vitest'
import { StandAside } from './stand-aside.ts'

test('two failed rounds do not add up if the server has served between them', () => {
  const standAside = new StandAside()
  standAside.onFailedToLead(0)
  standAside.onServing()
  expect(standAside.onFailedToLead(86_400_000)).toBe(false)
})

test('a server that has stood aside does so again after one round, until a learner reaches it', () => {
  const standAside = new StandAside()
  standAside.onFailedToLead(0)
  standAside.onFailedToLead(1_000)
  standAside.onServing()
  expect(standAside.onFailedToLead(60_000)).toBe(true)
})
