/**
 * The faults that `baton drill` can cause on the demo cluster. Each drill has the same form as a
 * step of `baton demo`, and repairs the cluster afterwards.
 */
import type { DrillKind } from '@baton/drill'
import { HUNG_LIMIT_MS } from './node/demo-cluster.ts'
import { ISOLATE, KILL, SWITCHOVER, type TourStep } from './demo-tour.ts'

const HANG: TourStep = {
  name: 'active NameNode hangs (SIGSTOP)',
  announcement: active =>
    `${active} hangs. The demo's controllers wait ${HUNG_LIMIT_MS / 1_000} s (default: 45 s), and then kill it.`,
  moves: true,
  prepare: actions => actions.untilLeaseHeld(),
  fault: ({ cluster }, active) => void cluster.signal(active, 'SIGSTOP'),
  repair: ({ cluster }, old) => cluster.restart(old),
}

/**
 * Simulates a power loss of the active NameNode's host. Such a host does not close its TCP
 * connections, and no fencing method can reach it.
 */
const POWER_OFF: TourStep = {
  name: "active NameNode's host without power",
  announcement: active =>
    `The host of ${active} loses power: its NameNode, its controller, a JournalNode and a coordination ` +
    'server are frozen (SIGSTOP). No connection is closed, and no fencing method reaches them. They will be killed.',
  moves: true,
  prepare: actions => actions.untilLeaseHeld(),
  fault: (actions, active) => actions.powerOff(active),
  repair: ({ cluster }) => cluster.powerOn(),
}

export const DEMO_DRILLS: Readonly<Record<DrillKind, TourStep>> = {
  kill: KILL,
  hang: HANG,
  isolate: ISOLATE,
  'power-off': POWER_OFF,
  switchover: SWITCHOVER,
}
