import { expect, test } from 'vitest'
import { parseZooCfg } from '../../config/config.ts'
import { ConnectionThrottle } from './connection-throttle.ts'

function throttle(lines: string, chance = 0) {
  const config = parseZooCfg(`dataDir=/d\nclientPort=2181\n${lines}`, 'zoo.cfg')
  const random = { int: (below: number) => Math.floor(below * chance) }
  return new ConnectionThrottle(config.connectionThrottle, 0, random)
}

const countOf = (admits: () => boolean) =>
  Array.from({ length: 100 }, admits).filter(Boolean).length

test('all connections are admitted if the throttle is off', () => {
  const none = throttle('')
  expect(countOf(() => none.admits('global', 0))).toBe(100)
})

test('the connection throttle admits one connection per token, and refills its tokens over time', () => {
  const limited = throttle(
    'connection_throttle_tokens=10\nconnection_throttle_fill_time=100\nconnection_throttle_fill_count=2',
  )
  expect(countOf(() => limited.admits('global', 0))).toBe(10)
  expect(countOf(() => limited.admits('global', 250))).toBe(5)
  expect(countOf(() => limited.admits('global', 100_000))).toBe(10)
})

test('if the connection throttle weighs sessions, a new global session costs more tokens than a local session', () => {
  const weighed = () =>
    throttle('connection_throttle_tokens=10\nconnection_throttle_weight_enabled=true')
  const [global, renewed, local] = [weighed(), weighed(), weighed()]
  expect(countOf(() => global.admits('global', 0))).toBe(10)
  expect(countOf(() => renewed.admits('renewed', 0))).toBe(15)
  expect(countOf(() => local.admits('local', 0))).toBe(30)
})

test('while the throttle has no tokens, the probability of dropping a connection grows', () => {
  const lines =
    'connection_throttle_tokens=1\nconnection_throttle_fill_time=1000000\n' +
    'connection_throttle_freeze_time=10\nconnection_throttle_drop_increase=0.25'
  const unlucky = throttle(lines, 0.6)
  expect(unlucky.admits('global', 0)).toBe(true)
  for (const nowMs of [20, 40, 60]) expect(unlucky.admits('global', nowMs)).toBe(false)
  // A token is available again, but three quarters of the connections are still dropped.
  expect(unlucky.admits('global', 1_000_061)).toBe(false)
})
