import {
  JOURNALNODES,
  otherThan,
  SERVERS,
  SESSION_GONE_MS,
  type NameNodeId,
} from './demo-cluster.ts'
import type { Fault } from '../drill/gauge.ts'
import type { DemoHands } from './demo-hands.ts'

export interface TourStep extends Pick<Fault, 'name' | 'isPlanned' | 'keepsSessions'> {
  /** Returns the announcement that is printed before the step. */
  readonly says: (active: NameNodeId) => string
  /** If set, the other NameNode must become active. Otherwise the same one must stay active. */
  readonly moves?: true
  /** Runs before the announcement and the measurement. */
  readonly prepare?: (hands: DemoHands) => Promise<void>
  /** Causes the fault. May return a note to print with the result. */
  readonly fault: (hands: DemoHands, active: NameNodeId) => Promise<string | void> | void
  /** Repairs the cluster. This is not part of the measurement. */
  readonly repair?: (hands: DemoHands, old: NameNodeId) => Promise<void> | void
  /** Skips the repair, because the next step does it. */
  readonly isLeft?: true
}

/** The number of the JournalNode that stays down during the first failovers. */
const KILLED = 2

export const KILL: TourStep = {
  name: 'active NameNode killed (kill -9)',
  says: active => `Now the process of the active NameNode ${active} is killed.`,
  moves: true,
  prepare: hands => hands.untilPromised(),
  fault: ({ cluster }, active) => cluster.kill(active),
  repair: ({ cluster }, old) => cluster.start(old),
}

export const HANG: TourStep = {
  name: 'active NameNode hangs (SIGSTOP)',
  says: active => `Now ${active} hangs: its sockets stay open, it answers nothing.`,
  moves: true,
  fault: ({ cluster }, active) => void cluster.signal(active, 'SIGSTOP'),
  repair: ({ cluster }, old) => cluster.restart(old),
}

export const SWITCHOVER: TourStep = {
  name: 'planned failover (haadmin)',
  says: active => `An operator moves the role from ${active} to ${otherThan(active)}.`,
  moves: true,
  isPlanned: true,
  fault: ({ cluster }, active) => cluster.failover(active, otherThan(active)),
}

export const TOUR: readonly TourStep[] = [
  {
    name: 'one JournalNode killed (kill -9)',
    says: () => `One of ${JOURNALNODES.length} JournalNodes is killed; two hold every edit.`,
    keepsSessions: true,
    fault: ({ cluster }) => cluster.kill(`journalnode${KILLED}`),
  },
  { ...KILL, isLeft: true },
  {
    name: 'killed NameNode started again',
    says: active => `${otherThan(active)} is started again; it must come up as standby.`,
    fault: async (hands, active) => {
      hands.cluster.start(otherThan(active))
      await hands.untilState(otherThan(active), 'standby')
    },
  },
  HANG,
  {
    name: 'killed JournalNode started again',
    says: () => `JournalNode ${KILLED} is started again; it must take edits again.`,
    keepsSessions: true,
    fault: async hands => {
      hands.cluster.start(`journalnode${KILLED}`)
      const afterMs = await hands.untilJournalNodeWrites(KILLED)
      return `JournalNode ${KILLED} takes edits again after ${Math.round(afterMs)} ms`
    },
  },
  {
    name: "active's controller restarted",
    says: active => `The controller of ${active} is killed and started again at once.`,
    fault: async (hands, active) => {
      await hands.cluster.restart(`zkfc-${active}`)
      await hands.quietFor(SESSION_GONE_MS)
    },
  },
  {
    name: "active's controller killed for good",
    says: active => `The controller of ${active} is killed and stays away.`,
    moves: true,
    fault: ({ cluster }, active) => cluster.kill(`zkfc-${active}`),
    repair: ({ cluster }, old) => cluster.start(`zkfc-${old}`),
  },
  {
    name: "coordination's leader killed (kill -9)",
    says: active =>
      `The leader of ${SERVERS.length} coordination servers is killed; ${active} stays active.`,
    keepsSessions: true,
    fault: async hands => {
      const old = await hands.leader()
      await hands.cluster.kill(`server${old.id}`)
      const next = await hands.leader()
      // Wait long enough for a lost session to expire.
      await hands.quietFor(SESSION_GONE_MS)
      hands.cluster.start(`server${old.id}`)
      return `server ${next.id} leads instead of ${old.id} after ${Math.round(next.afterMs)} ms`
    },
    repair: hands => hands.untilServing(),
  },
  SWITCHOVER,
]
