/**
 * The faults that `baton drill` can cause on the demo cluster. Each drill has the same form as a
 * step of `baton demo`, and repairs the cluster afterwards.
 */
import { HANG, KILL, SWITCHOVER, type TourStep } from './demo-tour.ts'

export type DrillKind = 'kill' | 'hang' | 'isolate' | 'power-off' | 'switchover'
/**
 * The kinds of fault that `baton drill` can cause on a real cluster. `power-off` is excluded,
 * because Baton can simulate a power loss only in the demo.
 */
export type ClusterDrillKind = Exclude<DrillKind, 'power-off'>

const ISOLATE: TourStep = {
  name: "active NameNode's host cut off",
  announcement: active =>
    `The NameNode ${active} and its controller are frozen. To the others, their host seems cut off. ${active} will be killed.`,
  moves: true,
  fault: ({ cluster }, active) => {
    cluster.signal(`zkfc-${active}`, 'SIGSTOP')
    cluster.signal(active, 'SIGSTOP')
  },
  repair: async ({ cluster }, old) => {
    cluster.signal(`zkfc-${old}`, 'SIGCONT')
    await cluster.restart(old)
  },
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
  repair: ({ cluster }, old) => cluster.powerOn(old),
}

export const DEMO_DRILLS: Readonly<Record<DrillKind, TourStep>> = {
  kill: KILL,
  hang: HANG,
  isolate: ISOLATE,
  'power-off': POWER_OFF,
  switchover: SWITCHOVER,
}
