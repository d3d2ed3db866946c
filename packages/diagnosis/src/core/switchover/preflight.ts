/** The checks that must pass before a switchover. This module does no I/O. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import type { Finding, NameNodeStatus, StatusJson } from '../../status.ts'
import {
  causeOfPause,
  describeEndOfPause,
  LAG_TXNS_MAX,
  type Pause,
  type SafeModeRisk,
} from '@baton/zkfc'
import { isSerious } from '../comparison/differences.ts'
import { isMajority } from '../spare/majority.ts'
import { locate } from '../status/evidence/daemons.ts'
import { isUsable } from '../standing/journal-node.ts'
import { findFaultIn } from '../standing/server.ts'
import { describeDoubt } from '../standing/readiness.ts'
import { transitionCommand } from '../standing/observer-commands.ts'
import { ruleOf } from '../status/rules/index.ts'
import { about, isAbout } from '../subjects.ts'

export interface Check {
  readonly name: string
  /** Scripts read these words in the JSON output, so they stay as they are. */
  readonly value: string
  /** Clearer words for a screen. */
  readonly shownValue?: string
  /** Marks an entry that says the same in every run, such as what a comparison covers. */
  readonly isStanding?: true
  /**
   * True if the check passed, false if it failed, and null if its result is unknown. An unknown
   * result does not block the switchover.
   */
  readonly isOk: boolean | null
}

export interface Preflight {
  readonly nameservice: string
  readonly from: NameNodeStatus
  readonly to: NameNodeStatus
  readonly checks: readonly Check[]
  /** Advice for the failed checks, and any other problems. */
  readonly findings: readonly Finding[]
  readonly isReady: boolean
  /** True if the active NameNode may not step down in time, and the user accepts its fencing. */
  readonly needsFencing?: true
  /** True if `--force` has to end the pause that keeps the active NameNode's newer blocks. */
  readonly endsPause?: true
}

/** Says why no switchover is possible at all, so that there is nothing to check. */
export interface NoSwitchover {
  readonly obstacle: string
}

interface Permissions {
  /** The switchover may end the protection of safe mode. */
  readonly force?: boolean
  /** The active NameNode may be fenced if it cannot step down. */
  readonly allowFencing?: boolean
  /** The target may lack any number of edits, because it gets the time to load them. */
  readonly allowLag?: boolean
  /** The target is proven to hold no block report. */
  readonly isQueueEmpty?: boolean
}

const UNPROVEN =
  '. Its count of such reports is 0, but that count is cached for the period in hadoop-metrics2.properties, or a DataNode is dead'
const RIGHT = 'right to move the role'
const BLOCKING: readonly Finding['severity'][] = ['critical', 'error']

/**
 * Runs the checks before a switchover (a planned failover) to the NameNode `to`. If `to` is
 * undefined, the most suitable standby is the target.
 */
export function preflight(
  status: StatusJson,
  to: string | undefined,
  pauses: readonly Pause[],
  permissions: Permissions = {},
): Preflight | NoSwitchover {
  const { force: isForced = false, allowFencing = false, allowLag = false } = permissions
  const { nameNodes, findings } = status
  const ids = nameNodes.map(({ id }) => id).join(', ')
  const active = nameNodes.filter(({ state }) => state === 'active')
  const [from] = active
  if (to !== undefined && !nameNodes.some(({ id }) => id === to)) {
    return { obstacle: `unknown NameNode ${to}; the NameNodes are ${ids}` }
  }
  if (from === undefined && nameNodes.some(({ isDenied }) => isDenied)) {
    return { obstacle: 'the role is NOT moved, because this user may not ask the NameNodes' }
  }
  if (from === undefined || active.length > 1) {
    const many = from === undefined ? 'no NameNode answers as' : 'two NameNodes are'
    return { obstacle: `${many} active, and a switchover needs exactly one` }
  }
  const target = nameNodes.find(({ id }) => id === to) ?? chooseStandby(nameNodes)
  if (target === undefined) return { obstacle: `no NameNode can take over from ${from.id}` }
  // After fencing, the breadcrumb is still there.
  const afterStepDown =
    !allowFencing && deletesBreadcrumb(status, from) ? withoutBreadcrumb(target) : undefined
  const endsPause = isForced && isPausedOnlyForBlocks(pauses, from)
  const isDisproven = target.safeModeRisk?.kind === 'unprovenQueue' && permissions.isQueueEmpty
  const risk = isDisproven && !isForced ? null : target.safeModeRisk
  const checks = [
    checkPause(pauses, endsPause),
    ...runChecks(status, from, afterStepDown ?? target, allowLag),
    ...checkTakeover(nameNodes, afterStepDown ?? target, endsPause),
    ...checkStillManual(findings, from),
    ...checkProtection(from, risk, isForced),
  ]
  const isBlocked = findings
    .filter(({ rule }) => afterStepDown === undefined || rule !== 'not-ready')
    .filter(({ rule }) => !endsPause || (rule !== 'paused' && rule !== 'pause-unknown'))
    .some(one => stopsSwitchover(one, allowFencing))
  return {
    nameservice: status.nameservice,
    from,
    to: target,
    checks,
    findings: [
      ...explainObserver(status, target),
      ...(isForced ? [] : explainRisk(status, target, risk)),
      ...findings.filter(({ severity, rule }) => severity !== 'notice' || rule === 'caller-denied'),
    ],
    isReady: !isBlocked && checks.every(({ isOk }) => isOk !== false),
    ...(endsPause && { endsPause }),
  }
}

function isPausedOnlyForBlocks(pauses: readonly Pause[], { id }: NameNodeStatus): boolean {
  const isForBlocks = ({ namenodeId, hasFutureBlocks, covered }: Pause): boolean =>
    namenodeId === id && hasFutureBlocks === true && covered === undefined
  return pauses.length > 0 && pauses.every(isForBlocks)
}

function checkPause(pauses: readonly Pause[], endsPause: boolean): Check {
  if (endsPause) return { name: 'pause', value: 'ends, because of --force', isOk: null }
  const pause = pauses.find(({ hasFutureBlocks }) => hasFutureBlocks) ?? pauses[0]
  if (pause === undefined) return { name: 'pause', value: 'none', isOk: true }
  const end =
    causeOfPause(pause) === 'safeMode'
      ? `It ${describeEndOfPause(pause)}`
      : `End it with ${batonCmdOnOne('resume')}`
  return { name: 'pause', value: `by ${pause.owner}: ${pause.reason}. ${end}`, isOk: false }
}

/**
 * A controller deletes only its own breadcrumb. Hadoop's also leaves it if the step-down takes over 5 s,
 * and the target then fences the old NameNode.
 */
function deletesBreadcrumb({ findings }: StatusJson, from: NameNodeStatus): boolean {
  const isOwn = findings.every(({ rule }) => rule !== 'breadcrumb-of-other')
  return isOwn && Boolean(from.controller?.report)
}

/**
 * Returns the target as it is when the breadcrumb has been deleted, and it can create its own. Returns
 * undefined unless the ACL of the breadcrumb is its only obstacle. A lag and fencing have their own checks.
 */
function withoutBreadcrumb(target: NameNodeStatus): NameNodeStatus | undefined {
  const { takeover } = target
  const kinds = takeover?.obstacles
    .map(({ kind }) => kind)
    .filter(kind => kind !== 'lag' && kind !== 'fencing')
  if (!takeover || kinds?.length !== 1 || kinds[0] !== 'breadcrumbAcl') return undefined
  const lag = takeover.obstacles.find(({ kind }) => kind === 'lag')
  return {
    ...target,
    isReady: lag === undefined,
    obstacle: lag ?? null,
    takeover: { ...takeover, obstacles: [] },
  }
}

function stopsSwitchover(finding: Finding, allowsFencing: boolean): boolean {
  const { stopsSwitchover: declared } = ruleOf(finding)
  if (declared === 'unlessFenced') return !allowsFencing
  return declared === 'ifError' ? BLOCKING.includes(finding.severity) : declared === true
}

/** Shows the answer of the target's controller, and whether the role could ever leave the target. */
function checkTakeover(
  nameNodes: readonly NameNodeStatus[],
  { id, takeover }: NameNodeStatus,
  endsPause: boolean,
): readonly Check[] {
  if (!takeover) return []
  const name = `takeover by ${id}`
  const obstacles = takeover.obstacles
    .filter(({ kind }) => kind !== 'lag' && kind !== 'fencing' && !(kind === 'paused' && endsPause))
    .map(({ text }) => text)
  const doubt = describeDoubt(takeover)
  const unaware = nameNodes.filter(
    ({ controller }) => controller?.report?.places.every(one => one.namenodeId !== id) === true,
  )
  return [
    obstacles.length > 0
      ? { name, value: obstacles.join('; '), isOk: false }
      : doubt === undefined
        ? { name, value: 'confirmed by its controller', isOk: true }
        : { name, value: doubt, isOk: null },
    ...unaware.map(other => ({
      name: `later takeover by ${other.id}`,
      value: `its controller does not know ${id}. Restart it with files that list ${id}`,
      isOk: false,
    })),
  ]
}

/** The active NameNode would refuse to step down. `checkTakeover` covers the same in the target. */
function checkStillManual(findings: readonly Finding[], { id }: NameNodeStatus): readonly Check[] {
  const isManual = findings.some(one => one.rule === 'still-manual' && isAbout(one, 'namenode', id))
  const name = `automatic failover in ${id}`
  return isManual ? [{ name, value: 'off in its running process', isOk: false }] : []
}

/** The check is left out in the usual case, in which the active NameNode is not in safe mode. */
function checkProtection(
  from: NameNodeStatus,
  safeModeRisk: SafeModeRisk | null,
  isForced: boolean,
): readonly Check[] {
  const name = 'protection of safe mode'
  if (safeModeRisk) {
    return isForced
      ? [{ name, value: `ends, because of --force: ${safeModeRisk.text}`, isOk: null }]
      : [
          {
            name,
            value: safeModeRisk.kind === 'unprovenQueue' ? 'may end' : 'would end',
            isOk: false,
          },
        ]
  }
  if (from.isInSafeMode === false) return []
  return from.isInSafeMode
    ? [{ name, value: 'not affected', isOk: true }]
    : [{ name, value: `not known: ${from.id} does not report its safe mode`, isOk: null }]
}

function explainObserver(
  status: StatusJson,
  { id, state, controller }: NameNodeStatus,
): readonly Finding[] {
  if (state !== 'observer') return []
  const why = 'it is an observer, and an observer never takes over'
  const remedy = `as the HDFS superuser, first make it a standby: ${transitionCommand('Standby', id, Boolean(controller))}`
  const target = locate(status, about('namenode', id))
  return [{ rule: 'target-is-observer', severity: 'error', ...target, why, remedy }]
}

function explainRisk(
  status: StatusJson,
  { id }: NameNodeStatus,
  safeModeRisk: SafeModeRisk | null,
): readonly Finding[] {
  if (!safeModeRisk) return []
  const remedy = `leave the roles as they are. To move the role anyway, and risk deleted blocks: ${batonCmdOnOne('switchover', `${id} --force`)}`
  const why = safeModeRisk.text + (safeModeRisk.kind === 'unprovenQueue' ? UNPROVEN : '')
  const target = locate(status, about('namenode', id))
  return [{ rule: 'ends-safe-mode', severity: 'error', ...target, why, remedy }]
}

/**
 * Returns the plan with one more failed check: the controller of the target NameNode denies access
 * to this user. `why` is the reason that the controller gave.
 */
export function refused(plan: Preflight, why: string, remedy: string): Preflight {
  const finding: Finding = {
    rule: 'not-allowed',
    severity: 'error',
    ...locate({ nameservice: plan.nameservice, nameNodes: [] }, about('caller')),
    why: `it may not command the controller of ${plan.to.id}: ${why}`,
    remedy,
  }
  const check = { name: RIGHT, value: 'refused', isOk: false }
  return {
    ...plan,
    checks: [...plan.checks, check],
    findings: [finding, ...plan.findings.filter(({ rule }) => rule !== 'caller-denied')],
    isReady: false,
  }
}

/** Hadoop's controller has no harmless request that would show whether it admits the caller. */
export function withUncheckedRight(plan: Preflight): Preflight {
  const value = `not checked: the controller of ${plan.to.id} tells that only when it is asked to act`
  return { ...plan, checks: [...plan.checks, { name: RIGHT, value, isOk: null }] }
}

/**
 * Adds a check for each busy NameNode of a switchover. One that has answered a call in the end only
 * makes the switchover slower. Any other may hang.
 */
export function withBusyChecks(plan: Preflight, answeredIds: readonly string[]): Preflight {
  const adviseOnBusy = (id: string): string =>
    id === plan.from.id
      ? 'Try again later, or add --allow-fencing, which may kill it'
      : 'Try again later'
  const checks = listNeeded(plan)
    .filter(({ isBusy }) => isBusy)
    .map(({ id }) => ({
      name: `calls to ${id}`,
      ...(answeredIds.includes(id)
        ? { value: 'slow: it is busy, which lengthens the outage', isOk: null }
        : { value: `unanswered: it is busy. ${adviseOnBusy(id)}`, isOk: false }),
    }))
  const isReady = plan.isReady && checks.every(({ isOk }) => isOk !== false)
  return { ...plan, checks: [...plan.checks, ...checks], isReady }
}

/** Returns the NameNodes that have to answer calls during the switchover. */
export function listNeeded({ from, to, needsFencing }: Preflight): readonly NameNodeStatus[] {
  return needsFencing ? [to] : [from, to]
}

/** Chooses the standby that is least behind, preferring those that can take over at once. */
function chooseStandby(nameNodes: readonly NameNodeStatus[]): NameNodeStatus | undefined {
  const behind = (node: NameNodeStatus): number => node.behindTxns ?? Infinity
  const standbys = nameNodes.filter(({ state }) => state === 'standby')
  const fit = standbys.filter(({ takeover }) => takeover?.obstacles.length === 0)
  const alike = fit.filter(({ differences }) => !differences?.some(isSerious))
  const [best] = ([alike, fit].find(list => list.length > 0) ?? standbys).toSorted(
    (a, b) => behind(a) - behind(b),
  )
  return best ?? nameNodes.find(({ state }) => state === null)
}

/** Describes fencing against which no finding speaks. */
function judgeFencing({ fencing }: NameNodeStatus, hasLease: boolean): Omit<Check, 'name'> {
  if (fencing?.outcome === 'proven')
    return { value: 'would work', shownValue: 'the check passed', isOk: true }
  if (hasLease) return { value: 'by the lease; no method is proven', isOk: true }
  const value = fencing?.isUntried ? 'not tried' : 'no controller has proven a method'
  return { value, isOk: null }
}

function runChecks(
  { coordinationServers, lacksServerQuorum, journalNodes, findings, hostLoss }: StatusJson,
  from: NameNodeStatus,
  to: NameNodeStatus,
  allowLag: boolean,
): readonly Check[] {
  const { id, state, isHealthy, isInSafeMode, obstacle } = to
  // A lag is the last of all obstacles, so it hides no other.
  const isReady = (allowLag && obstacle?.kind === 'lag') || to.isReady
  const serving = coordinationServers.filter(one => findFaultIn(one) === undefined).length
  const fault = findings.find(one => one.fencingOf === from.id && !ruleOf(one).allowsFencing)
  return [
    {
      name: `state of ${id}`,
      value: `${state ?? 'no answer'}${isReady === false ? ', not ready' : ''}`,
      isOk: state === 'standby' && isReady !== false,
    },
    {
      name: `health of ${id}`,
      value: choose(isHealthy, 'well', 'not well'),
      shownValue: choose(isHealthy, 'healthy', 'unhealthy'),
      isOk: isHealthy,
    },
    {
      name: `safe mode of ${id}`,
      value: choose(isInSafeMode, 'on', 'off'),
      isOk: isInSafeMode === null ? null : !isInSafeMode,
    },
    ...checkDataNodes(from, to),
    checkLag(to, allowLag),
    ...[from, to].map(controllerCheck),
    {
      name: `fencing of ${from.id}`,
      ...(fault === undefined
        ? judgeFencing(from, hostLoss?.outcome === 'covered')
        : {
            value: ruleOf(fault).fencingSummary ?? 'would fail',
            isOk: BLOCKING.includes(fault.severity) ? false : null,
          }),
    },
    // This entry of the list of checks is only for information. It shows whether a failover would
    // work if the active NameNode's host were lost. It never blocks a switchover, because in a
    // switchover the active NameNode is running and can become standby on request.
    ...(hostLoss === null
      ? []
      : [
          {
            name: `loss of the host of ${from.id}`,
            value: hostLoss.text,
            isOk: hostLoss.outcome === 'covered' ? true : null,
          },
        ]),
    {
      name: 'coordination servers',
      value: `${serving} of ${coordinationServers.length}`,
      isOk: serving > 0 && !lacksServerQuorum,
    },
    ...(journalNodes.length === 0 ? [] : [journalCheck(journalNodes)]),
  ]
}

/** A cluster without DataNodes gets no such check. */
function checkDataNodes(from: NameNodeStatus, to: NameNodeStatus): readonly Check[] {
  const { id, obstacle, dataNodeCount } = to
  const name = `DataNodes that reach ${id}`
  if (dataNodeCount || obstacle?.kind === 'noDataNodes') {
    const isOk = obstacle?.kind !== 'noDataNodes' && obstacle?.kind !== 'fewDataNodes'
    return [{ name, value: String(dataNodeCount), isOk }]
  }
  const isUnknown = dataNodeCount === null && Boolean(from.dataNodeCount)
  return isUnknown ? [{ name, value: 'not known', isOk: null }] : []
}

function checkLag({ id, behindTxns, obstacle }: NameNodeStatus, allowLag: boolean): Check {
  const check = {
    name: `edits that ${id} lacks`,
    value: behindTxns === null ? 'not known' : String(behindTxns),
  }
  const isOk = allowLag ? null : false
  if ((behindTxns ?? 0) > LAG_TXNS_MAX) return { ...check, isOk }
  if (obstacle?.kind !== 'lag') return { ...check, isOk: behindTxns === null ? null : true }
  const shownValue = `${check.value} as seen from here, but its controller says that ${obstacle.text}`
  return { ...check, shownValue, isOk }
}

function controllerCheck({ id, controller }: NameNodeStatus): Check {
  const lock = controller?.lock ? ', has the lock' : ''
  const isAlive = controller?.isAlive === true
  // A controller refuses to take part in a failover until its health check has succeeded.
  const health = controller?.report?.health?.state ?? 'healthy'
  if (health !== 'healthy') {
    return { name: `controller of ${id}`, value: `does not see ${id} as healthy`, isOk: false }
  }
  return {
    name: `controller of ${id}`,
    value: (isAlive ? 'lives' : 'no answer') + lock,
    ...(isAlive && { shownValue: `running${lock}` }),
    isOk: isAlive,
  }
}

/**
 * Checks that a majority of the JournalNodes accepts edits. Those that deny the caller may still
 * work, so the result is unknown if they would complete the majority.
 */
function journalCheck(nodes: StatusJson['journalNodes']): Check {
  const writing = nodes.map(isUsable)
  const denying = nodes.filter(({ isDenied }) => isDenied).length
  const check = countJournalNodes(writing)
  if (denying === 0 || check.isOk) return check
  const atBest = countJournalNodes(
    nodes.map(({ isDenied }, at) => writing[at] === true || isDenied === true),
  )
  if (!atBest.isOk) return { ...atBest, value: `at most ${atBest.value}` }
  return {
    ...check,
    value: `not checked: ${denying} of ${nodes.length} deny this user`,
    isOk: null,
  }
}

function countJournalNodes(counts: readonly boolean[]): Check {
  const value = `${counts.filter(Boolean).length} of ${counts.length}`
  return { name: 'JournalNodes', value, isOk: isMajority(counts) }
}

function choose(value: boolean | null, yes: string, no: string): string {
  if (value === null) return 'not known'
  return value ? yes : no
}
