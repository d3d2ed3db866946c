/** The steps of `baton demo`. Each line that they print fits into 80 columns. */
import { time, type Fault } from '@baton/drill'
import { otherThan, SESSION_LEFT_MS_MIN, type NameNodeId } from './node/demo-cluster.ts'
import type { DemoActions } from './node/demo-actions.ts'

export interface TourStep extends Pick<
  Fault,
  'name' | 'isPlanned' | 'keepsSessions' | 'mayMoveAfterMs'
> {
  /** Returns the announcement that is printed before the step. */
  readonly announcement: (active: NameNodeId) => string
  /** If set, this step must cause a failover. Otherwise the active NameNode must stay active. */
  readonly moves?: true
  /** Prepares the cluster for the step, before the step is announced and measured. */
  readonly prepare?: (actions: DemoActions) => Promise<void>
  /** Causes the fault. May return a line to print. */
  readonly fault: (actions: DemoActions, active: NameNodeId) => Promise<string | void> | void
  /** Repairs the cluster, which is not part of the measurement. May return a line to print. */
  readonly repair?: (actions: DemoActions, old: NameNodeId) => Promise<string | void> | void
}

export const SWITCHOVER: TourStep = {
  name: 'planned failover (switchover)',
  announcement: active => `An operator moves the role: baton switchover ${otherThan(active)}`,
  moves: true,
  isPlanned: true,
  prepare: actions => actions.untilLeaseHeld(),
  fault: ({ cluster }, active) => cluster.switchOver(otherThan(active)),
}

export const KILL: TourStep = {
  name: 'active NameNode killed (kill -9)',
  announcement: active => `The active NameNode ${active} crashes (kill -9).`,
  moves: true,
  prepare: actions => actions.untilLeaseHeld(),
  fault: ({ cluster }, active) => cluster.kill(active),
  repair: ({ cluster }, old) => cluster.start(old),
}

export const ISOLATE: TourStep = {
  name: "active NameNode's host cut off",
  announcement: active =>
    `The host of ${active} is cut off, so the fencing script cannot reach it.`,
  moves: true,
  prepare: async actions => {
    await actions.restartOutsiders()
    await actions.untilLeaseHeld()
  },
  fault: async (actions, active) => {
    actions.cluster.cutOff(active)
    const afterMs = await actions.untilFrozen(active)
    return `Its controller freezes ${active} after ${time(afterMs)}, which makes a failover safe.`
  },
  repair: async (actions, old) => {
    const isFrozen = actions.cluster.signal(old, 0)
    actions.cluster.reconnect()
    await actions.untilGone(old)
    actions.cluster.start(old)
    if (!isFrozen) return `The network returns. ${old} has been fenced, and restarts as standby.`
    return `The network returns. The frozen ${old} is killed, and restarts as standby.`
  },
}

const FENCE: TourStep = {
  name: 'active NameNode hangs, controller killed',
  announcement: active =>
    `${active} hangs and its controller crashes, so only fencing can stop it.`,
  moves: true,
  fault: async (actions, active) => {
    await actions.cluster.kill(`zkfc-${active}`)
    actions.cluster.signal(active, 'SIGSTOP')
    const afterMs = await actions.untilGone(active)
    return `The other controller's fencing script kills ${active} after ${time(afterMs)}.`
  },
  repair: ({ cluster }, old) => {
    cluster.start(old)
    cluster.start(`zkfc-${old}`)
  },
}

const RESTART_CONTROLLER: TourStep = {
  name: "active's controller restarted",
  announcement: active => `The controller of ${active} crashes, and is restarted.`,
  mayMoveAfterMs: SESSION_LEFT_MS_MIN,
  fault: async (actions, active) => {
    await actions.cluster.restart(`zkfc-${active}`)
    await actions.untilLeaseHeld()
    await actions.untilSettled()
    if ((await actions.active()) === active) return undefined
    return 'Its session has ended before it was back, as can happen on a busy machine.'
  },
}

const KILL_MINORITY: TourStep = {
  name: "JournalNode and coordination's leader killed",
  announcement: () => 'A JournalNode and the leader of the coordination servers crash.',
  keepsSessions: true,
  fault: async actions => {
    const { cluster } = actions
    const leader = await actions.leader()
    await Promise.all([cluster.kill(leader), cluster.kill('journalnode2')])
    await actions.leader()
  },
  repair: async actions => {
    await actions.cluster.repair()
    await actions.untilServing()
  },
}

export const TOUR: readonly TourStep[] = [
  SWITCHOVER,
  KILL,
  ISOLATE,
  FENCE,
  RESTART_CONTROLLER,
  KILL_MINORITY,
]
