import { expect, test } from 'vitest'
import { describeEvent } from './events.ts'
import type { ControllerEvent } from './events.ts'

const base = { at: 1_700_000_000_000, nameserviceId: 'mycluster', namenodeId: 'nn2' }
const target = { namenodeId: 'nn1', address: 'host1:8020' }

const examples: readonly (readonly [ControllerEvent, string])[] = [
  [
    { ...base, kind: 'leaseChanged', what: 'ended', cause: 'it was replaced', durationMs: 41_348 },
    'nn2: its frozen NameNode was killed and has to be started again: it was replaced (it was frozen 41348 ms earlier)',
  ],
  [
    { ...base, kind: 'healthChanged', from: 'healthy', to: 'notResponding', cause: 'refused' },
    'nn2: health is not responding (was healthy): refused',
  ],
  [
    { ...base, kind: 'gracefulFenceEnded', target, ok: false, durationMs: 12.4 },
    'nn2: nn1 (host1:8020) did not confirm that it is standby in 12 ms',
  ],
  [
    {
      ...base,
      kind: 'fencingAttempt',
      target,
      number: 1,
      methodCount: 2,
      attempt: {
        method: 'sshfence',
        target: 'host1/192.0.2.1:8020',
        ok: false,
        cause: 'the login was refused',
        output: '',
        durationMs: 3,
        timedOut: false,
      },
    },
    'nn2: fencing nn1 (host1:8020), method 1/2 sshfence: failed, the login was refused',
  ],
  [
    {
      ...base,
      kind: 'fencingAttempt',
      target,
      number: 2,
      methodCount: 2,
      attempt: {
        method: 'lease',
        target: 'host1/192.0.2.1:8020',
        ok: false,
        cause: 'nn1 has promised nothing',
        output: '',
        durationMs: 3,
        timedOut: false,
      },
    },
    'nn2: fencing nn1 (host1:8020), lease of its own controller: failed, nn1 has promised nothing',
  ],
  [
    { ...base, kind: 'breadcrumbDeleted', proof: 'processGone' },
    'nn2: deleted its breadcrumb: the process is proven gone',
  ],
  [
    { ...base, kind: 'controllerStopping', mode: 'keep', returnByWallTime: 1_700_000_010_000 },
    'nn2: controller is stopping and keeps the role for a restart; it must be back by ' +
      '22:13:30 UTC, or another controller takes over (the limit is set by ' +
      'ha.zookeeper.session-timeout.ms)',
  ],
  [
    {
      ...base,
      kind: 'retryScheduled',
      what: 'becoming active',
      delayMs: 6240.4,
      attempt: 5,
      durationMs: 24,
    },
    'nn2: retries becoming active in 6240 ms (attempt 5)',
  ],
  [
    {
      ...base,
      kind: 'failoverEnded',
      ok: true,
      from: target,
      steps: [
        { name: 'fencing', durationMs: 20 },
        { name: 'activation', durationMs: 200.6 },
      ],
    },
    'nn2: failover from nn1 (host1:8020) is done (fencing 20 ms, activation 201 ms)',
  ],
  [
    {
      ...{ ...base, kind: 'silenceJudged', verdict: 'deadlock', of: 'namespace', isEnded: true },
      ...{ silentMs: 12_040, pid: 42, cpuMs: 30, threads: ['editor', 'monitor'] },
    },
    'nn2: the NameNode (process 42) has not answered a request that needs the namespace lock for 12.0 s. It hangs, and is ' +
      'killed: its threads are deadlocked, and requests are waiting for them (editor, monitor)',
  ],
  [
    { ...base, kind: 'cedeRequested', periodMs: -1, caller: 'hdfs' },
    'nn2: hdfs ends the cede period',
  ],
]

test.each(examples)('example event %# is described with the expected text', (event, text) => {
  expect(describeEvent(event)).toBe(text)
})
