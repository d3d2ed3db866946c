import {
  JOURNALNODES,
  otherThan,
  SERVERS,
  SESSION_GONE_MS,
  type NameNodeId,
} from './demo-cluster.ts'
import type { Fault } from './measure/gauge.ts'
import type { DemoActions } from './demo-actions.ts'

export interface TourStep extends Pick<Fault, 'name' | 'isPlanned' | 'keepsSessions'> {
  /** Returns the announcement that is printed before the step. */
  readonly announcement: (active: NameNodeId) => string
  /** If set, this step must cause a failover. Otherwise the active NameNode must stay active. */
  readonly moves?: true
  /** Prepares the cluster for the step, before the step is announced and measured. */
  readonly prepare?: (actions: DemoActions) => Promise<void>
  /** Causes the fault. May return a note to print with the result. */
  readonly fault: (actions: DemoActions, active: NameNodeId) => Promise<string | void> | void
  /** Repairs the cluster. This is not part of the measurement. */
  readonly repair?: (actions: DemoActions, old: NameNodeId) => Promise<void> | void
  /**
   * If set, the demo does not repair the cluster after this step. The next step of the demo does
   * that.
   */
  readonly skipsRepair?: true
}

/** The id of the JournalNode that the demo kills and leaves down during its first failovers. */
const KILLED = 2

export const KILL: TourStep = {
  name: 'active NameNode killed (kill -9)',
  announcement: active => `Now the process of the active NameNode ${active} is killed.`,
  moves: true,
  prepare: actions => actions.untilLeaseHeld(),
  fault: ({ cluster }, active) => cluster.kill(active),
  repair: ({ cluster }, old) => cluster.start(old),
}

export const HANG: TourStep = {
  name: 'active NameNode hangs (SIGSTOP)',
  announcement: active =>
    `Now ${active} hangs: its sockets stay open, but it does not answer. It will be killed.`,
  moves: true,
  fault: ({ cluster }, active) => void cluster.signal(active, 'SIGSTOP'),
  repair: ({ cluster }, old) => cluster.restart(old),
}

export const SWITCHOVER: TourStep = {
  name: 'planned failover (haadmin)',
  announcement: active =>
    `An operator moves the active role from ${active} to ${otherThan(active)}.`,
  moves: true,
  isPlanned: true,
  fault: ({ cluster }, active) => cluster.failover(active, otherThan(active)),
}

export const TOUR: readonly TourStep[] = [
  {
    name: 'one JournalNode killed (kill -9)',
    announcement: () =>
      `One of ${JOURNALNODES.length} JournalNodes is killed; the other two have every edit.`,
    keepsSessions: true,
    fault: ({ cluster }) => cluster.kill(`journalnode${KILLED}`),
  },
  { ...KILL, skipsRepair: true },
  {
    name: 'killed NameNode started again',
    announcement: active => `${otherThan(active)} is started again; it must come up as standby.`,
    fault: async (actions, active) => {
      actions.cluster.start(otherThan(active))
      await actions.untilState(otherThan(active), 'standby')
    },
  },
  HANG,
  {
    name: 'killed JournalNode started again',
    announcement: () => `JournalNode ${KILLED} is started again; it must accept edits again.`,
    keepsSessions: true,
    fault: async actions => {
      actions.cluster.start(`journalnode${KILLED}`)
      const afterMs = await actions.untilJournalNodeWrites(KILLED)
      return `JournalNode ${KILLED} accepts edits again after ${Math.round(afterMs)} ms`
    },
  },
  {
    name: "active's controller restarted",
    announcement: active => `The controller of ${active} is killed and started again at once.`,
    fault: async (actions, active) => {
      await actions.cluster.restart(`zkfc-${active}`)
      await actions.quietFor(SESSION_GONE_MS)
    },
  },
  {
    name: "active's controller killed for good",
    announcement: active => `The controller of ${active} is killed and is not restarted.`,
    moves: true,
    fault: ({ cluster }, active) => cluster.kill(`zkfc-${active}`),
    repair: ({ cluster }, old) => cluster.start(`zkfc-${old}`),
  },
  {
    name: "coordination's leader killed (kill -9)",
    announcement: active =>
      `The leader of ${SERVERS.length} coordination servers is killed; ${active} stays active.`,
    keepsSessions: true,
    fault: async actions => {
      const old = await actions.leader()
      await actions.cluster.kill(`server${old.id}`)
      const next = await actions.leader()
      // Wait longer than the session timeout. If a ZooKeeper session was not carried over to the
      // new leader, it then expires within this step, and the demo reports the loss.
      await actions.quietFor(SESSION_GONE_MS)
      actions.cluster.start(`server${old.id}`)
      return `server ${next.id} leads instead of ${old.id} after ${Math.round(next.afterMs)} ms`
    },
    repair: actions => actions.untilServing(),
  },
  SWITCHOVER,
]
