import { expect, test } from 'vitest'
import { requireReadiness } from './refusal.ts'

test('a drill refuses a target that could take over only in a switchover', () => {
  const status = { nameNodes: [], verdict: { outcome: 'ready' } }
  const planWith = isReady => ({
    isReady: true,
    to: { state: 'standby', isHealthy: true, isReady },
  })
  expect(() => requireReadiness(status, planWith(true))).not.toThrow()
  expect(() => requireReadiness(status, planWith(false))).toThrow('a failover would work')
})
