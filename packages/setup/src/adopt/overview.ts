/** What `baton adopt` shows without arguments: this host's daemons, and the cluster's next step. */
import { cmd } from '@baton/runtime'
import { findDaemons, type Daemon } from '@baton/host/daemons/daemons'
import { allFlags, ATTACH_FLAG } from '@baton/host/daemons/flags'
import type { Host } from '../operations/host.ts'
import { BY_HAND } from './by-hand.ts'
import { listServers, type Cluster } from './cluster.ts'
import { identityOf } from './identity.ts'
import { nextStep } from './next-step.ts'
import { isPart, PARTS, type Part } from './parts.ts'
import { adviseToRepeat, findOutdated, mustBeRepeated } from './outdated.ts'
import { restartsByItself } from './plan.ts'
import { hasSeveralNameNodes } from './quorum.ts'
import { readRecords, type Adoption, type Adoptions } from './records.ts'
import { isAdopted } from './survey.ts'

interface ListedDaemon {
  readonly part: Part
  readonly software: Daemon['software']
  readonly pid: number
  readonly user: string
  /** `hand`, the name of a unit, or that of a manager. */
  readonly startedBy: string
  readonly unit: string | null
  /** The directory of the site files, or the path of zoo.cfg. It is empty if it is unknown. */
  readonly conf: string
  /** True for Baton's daemon in a unit, and for an adopted or equally prepared NameNode that its unit restarts. */
  readonly isAdopted: boolean
  /** What `baton adopt all` would bring up to date. Only root can see that. */
  readonly outdated: readonly string[]
}

export interface Overview {
  readonly host: string
  readonly daemons: readonly ListedDaemon[]
  readonly next: string
}

/** With `isUndo`, the next step is one of the way back. */
export async function makeOverview(
  host: Host,
  cluster: Cluster,
  isRoot: boolean,
  { isUndo = false } = {},
): Promise<Overview> {
  const [all, records] = await Promise.all([findDaemons(host), readRecords(host)])
  const daemons = await Promise.all(
    PARTS.flatMap(part =>
      all
        .filter(({ kind }) => kind === part)
        .map(one => toListedDaemon(host, part, one, records[part])),
    ),
  )
  const next = isRoot
    ? await findNextStep(host, cluster, { all, daemons, records, isUndo })
    : `Run ${cmd`sudo baton adopt`} to see the next step.`
  return { host: host.name, daemons, next }
}

async function toListedDaemon(
  host: Host,
  part: Part,
  daemon: Daemon,
  record?: Adoption,
): Promise<ListedDaemon> {
  const { software, process, user, starter, flags } = daemon
  const unit = starter.by === 'unit' ? starter.unit.name : null
  const isRecorded = record !== undefined && isAdopted(daemon, record)
  const canAttach = allFlags({ flags, env: process.env }).includes(ATTACH_FLAG)
  return {
    part,
    software,
    pid: process.pid,
    user,
    startedBy: starter.by === 'manager' ? starter.name : (unit ?? 'hand'),
    unit,
    conf: daemon.conf,
    isAdopted:
      part === 'namenode'
        ? restartsByItself(daemon) && (isRecorded || canAttach)
        : software === 'baton' && unit !== null,
    outdated: isRecorded ? await findOutdated(host, record, daemon) : [],
  }
}

interface HostState {
  readonly all: readonly Daemon[]
  readonly daemons: readonly ListedDaemon[]
  readonly records: Adoptions
  readonly isUndo: boolean
}

async function findNextStep(
  host: Host,
  cluster: Cluster,
  { all, daemons, records, isUndo }: HostState,
): Promise<string> {
  const open = Object.values(records).find(({ isFinished }) => !isFinished)
  const several = PARTS.filter(part => daemons.filter(one => one.part === part).length > 1)
  if (open !== undefined && !several.includes(open.part)) {
    return `An earlier command has not finished. Run ${cmd`baton adopt ${open.part}`}, or add --undo to go back.`
  }
  const stale = daemons.filter(one => one.outdated.length > 0 && !several.includes(one.part))
  if (stale.length > 0 && !isUndo) {
    const repeated = Object.values(records)
      .filter(mustBeRepeated)
      .map(({ part }) => part)
    const isRepeated = stale.some(({ part }) => repeated.includes(part))
    if (isRepeated) return adviseToRepeat(repeated.filter(part => !several.includes(part)))
    const parts = several.length === 0 ? 'all' : stale.map(({ part }) => part).join(' ')
    return `To bring this host up to date, run as root: ${cmd`baton adopt ${parts}`}`
  }
  const own = PARTS.flatMap(part => all.filter(({ kind, conf }) => kind === part && conf !== ''))
  if (own.some(({ starter }) => starter.by === 'manager')) {
    return `A manager runs daemons of this host. ${BY_HAND}`
  }
  const asker = own.find(({ kind }) => kind === 'namenode' || kind === 'zkfc') ?? own[0]
  if (asker === undefined || !isPart(asker.kind)) {
    return `Run ${cmd`baton adopt`} on a host with a running NameNode, JournalNode or ZooKeeper.`
  }
  // The record also has the system properties to which the site files refer.
  const recorded = records[asker.kind]?.identity
  const identity =
    recorded?.conf === asker.conf ? recorded : await identityOf(host, asker.kind, asker)
  const view = await cluster.view(identity)
  if ('failure' in view) return `The state of the cluster is unknown: ${view.failure}`
  // A ZooKeeper that the view lacks belongs to another application.
  const isNamed = listServers(view).some(({ isHere }) => isHere)
  const isShared = several.includes('namenode') || hasSeveralNameNodes(view)
  const refused: readonly Part[] = isShared ? ['namenode', 'zkfc', ...several] : several
  // For the parts that are replaced by hand, the view says what is left.
  const isWanted = (part: Part): boolean =>
    (part !== 'server' || isNamed) && !refused.includes(part)
  const undone = PARTS.filter(part =>
    isUndo
      ? records[part] !== undefined
      : isWanted(part) && daemons.some(one => one.part === part && !one.isAdopted),
  )
  return nextStep(view, asker, { isUndo, undone, refused })
}
