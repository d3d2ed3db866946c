import { expect, test } from 'vitest'
import { judgeLease } from './lease-as-fence.ts'

const NOW_MS = 10_000

/** `host` has the states of the NameNode's and the controller's port, and the controller's answer. */
function judge(host, { ageMs = 0, ...facts } = {}) {
  const [nameNodePort, controllerPort, controller] = host.split(' ')
  const atMs = NOW_MS - ageMs
  return judgeLease({
    nowMs: NOW_MS,
    host: { atMs, nameNodePort, controllerPort, controller },
    ...facts,
  })
}

const FAILED = { haveMethodsEnded: true }
const CLAIMED = { ...FAILED, hasScriptSucceeded: true }
const EXPIRED = { expiryMs: NOW_MS }

/** The verdicts while the methods run, and after all have failed: before the epoch, and at the expiry. */
const AT_ONCE = ['raiseEpoch', 'fenced', 'raiseEpoch', 'fenced']
const AS_LAST_RESORT = ['wait', 'wait', 'raiseEpoch', 'fenced']
const NEVER = Array(4).fill('notKept')

test.each([
  ['silent silent', {}, 'onlyLinkCut'],
  ['silent silent', EXPIRED, 'onlyLinkCut'],
  ['refuses refuses', FAILED, 'onlyLinkCut'],
  ['silent silent', { expiryMs: NOW_MS + 1 }, 'wait'],
  ['silent silent', CLAIMED, 'raiseEpoch'],
  ['accepts accepts', { ...FAILED, ...EXPIRED }, 'fenced'],
  ['silent accepts', { ...FAILED, ...EXPIRED }, 'fenced'],
])("after a watchdog's greeting, the ports %s and %j lead to %s", (host, facts, verdict) => {
  expect(judge(host, { ...facts, greeting: 'heard' })).toBe(verdict)
})

const HOSTS = [
  ['is silent', 'silent silent', AT_ONCE],
  ['has frozen its NameNode', 'accepts accepts hasFrozen', AT_ONCE],
  ['has a controller and no NameNode', 'refuses accepts hasNotFrozen', AT_ONCE],
  [
    'has not frozen it',
    'accepts accepts hasNotFrozen',
    ['raiseEpoch', 'wait', 'raiseEpoch', 'fenced'],
  ],
  ['has a stalled controller', 'accepts accepts', AS_LAST_RESORT],
  ["hides the controller's port", 'accepts silent', AS_LAST_RESORT],
  ["hides the NameNode's port", 'silent accepts', AS_LAST_RESORT],
  ['may be behind a firewall that rejects', 'refuses refuses', AS_LAST_RESORT],
  ['could not be looked up', 'unknown unknown', AS_LAST_RESORT],
  ["has only Hadoop's controller", 'refuses accepts hasNoLease', AS_LAST_RESORT],
  ['has a NameNode and no controller', 'accepts refuses', NEVER],
  ['has a NameNode with a full queue and no controller', 'silent refuses', NEVER],
  ["has a NameNode and Hadoop's controller", 'accepts accepts hasNoLease', NEVER],
]

test.each(HOSTS)('the lease counts at the right step if the old host %s', (_, host, verdicts) => {
  const steps = [{}, EXPIRED, FAILED, { ...FAILED, ...EXPIRED }]
  expect(steps.map(facts => judge(host, facts))).toEqual(verdicts)
})

test('no lease counts before its expiry, or before the host was checked', () => {
  const verdicts = HOSTS.map(([, host]) => judge(host, { ...FAILED, expiryMs: NOW_MS + 1 }))
  expect(new Set(verdicts)).toEqual(new Set(['wait', 'notKept']))
  expect(judgeLease({ nowMs: NOW_MS, ...FAILED, ...EXPIRED })).toBe('wait')
})

const UNASKED = { wasUnreachable: true }

test.each([
  [
    'a freeze from before the expiry may have ended',
    'accepts accepts hasFrozen',
    { ...EXPIRED, ageMs: 1 },
    'wait',
  ],
  ['recent silence counts', 'silent silent', { ...EXPIRED, ageMs: 499 }, 'fenced'],
  ['older silence does not fence', 'silent silent', { ...EXPIRED, ageMs: 500 }, 'wait'],
  ['older silence raises no epoch', 'silent silent', { ageMs: 500 }, 'wait'],
  [
    'a NameNode that returns is asked to step down',
    'accepts accepts hasFrozen',
    UNASKED,
    'reachableAgain',
  ],
  [
    'a host that returns without its NameNode is not',
    'refuses accepts hasNotFrozen',
    UNASKED,
    'raiseEpoch',
  ],
  ["a script's success counts if the NameNode is gone", 'refuses accepts', CLAIMED, 'gone'],
  ["a firewall does not confirm a script's success", 'refuses refuses', CLAIMED, 'raiseEpoch'],
  [
    'a NameNode that returns after a script needs the lease',
    'accepts accepts',
    { ...CLAIMED, ...UNASKED },
    'raiseEpoch',
  ],
])('%s', (_, host, facts, verdict) => expect(judge(host, facts)).toBe(verdict))
