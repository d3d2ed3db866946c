import { NetworkError } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { runWatchdog } from './run-watchdog.ts'

test.each([
  ['IPv6 is disabled on a host that is cut off', 'ETIMEDOUT', 'EADDRNOTAVAIL', true],
  ['the kernel of such a host has no IPv6', 'ETIMEDOUT', 'EAFNOSUPPORT', true],
  ['IPv6 is disabled on a connected host', 'ECONNREFUSED', 'EADDRNOTAVAIL', false],
  ['only IPv6 reaches the JournalNode', 'ENETUNREACH', 'ECONNREFUSED', false],
  ['the host has no free port', 'EADDRNOTAVAIL', 'ENETUNREACH', false],
  ['the watchdog has no descriptors', 'EMFILE', 'EMFILE', false],
])('a JournalNode has addresses of both IP versions, and %s', async (_, ipv4, ipv6, isFrozen) => {
  const codes = { '192.0.2.1': ipv4, '2001:db8::1': ipv6 }
  const signals = new Set()
  const sim = new Simulation({ seed: 1 })
  sim.host('nn1').spawn('watchdog', ({ clock }) => {
    const watchdog = runWatchdog({
      clock,
      network: { connect: at => Promise.reject(new NetworkError(codes[at.host], at, 'failed')) },
      processes: { isStopped: () => false, signal: (_to, signal) => void signals.add(signal) },
      report() {},
      exit() {},
    })
    watchdog.onOrder({
      duty: { identity: { pid: 7 }, dueMs: clock.now() + 2000 },
      journalNodes: [Object.keys(codes).map(host => ({ host, port: 8485 }))],
      nameNodes: [],
      controller: [],
    })
  })
  await sim.runFor(5000)
  expect(signals.has('stop')).toBe(isFrozen)
})
