/** What `baton adopt` shows without arguments: this host's daemons, and the cluster's next step. */
import { cmd, shellWord } from '@baton/runtime'
import { findDaemons, type Daemon } from '@baton/host/daemons/daemons'
import { allFlags, ATTACH_FLAG } from '@baton/host/daemons/flags'
import type { Host } from '../operations/host.ts'
import type { Cluster, Member, View } from './cluster.ts'
import { identityOf } from './identity.ts'
import { isPart, PARTS, type Part } from './parts.ts'
import { findOutdated } from './outdated.ts'
import { restartsByItself } from './plan.ts'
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
      all.filter(({ kind }) => kind === part).map(one => listed(host, part, one, records[part])),
    ),
  )
  const next = isRoot
    ? await findNextStep(host, cluster, { all, daemons, records, isUndo })
    : `Run ${cmd`sudo baton adopt`} to see the next step.`
  return { host: host.name, daemons, next }
}

async function listed(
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

interface Found {
  readonly all: readonly Daemon[]
  readonly daemons: readonly ListedDaemon[]
  readonly records: Adoptions
  readonly isUndo: boolean
}

async function findNextStep(
  host: Host,
  cluster: Cluster,
  { all, daemons, records, isUndo }: Found,
): Promise<string> {
  const open = Object.values(records).find(({ isFinished }) => !isFinished)
  if (open !== undefined) {
    return `An earlier command has not finished. Run ${cmd`baton adopt ${open.part}`}, or add --undo to go back.`
  }
  const isOutdated = daemons.some(({ outdated }) => outdated.length > 0)
  if (isOutdated && !isUndo)
    return `To bring this host up to date, run as root: ${cmd`baton adopt all`}`
  const own = PARTS.flatMap(part => all.filter(({ kind, conf }) => kind === part && conf !== ''))
  if (own.some(({ starter }) => starter.by === 'manager')) {
    return 'A manager runs daemons of this host. Follow "By hand" in deploy/migrate.md.'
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
  const isNamed = view.servers.some(({ isHere }) => isHere)
  const hasWorkHere = isUndo
    ? Object.keys(records).length > 0
    : daemons.some(one => !one.isAdopted && (one.part !== 'server' || isNamed))
  return nextStep(view, asker, { hasWorkHere, isUndo })
}

type Progress = Readonly<Record<'hasWorkHere' | 'isUndo', boolean>>
type Placed = Pick<Member, 'address' | 'isHere' | 'isBaton'>

const hostOf = ({ address }: Pick<Member, 'address'>): string => address.replace(/:\d+$/, '')

function otherHostsOf(daemons: readonly Pick<Member, 'address' | 'isHere'>[]): readonly string[] {
  return [...new Set(daemons.filter(({ isHere }) => !isHere).map(hostOf))]
}

/** Lists the cluster's controllers, JournalNodes and coordination servers. */
function partsOf({ groups, servers }: View): readonly Placed[] {
  const controllers = groups
    .flatMap(group => group.nameNodes)
    .flatMap(({ address, isHere, controller }) =>
      controller === undefined ? [] : { address, isHere, isBaton: controller.isBaton },
    )
  return [...controllers, ...groups.flatMap(group => group.members), ...servers]
}

/** A daemon that hides its software counts neither as done nor as left. */
function nextStep(view: View, asker: Daemon, progress: Progress): string {
  const step = findHostStep(view, asker, progress)
  if (step !== undefined) return step
  const unknown = otherHostsOf(partsOf(view).filter(({ isBaton }) => isBaton === undefined))
  if (unknown.length === 0) return describeEnd(view, progress)
  return `This host is done, but cannot see which software runs on ${unknown.join(' and ')}. There, ${cmd`sudo baton adopt`} lists the daemons.`
}

/** The hosts without an active NameNode come first, and this host before the others. */
function findHostStep(
  view: View,
  { user, conf }: Daemon,
  { hasWorkHere, isUndo }: Progress,
): string | undefined {
  const nameNodes = view.groups.flatMap(group => group.nameNodes)
  const left = [
    ...nameNodes.filter(({ isUnsupervised }) => isUnsupervised && !isUndo),
    ...partsOf(view).filter(({ isBaton }) => isBaton === isUndo),
  ]
  const hosts = otherHostsOf(left)
  const active = nameNodes.filter(({ state }) => state === 'active')
  const free = hosts.filter(name => !active.some(one => hostOf(one) === name))
  // An undo leaves a daemon alone that Baton has not adopted.
  const isWorkHere = hasWorkHere || (!isUndo && left.some(({ isHere }) => isHere))
  const command = `run as root: ${cmd`baton adopt all${isUndo ? ' --undo' : ''}`}`
  if (isWorkHere && !active.some(({ isHere }) => isHere)) return `On this host, ${command}`
  if (free.length > 0) return `On ${free.join(', then on ')}, ${command}`
  if (!isWorkHere && hosts.length === 0) return undefined
  const switchover = cmd`sudo -u ${shellWord(user)} baton --conf ${shellWord(conf)} switchover`
  const last = isWorkHere ? 'this host' : hosts.join(', then on ')
  return `On a NameNode's host, run "${switchover}". Then, on ${last}, ${command}`
}

function describeEnd(view: View, { isUndo }: Progress): string {
  const seesHdfs = view.groups.some(({ nameNodes }) => nameNodes.length > 0)
  const parts = 'controllers, JournalNodes and coordination servers'
  if (!isUndo) {
    return seesHdfs
      ? `Nothing is left to adopt: all ${parts} are Baton's.`
      : `All coordination servers are Baton's. For HDFS, run ${cmd`baton adopt`} on the host of a NameNode.`
  }
  if (partsOf(view).some(({ isBaton }) => isBaton))
    return 'Baton\'s remaining daemons were not adopted. Follow "By hand" in deploy/migrate.md.'
  return seesHdfs
    ? `Nothing is left to undo: all ${parts} that answer are Java's.`
    : `No coordination server that answers is Baton's. For HDFS, run ${cmd`baton status`} on the host of a NameNode.`
}
