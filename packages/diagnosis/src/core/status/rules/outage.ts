/** Rules that explain why no NameNode is serving clients. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { ageText, cmd, maxOf } from '@baton/runtime'
import { describeStep, isFault, type FencingReport, type TransitionReport } from '@baton/zkfc'
import { about, isAbout, aboutFencing } from '../../subjects.ts'
import { findOwnAction } from '../evidence/actions.ts'
import {
  electionOf,
  hostOf,
  isDown,
  isLate,
  isRefused,
  joinIds,
  listActive,
  listPossibleStandbys,
  mayServeOthers,
  ownReportOf,
  reportOf,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import { adviseStatusOn, commandForLog, commandOn, commandTo } from '../advice/commands.ts'
import { adviseFirstStart } from './conversion.ts'
import { REFUSED, TOO_BUSY, type NameNodeFacts, type NameserviceFacts } from '../../facts/facts.ts'
import { findProcess } from '../advice/local-causes.ts'
import {
  adviseOnOutlivedLock,
  describeOutlivedLock,
  findOutlivedLock,
} from '../advice/lock-holder.ts'
import type { OutlivedLock } from '../advice/lock-holder.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { isChangingServer, takeoverBy } from '../../standing/readiness.ts'
import { adviseBeforeStart, adviseInsteadOfStart } from '../advice/silent-daemons.ts'
import {
  adviseOnFailure,
  adviseOnHadoopFence,
  describeMissingEdits,
  failuresIn,
  type Failing,
} from './failed-activation.ts'
import { adviseOnElection, adviseSecondLook } from './idle-controller.ts'
import { warnOfHeldReports } from './old-image.ts'
import { adviseOnObserver } from './observers.ts'
import { STRAY_LOCK } from './one-election.ts'
import { adviseOnSafeModePause } from './safe-mode-pause.ts'
import { defineRules, referToOthers, type FindingOf, type Found } from './rule.ts'
import { adviseOnSilence, answersItsController, waitForDump } from './silent-name-node.ts'
import { listAnswers } from '../evidence/evidence.ts'
import { isFailoverPaused, listCandidates } from '../takeover/candidates.ts'
import { isJournalLost, isNewWriterRefused } from '../../spare/journal-majority.ts'
import { describeStrayLock } from '../../standing/lock.ts'

export const FORCED =
  'use haadmin -transitionToActive with --forcemanual or --forceactive, or -failover with --forceactive:' +
  ' these skip fencing, and two NameNodes could be active'

/** No NameNode serves. That is a state of the cluster, and no mistake in its files. */
const OUTAGE = { severity: 'critical', check: 'notice', stopsSwitchover: true } as const

export const OUTAGE_RULES = defineRules([
  {
    name: 'everything-down',
    severity: 'critical',
    check: false,
    stopsSwitchover: true,
    find: facts => {
      if (!isEverythingDown(facts)) return []
      const why = 'the ports of all components refuse connections'
      const gist = listAnswers(facts).every(isDown)
        ? 'nothing runs'
        : 'all daemons refuse connections'
      const never =
        'use -format or -formatZK: the file system and the znodes of the controllers are still on the disks'
      return [
        {
          ...about('nameservice', facts.nameservice),
          why,
          remedy: adviseStartOrder(facts),
          never,
          gist,
        },
      ]
    },
  },
  {
    name: 'fencing-failed',
    ...OUTAGE,
    // Several controllers take turns at the same NameNode. One finding about it is enough.
    find: facts =>
      failuresIn(facts)
        .flatMap(failure => unfenced(facts, failure))
        .filter(
          ({ fencingOf }, at, all) => all.findIndex(one => one.fencingOf === fencingOf) === at,
        ),
  },
  {
    name: 'fencing-runs',
    ...OUTAGE,
    find: facts => fencesIn(facts).map(fence => beingFenced(facts, fence)),
  },
  {
    name: 'transition-runs',
    ...OUTAGE,
    logs: 'controllers',
    find: facts => transitionsIn(facts).map(found => inTransition(facts, found)),
  },
  {
    name: 'active-hangs',
    severity: 'critical',
    isSolvedByFailover: true,
    check: 'notice',
    stopsSwitchover: 'unlessFenced',
    find: facts => hanging(facts).map(node => hangs(facts, node)),
  },
  {
    name: 'active-unreachable',
    ...OUTAGE,
    find: facts =>
      unreachable(facts).map(node => ({
        ...about('namenode', node.id),
        why: `its controller says that it is active, but this host cannot reach it at ${node.address} (${whyNot(node.status)}). Clients may have the same problem`,
        remedy: adviseOnSilence(facts, node),
        never: FORCED,
        gist: `${node.id} does not answer this host`,
      })),
  },
  {
    name: 'frozen',
    ...OUTAGE,
    logs: 'controllers',
    find: facts =>
      frozen(facts).map(node => ({
        ...about('namenode', node.id),
        why: `its own controller froze it ${findOwnAction(node, 'freeze')?.when ?? 'and keeps it frozen'}. The controller reaches neither the JournalNodes nor the coordination service, so another NameNode may be active by now`,
        remedy: `restore the network of ${node.host}. Start JournalNodes or coordination servers only if another host finds them down too: from a host that is cut off, working daemons seem to be down. The NameNode then continues, or is killed if another one has taken over`,
        never: `resume it by hand (${cmd`kill -CONT`}): clients could read old data from it, or lose a change that it confirms`,
        gist: `${node.id} is frozen`,
      })),
  },
  {
    name: 'no-active',
    ...OUTAGE,
    needsOwnElection: true,
    logs: 'controllers',
    find: facts => {
      const { nameNodes, nameservice } = facts
      if (!isPlainOutage(facts)) return []
      const silent = nameNodes.filter(({ status }) => status.kind !== 'answered')
      const hidden = silent.length === 0 ? '' : ` (${joinIds(silent)} did not report a state)`
      const can = silent.some(({ status }) => mayServeOthers(status))
        ? 'may be unable to'
        : 'cannot'
      const why = `no NameNode says that it is active, so clients ${can} write${hidden}`
      const then =
        facts.election === undefined ? ', then check again' : '; a controller then acts by itself'
      const [own, warning] = [adviseOnOutage(facts), warnOfHeldReports(facts)]
      const advice =
        own === undefined && warning === ''
          ? referToOthers(then)
          : { remedy: own ?? warning + referToOthers(then).remedy }
      const found = { ...about('nameservice', nameservice), why, ...advice, never: FORCED }
      const loss = describeMissingEdits(facts)
      if (loss === undefined) return [found]
      const gist = 'committed edits are missing on the JournalNodes'
      return [{ ...found, why: `${why}. ${loss}`, quoted: [loss], gist }]
    },
  },
])

/** True if no NameNode is active, and no rule names a more specific cause than `no-active` does. */
export function isPlainOutage(facts: NameserviceFacts): boolean {
  const isNamed =
    isEverythingDown(facts) ||
    frozen(facts).length > 0 ||
    hanging(facts).length > 0 ||
    unreachable(facts).length > 0 ||
    fencesIn(facts).length > 0 ||
    transitionsIn(facts).length > 0 ||
    failuresIn(facts).some(({ failure }) => failure.unfenced !== null)
  return listActive(facts).length === 0 && !isNamed
}

/**
 * True if an outage rule in this file already gives advice about the NameNode `id`. Other rules
 * should then give none, because conflicting advice could do harm.
 */
export function isExplained(facts: NameserviceFacts, id: string): boolean {
  const isUnfenced = failuresIn(facts).some(
    ({ failure }) => failure.unfenced === id && failure.kind === 'unfenced',
  )
  const isFenced = fencesIn(facts).some(({ fencing }) => fencing.namenodeId === id)
  if (isUnfenced || isFenced || isBeingReplaced(facts, id)) return true
  const moving = transitionsIn(facts).map(({ node }) => node)
  return [...hanging(facts), ...unreachable(facts), ...frozen(facts), ...moving].some(
    node => node.id === id,
  )
}

/** True if another NameNode holds the lock and is about to replace the NameNode `id`. */
function isBeingReplaced(facts: NameserviceFacts, id: string): boolean {
  const electionState = electionOf(facts)
  const owner = facts.nameNodes.find(node => node.id === electionState?.lock?.namenodeId)
  const isUnderWay =
    listActive(facts).length === 0 && owner?.status.kind === 'answered' && owner.id !== id
  return isUnderWay && electionState?.breadcrumb === id
}

/** True if all components refuse connections. */
export function isEverythingDown(facts: NameserviceFacts): boolean {
  return facts.nameNodes.length > 0 && listAnswers(facts).every(isRefused)
}

/**
 * Lists the commands that start the whole cluster. They are ordered so that each component starts
 * after the components that it depends on.
 */
function adviseStartOrder(facts: NameserviceFacts): string {
  if (runsInPods(facts)) {
    return `wait: Kubernetes starts the containers by itself. If this lasts, ${cmd`kubectl get pods`} shows which of them fail`
  }
  const { nameNodes, coordinationServers, journalNodes = [] } = facts
  const steps = [
    ['server', coordinationServers],
    ['journalnode', journalNodes],
    ['namenode', nameNodes],
    ['zkfc', nameNodes.filter(({ controller }) => controller !== undefined)],
  ] as const
  const list = steps.flatMap(([daemon, parts]) => {
    const onUnit = (host: string): string | undefined =>
      adviseInsteadOfStart(facts, daemon, host, REFUSED)
    const hosts = [...new Set(parts.map(({ address }) => hostOf(address)))]
    const stopped = hosts.filter(host => onUnit(host) === undefined)
    const start = `${commandTo(facts, 'start', daemon)} (on ${stopped.join(', ')})`
    return [...(stopped.length === 0 ? [] : [start]), ...hosts.flatMap(host => onUnit(host) ?? [])]
  })
  return `${adviseBeforeStart(facts, listAnswers(facts))}start the components in this order: ${list.join('; ')}. Start any DataNodes last, when a NameNode is active`
}

function unfenced(facts: NameserviceFacts, failing: Failing): readonly Found[] {
  const { node, failure, retryInMs } = failing
  const { unfenced: id, triedCount, sinceMs, reason } = failure
  if (id === null) return []
  const times = triedCount === 1 ? 'once' : `${triedCount} times`
  const since = `in ${ageText(facts.atMs - sinceMs)}`
  const next = retryInMs === undefined ? '' : `. Next try in ${ageText(Math.max(0, retryInMs))}`
  const so = listActive(facts).some(one => one.id === node.id)
    ? `${node.id} is active, and ${id} may still answer clients`
    : `${node.id} does not become active`
  const step = describeCurrentStep(node)
  const now = step === undefined ? next : `. In the current attempt, ${step}`
  const why = `fencing failed ${times} ${since}: ${reason}. Until it succeeds, ${so}${now}`
  return [
    {
      ...aboutFencing(id),
      why,
      quoted: [reason],
      remedy: adviseOnFailure(facts, failing),
      never: FORCED,
      gist: `${id} cannot be fenced`,
    },
  ]
}

/** Says what the controller's running fence waits for, and for how much longer. */
function describeCurrentStep({ controller }: NameNodeFacts): string | undefined {
  const report = reportOf(controller)
  const step = report?.fencing?.step
  if (report === undefined || step === undefined) return undefined
  const leftMs = (step.untilMs ?? 0) - report.atMs
  return describeStep(step, leftMs > 0 ? `at most ${ageText(leftMs)} more` : '')
}

interface Fence {
  readonly by: NameNodeFacts
  readonly fencing: FencingReport
  readonly forMs: number
}

/**
 * Returns the fencing attempts that are running during an outage. Attempts that follow a failure
 * are omitted, because the rule `fencing-failed` reports them.
 */
function fencesIn(facts: NameserviceFacts): readonly Fence[] {
  if (listActive(facts).length > 0) return []
  return facts.nameNodes.flatMap(by => {
    const report = reportOf(by.controller)
    if (!report?.fencing || report.failure) return []
    return [{ by, fencing: report.fencing, forMs: report.atMs - report.fencing.sinceMs }]
  })
}

/**
 * A fencing attempt that takes longer than this probably hangs. An ssh login or a power-off
 * normally takes less time.
 */
const FENCE_MS = 30_000

/** This advice is also shown for a silent host, so it has to be clear by itself. */
function adviseWaitForFence(by: NameNodeFacts, id: string): string {
  const step = describeCurrentStep(by)
  return `wait: ${by.id} takes over once it has finished fencing ${id}${step ? `. Now ${step}` : ''}`
}

/** Returns the advice of `findWaitForTakeover`'s finding. Nothing can be run on the lost host. */
export function adviseWhileHostIsLost(
  facts: NameserviceFacts,
  { fencingOf, remedy }: Found,
): string {
  const fence = fencesIn(facts).find(({ fencing }) => fencing.namenodeId === fencingOf)
  return fence === undefined ? remedy : adviseWaitForFence(fence.by, fence.fencing.namenodeId)
}

function beingFenced(facts: NameserviceFacts, { by, fencing, forMs }: Fence): Found {
  const id = fencing.namenodeId
  const old = facts.nameNodes.find(one => one.id === id)
  const step = describeCurrentStep(by)
  const why = `${by.id} has to fence ${id} before it takes over. That began ${ageText(forMs)} ago, and ${step ?? 'no method has succeeded yet'}`
  const dependsOnMethod = fencing.step === undefined || fencing.step.hasLeaseFenced === false
  const again = `${commandOn(facts, 'restart', 'zkfc', by.host)}, which cancels the running method and asks ${id} again`
  const remedy =
    forMs < FENCE_MS || !dependsOnMethod || old === undefined
      ? adviseWaitForFence(by, id)
      : old.status.kind === 'answered'
        ? `${id} answers again, as ${old.status.value.state}. So, ${again}`
        : `${adviseOnSilence(facts, old)}. When it answers again, ${again}`
  return { ...aboutFencing(id), why, remedy, never: FORCED, gist: `${id} is being fenced` }
}

interface Transition {
  readonly node: NameNodeFacts
  readonly transition: TransitionReport
}

/** Returns the NameNodes that answer no RPC because they are becoming active or stepping down. */
function transitionsIn(facts: NameserviceFacts): readonly Transition[] {
  if (listActive(facts).length > 0) return []
  return facts.nameNodes.flatMap(node => {
    const transition = ownReportOf(node)?.transition
    return transition ? [{ node, transition }] : []
  })
}

function inTransition(facts: NameserviceFacts, { node, transition }: Transition): Found {
  const { id } = node
  const { to, runningMs, leftMs, isLimitFixed } = transition
  const limit = isLimitFixed
    ? `Its controller gives up in ${ageText(leftMs)}, because ha.failover-controller.new-active.rpc-timeout.ms is set`
    : `Its controller waits as long as the NameNode makes progress, and otherwise gives up in ${ageText(leftMs)}`
  const progress = progressText(facts, transition)
  if (to === 'active') {
    const why = `it began to become active ${ageText(runningMs)} ago and is still reading edits. ${progress}`
    return {
      ...about('namenode', id),
      why,
      remedy: `wait. ${limit}`,
      never: FORCED,
      gist: `${id} is catching up`,
    }
  }
  const why = `it has been stepping down for a switchover for ${ageText(runningMs)}, and has to finish other work first, such as saveNamespace. ${progress}`
  const next = listCandidates(facts)[0]?.id ?? 'OTHER'
  const remedy = `wait. ${limit}. To fence it now, which may kill it: ${batonCmdOnOne('haadmin', `-failover ${id} ${next}`)}`
  return { ...about('namenode', id), why, remedy, never: FORCED, gist: `${id} is stepping down` }
}

function progressText(
  { journalNodes = [] }: NameserviceFacts,
  { to, txid, fileCount, idleMs }: TransitionReport,
): string {
  if (txid === null) return 'Its web port has reported no progress yet'
  const worked = `last made progress ${ageText(idleMs)} ago`
  if (to === 'standby') return `It ${worked}`
  const lastTxid = Math.max(
    0,
    maxOf(journalNodes.map(({ answer }) => valueOf(answer)?.lastTxid ?? 0)),
  )
  const total = lastTxid >= txid ? ` of ${lastTxid}` : ''
  return `It has finished the segments up to txid ${txid}${total}, has ${fileCount} files and directories, and ${worked}`
}

/** Returns the NameNodes that are active according to their controllers, and silent to this host. */
function unreachable(facts: NameserviceFacts): readonly NameNodeFacts[] {
  if (listActive(facts).length > 0) return []
  return facts.nameNodes.filter(
    node => answersItsController(node) && ownReportOf(node)?.nameNode.reported === 'active',
  )
}

function frozen({ nameNodes }: NameserviceFacts): readonly NameNodeFacts[] {
  return nameNodes.filter(node => ownReportOf(node)?.lease?.isFrozen === true)
}

/**
 * Returns the NameNodes that hold the lock but do not answer, and those that report active while
 * their controller has proven that client requests are stuck.
 */
function hanging(facts: NameserviceFacts): readonly NameNodeFacts[] {
  const { nameNodes } = facts
  const active = listActive(facts)
  const stuck = active.filter(node => ownReportOf(node)?.silence?.isProven === true)
  if (active.length > 0 || isFailoverPaused(facts)) return stuck
  return nameNodes.filter(node => {
    const isSilent =
      isLate(node.status) && !frozen(facts).includes(node) && !answersItsController(node)
    return (
      node.id === electionOf(facts)?.lock?.namenodeId && isSilent && !ownReportOf(node)?.transition
    )
  })
}

function hangs(facts: NameserviceFacts, node: NameNodeFacts): Found {
  const outlived = findOutlivedLock(facts, node)
  if (outlived !== undefined) return cutOff(facts, node, outlived)
  const candidate =
    listCandidates(facts)[0] ??
    listPossibleStandbys(facts).find(one => isChangingServer(one, facts))
  const isRejecting = whyNot(node.status) === TOO_BUSY.why
  const outside = isRejecting
    ? TOO_BUSY.why
    : 'the cause is unknown, because a long garbage collection, a hang, a lost host and a firewall look the same from here'
  const isKnown = findProcess(facts, node.status)?.fault !== undefined
  const seen = ownReportOf(node)?.silence?.text ?? (isKnown ? whyNot(node.status) : outside)
  // Without the kill, a NameNode that answers its health checks is never replaced.
  const report = reportOf(node.controller)
  const staysForGood = report?.silence?.isKillOff && report.health.leftMs === null
  const isHostLost = node.controller?.answer.kind === 'silent'
  const afterFence = candidate && isHostLost ? adviseOnHadoopFence(facts, candidate) : undefined
  const isWitnessed = isRejecting || report !== undefined
  const symptom = node.status.kind === 'answered' ? 'hangs' : 'does not answer'
  const why = `it has the active role but ${symptom}, so clients ${isWitnessed ? 'cannot' : 'may be unable to'} write: ${seen}`
  const there = adviseStatusOn(facts, node.host)
  const otherwise =
    isWitnessed || there === undefined
      ? ''
      : `. If ${isHostLost ? 'the lock stays longer, that controller lives:' : 'it does not,'} ${there}, because ${node.id} may be silent only for this host`
  const remedy =
    candidate === undefined || isNewWriterRefused(facts)
      ? (adviseOnObserver(facts) ??
        `no other NameNode can take over, so ${adviseOnSilence(facts, node)}`)
      : staysForGood
        ? `${adviseOnSilence(facts, node)}. Then ${candidate.id} takes over`
        : (afterFence ??
          `wait: ${candidate.id} takes over by itself, as soon as ${describeEndOfWait(facts, node)}${otherwise}`)
  return {
    ...about('namenode', node.id),
    why,
    remedy,
    never: FORCED,
    gist: `${node.id} does not answer`,
  }
}

function cutOff(facts: NameserviceFacts, node: NameNodeFacts, outlived: OutlivedLock): Found {
  const { id } = node
  return {
    ...about('namenode', id),
    why: `it has the active role, but answers neither this host nor the controller of ${outlived.witness.id}. Yet ${describeOutlivedLock(node, outlived)}`,
    remedy: adviseOnOutlivedLock(facts, node, outlived),
    never: FORCED,
    gist: `${id} does not answer, but keeps its lock`,
  }
}

function describeEndOfWait(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id, controller } = node
  if (controller?.answer.kind === 'silent') return describeExpiry(facts, node)
  const report = reportOf(controller)
  if (report === undefined)
    return `${id} has been silent for ${ageText(facts.healthTimeoutMs)} and has been fenced`
  const heldLeftMs = report.silence?.heldLeftMs
  if (heldLeftMs !== undefined && !report.silence?.isKillOff) {
    return `${id} has hung for another ${ageText(heldLeftMs)}. Then ${id} is killed. To let a dump or a snapshot finish instead: ${batonCmdOnOne('pause', '--reason dump')}`
  }
  const { leftMs } = report.health
  if (leftMs === null) return `the controller of ${id} has given it up`
  const orHangs = report.silence?.isKillOff ? '' : 'is proven to hang, or '
  return `${id} ${orHangs}has neither answered nor written an edit for another ${ageText(leftMs)}`
}

/** True if nothing can be done about an outage but to correct the other findings. */
export function waitsForOtherProblems(facts: NameserviceFacts): boolean {
  return adviseOnOutage(facts) === undefined
}

/** Returns the finding that reports the outage, if a standby is about to replace one of `lost`. */
export function findWaitForTakeover<Finding extends FindingOf<string>>(
  facts: NameserviceFacts,
  lost: readonly NameNodeFacts[],
  findings: readonly Finding[],
): Finding | undefined {
  const old = lost.find(({ id }) => id === electionOf(facts)?.breadcrumb)
  const isUnderWay = listCandidates(facts).length > 0 || isBeingReplaced(facts, old?.id ?? '')
  const isHeldUp = isJournalLost(facts) || isFailoverPaused(facts) || failuresIn(facts).length > 0
  if (old === undefined || !isUnderWay || isHeldUp) return undefined
  return findings.find(
    one =>
      (one.rule === 'no-active' && !waitsForOtherProblems(facts)) ||
      (one.rule === 'active-hangs' && isAbout(one, 'namenode', old.id)) ||
      (one.rule === 'fencing-runs' && one.fencingOf === old.id),
  )
}

/**
 * Returns the advice on how to end an outage. It uses the first case below that applies. Undefined
 * if other rules have the advice.
 */
function adviseOnOutage(facts: NameserviceFacts): string | undefined {
  const { election, nameNodes } = facts
  const asked = electionOf(facts)
  const candidate = listCandidates(facts)[0] ?? nameNodes.find(node => isAboutToJoin(facts, node))
  const [failing] = failuresIn(facts)
  if (isFailoverPaused(facts)) {
    const isThere = nameNodes.some(({ status }) => status.kind === 'answered')
    const silent = nameNodes.find(({ id, status }) => id === asked?.breadcrumb && isLate(status))
    const wait = silent ? waitForDump(silent) : ''
    const first = isThere ? wait : 'start a NameNode as described below. Then '
    const end = `${first}end the pause, so that a NameNode becomes active: ${batonCmdOnOne('resume')}`
    return adviseOnSafeModePause(facts)?.remedy ?? end
  }
  const firstStart = adviseFirstStart(facts)
  if (firstStart !== undefined) return firstStart
  if (election?.kind === 'silent' || isJournalLost(facts) || asked?.isFormatted === false)
    return undefined
  if (describeStrayLock(facts) !== undefined) return undefined
  if (failing !== undefined) return adviseOnFailure(facts, failing)
  const owner = nameNodes.find(({ id }) => id === asked?.lock?.namenodeId)
  const outlived = owner && findOutlivedLock(facts, owner)
  if (owner && outlived) return adviseOnOutlivedLock(facts, owner, outlived)
  // The lock of a controller that runs does not expire.
  const isHeld = owner?.status.kind === 'silent' && owner.controller?.answer.kind === 'answered'
  const afterFence = candidate && !isHeld ? adviseOnHadoopFence(facts, candidate) : undefined
  if (afterFence !== undefined) return afterFence
  if (owner?.status.kind === 'answered') {
    return (
      adviseOnIdleLock(facts, owner) ??
      `${owner.id} holds the lock and takes over: ${adviseSecondLook(facts, owner)}`
    )
  }
  if (candidate === undefined) return adviseOnObserver(facts)
  if (election === undefined) return adviseManualFailover(facts, candidate)
  if (owner === undefined) return adviseOnElection(facts, candidate)
  if (isHeld) {
    const there = adviseStatusOn(facts, owner.host)
    const next =
      there === undefined
        ? commandForLog(facts, 'zkfc', [owner.host])
        : `${there}, because ${owner.id} may be silent only for this host`
    return `the controller of ${owner.id} still holds the lock, and releases it if ${owner.id} has failed. Check again in a few seconds. If nothing has changed, ${next}`
  }
  return `${candidate.id} takes over once ${describeExpiry(facts, owner)}. Check again then. If the lock stays, see ${STRAY_LOCK}`
}

/** Only Baton's controller reports its progress. Without that, an old lock promises no takeover. */
function adviseOnIdleLock(
  facts: NameserviceFacts,
  { id, host, controller }: NameNodeFacts,
): string | undefined {
  const { session, sinceMs = Infinity } = electionOf(facts)?.lock ?? {}
  if (reportOf(controller)?.role === 'waiting') {
    return `the controller of ${id} waits for the session ${session}, which holds the lock in its name. Check again in ${ageText(facts.sessionTimeoutMs)}. If the lock stays, see ${STRAY_LOCK}`
  }
  const ageMs = facts.atMs - sinceMs
  if (ageMs <= facts.sessionTimeoutMs || !controller || valueOf(controller.answer) !== null)
    return undefined
  return (
    `the lock has named ${id} for ${ageText(ageMs)}, but ${id} is not active now. Check again in a few seconds. If nothing has changed, ${commandForLog(facts, 'zkfc', [host])}.` +
    ` Wait while that log shows fencing or an activation. Otherwise, ${commandOn(facts, 'restart', 'zkfc', host)}.` +
    ` If the session ${session} still has the lock after ${ageText(facts.sessionTimeoutMs)}, stop the program that owns that session. The four-letter word cons shows its address`
  )
}

/** True if a healthy standby only waits for its running controller to join the election. */
function isAboutToJoin(facts: NameserviceFacts, node: NameNodeFacts): boolean {
  const isWell = valueOf(node.health) === '' && reportOf(node.controller) !== undefined
  return isWell && takeoverBy(node, facts)?.obstacles.some(isFault) === false
}

function describeExpiry({ sessionTimeoutMs }: NameserviceFacts, { id }: NameNodeFacts): string {
  return `the lock of ${id} expires, ${ageText(sessionTimeoutMs)} after its controller fell silent`
}

/**
 * Returns the haadmin command that activates a NameNode. If another NameNode does not answer, it
 * may still be active, so the advice is `-failover`, which fences, and not `-transitionToActive`.
 */
function adviseManualFailover({ nameNodes }: NameserviceFacts, { id }: NameNodeFacts): string {
  const silent = nameNodes.find(({ status }) => status.kind !== 'answered')
  return silent === undefined
    ? batonCmdOnOne('haadmin', `-transitionToActive ${id}`)
    : `${batonCmdOnOne('haadmin', `-failover ${silent.id} ${id}`)}, which fences ${silent.id} first`
}
