import { isWebRefusal, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { NO_ATTACH_SOCKET } from '@baton/zkfc'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import {
  describeAbsence,
  electionOf,
  evidenceOf,
  findAddresses,
  isActive,
  isDown,
  isRefused,
  joinIds,
  listActive,
  listPossibleStandbys,
  listProblems,
  portOf,
  reportOf,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import {
  assumesBatonUnit,
  commandToRestart,
  hasRival,
  MOVE_ONE_OF_SEVERAL,
  restartThere,
  scriptTo,
} from '../advice/commands.ts'
import type { Answer, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { findLeaseFault, isLeaseFault } from '../evidence/lease-faults.ts'
import { quoteProblem } from '../evidence/reasons.ts'
import {
  adviseInsteadOfStart,
  adviseOnClosingServers,
  adviseStart,
  verbFor,
} from '../advice/silent-daemons.ts'
import { failuresIn, listUnknownTo } from './failed-activation.ts'
import {
  PASSING_FAULT,
  LASTING_FAULT,
  defineRules,
  errorIfNoCandidate,
  type Found,
} from './rule.ts'
import { isNewWriterRefused } from '../../spare/journal-majority.ts'

export const CONTROLLER_RULES = defineRules([
  {
    // This rule comes before the advice to start the controller of the new NameNode.
    name: 'namenode-unknown',
    ...LASTING_FAULT,
    find: facts =>
      [...facts.nameNodes.filter(node => !isActive(node)), ...listActive(facts)].flatMap(node => {
        const unknown = listUnknownTo(facts, node)
        // Other rules report an unknown NameNode in the breadcrumb, but during an outage only once
        // a takeover has failed.
        const isReported =
          unknown.some(({ id }) => id === electionOf(facts)?.breadcrumb) &&
          (listActive(facts).length > 0 || failuresIn(facts).length > 0)
        if (unknown.length === 0 || isReported) return []
        const why = `it does not know ${joinIds(unknown)}, so ${node.id} could not take over from there`
        const remedy = `on ${node.host}: make sure that dfs.ha.namenodes.${facts.nameservice} lists all NameNodes, then ${commandToRestart(facts, 'zkfc', node.host)}`
        return [{ ...about('zkfc', node.id), why, remedy }]
      }),
  },
  {
    // This rule precedes the next one, so that the operator starts the active NameNode's controller
    // first. If no controller runs, the first one to start makes its own NameNode active.
    name: 'active-without-controller',
    severity: facts => (isNoControllerRunning(facts) ? 'error' : 'warning'),
    check: false,
    stopsSwitchover: 'ifError',
    find: facts =>
      listActive(facts).flatMap(node =>
        withoutController(
          facts,
          node,
          `nothing monitors ${node.id}, and it loses the lock when the session expires`,
        ),
      ),
  },
  {
    name: 'controller-down',
    severity: errorIfNoCandidate,
    // An automatic failover needs no connection from this host to the controller.
    failoverRisk: facts =>
      listPossibleStandbys(facts).some(mayHaveController)
        ? 'It is unknown whether a standby can take over'
        : undefined,
    check: false,
    stopsSwitchover: 'ifError',
    find: facts =>
      listPossibleStandbys(facts).flatMap(node =>
        withoutController(facts, node, `nothing would make ${node.id} active in a failover`),
      ),
  },
  {
    name: 'controller-problem',
    ...PASSING_FAULT,
    find: facts =>
      facts.nameNodes.flatMap(({ id, host, controller }) =>
        listProblems(controller)
          .filter(
            ({ kind }) => !isWebRefusal(kind) && !isLeaseFault(kind) && kind !== 'ticketsOverdue',
          )
          .map(({ kind, text }) => ({
            ...about('zkfc', id),
            ...quoteProblem({ kind, text }),
            remedy:
              kind === 'needsRestart'
                ? adviseOnChangedKeys(facts, host, controller)
                : kind === 'notificationLost'
                  ? `the controller's log on ${host} says why. Correct baton.zkfc.notify or its receiver. A restart of the controller reads that key again, and ends this warning`
                  : kind === 'noWatchdog'
                    ? `if this lasts, look on ${host} for a limit on the controller's processes or memory, or for a missing file of Baton's installation`
                    : `correct this on ${host}`,
          })),
      ),
  },
  {
    name: 'no-lease',
    ...LASTING_FAULT,
    isAboutSetup: true,
    find: facts =>
      facts.nameNodes.flatMap(node => {
        const found = findLeaseFault(node)
        if (found === undefined) return []
        const { kind, ...fault } = found
        // Other rules report JournalNodes and NameNodes that are down.
        if (kind === 'journalSilence' && isNewWriterRefused(facts)) return []
        if (kind === 'unknownProcess' && isDown(node.status)) return []
        return [{ ...about('zkfc', node.id), ...fault }]
      }),
  },
  {
    name: 'jmx-locked',
    ...LASTING_FAULT,
    isAboutSetup: true,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, controller }) =>
        listProblems(controller)
          .flatMap(({ kind, text }) =>
            isWebRefusal(kind)
              ? {
                  ...about('zkfc', id),
                  ...quoteProblem({ kind, text }),
                  remedy: WEB_REFUSAL_ADVICE[kind],
                }
              : [],
          )
          .slice(0, 1),
      ),
  },
  {
    name: 'namenode-not-supervised',
    ...PASSING_FAULT,
    logs: 'none',
    find: facts =>
      facts.nameNodes
        .filter(one => one.status.kind !== 'silent' && reportOf(one.controller)?.isUnsupervised)
        .map(({ id, host, status }) => ({
          ...about('namenode', id),
          why: `no systemd unit would restart ${id}, as after a start by Hadoop's scripts. It may exit or be killed in a failover, and then it stays down`,
          remedy: `unless a cluster manager restarts it: ${valueOf(status)?.state === 'active' ? `run ${batonCmdOnOne('switchover')}, and then ` : ''}on ${host}: ${hasRival(facts, 'namenode', host) ? MOVE_ONE_OF_SEVERAL : cmd`sudo baton adopt namenode`}`,
        })),
  },
  {
    name: 'no-attach-socket',
    severity: 'notice',
    isAboutSetup: true,
    check: 'notice',
    stopsSwitchover: false,
    find: ({ nameNodes }) =>
      nameNodes
        .filter(one => one.status.kind !== 'silent' && reportOf(one.controller)?.lacksAttachSocket)
        .map(({ id }) => ({
          ...about('namenode', id),
          why: NO_ATTACH_SOCKET.cause,
          remedy: NO_ATTACH_SOCKET.remedy,
          reason: { kind: 'ofRule' },
        })),
  },
])

/** If NameNodes were added or removed, the change is intended, and only a restart is missing. */
function adviseOnChangedKeys(
  facts: NameserviceFacts,
  host: string,
  controller: NameNodeFacts['controller'],
): string {
  const restart = commandToRestart(facts, 'zkfc', host)
  const knownCount = reportOf(controller)?.places.length ?? facts.nameNodes.length
  return knownCount === facts.nameNodes.length
    ? `undo the change in the configuration of ${host}. If it is intended: ${restartThere(facts, 'zkfc', [host])}`
    : `the list of NameNodes has changed. On ${host}: ${restart}`
}

/** True if the controller's port is neither open nor closed for this host, as behind a firewall. */
function mayHaveController({ controller }: NameNodeFacts): boolean {
  if (controller === undefined || isRefused(controller.answer)) return false
  return evidenceOf(controller.answer)?.isLocal === false
}

function isNoControllerRunning({ nameNodes }: NameserviceFacts): boolean {
  return nameNodes.every(({ controller }) => controller?.answer.kind !== 'answered')
}

function withoutController(
  facts: NameserviceFacts,
  { id, host, controller }: NameNodeFacts,
  so: string,
): readonly Found[] {
  if (controller === undefined || controller.answer.kind === 'answered') return []
  const { nameNodes, nameservice } = facts
  const electionState = electionOf(facts)
  const { address, answer } = controller
  const asked = `it cannot be reached at ${address} (${whyNot(answer)})`
  const lock = electionState?.lock?.namenodeId === id ? electionState.lock : undefined
  const elsewhere =
    lock?.controllerAddress ?? findAddresses(nameNodes, id)?.controllerAddress ?? address
  // Only the ports are compared, because one host can have many names.
  if (portOf(elsewhere) !== portOf(address)) {
    const by =
      lock === undefined ? 'The other controllers expect it' : 'It holds the lock, and runs'
    const why = `${asked}, the address in the configuration of this host. ${by} at ${elsewhere}`
    const key = `dfs.ha.zkfc.port.${nameservice}.${id}`
    const remedy =
      `compare ${key} in hdfs-site.xml of this host and of ${host}, and correct the wrong one` +
      (lock === undefined
        ? `. If the value on this host is right: ${adviseStart(facts, 'zkfc', host, answer)}`
        : '')
    return [
      {
        ...about('zkfc', id),
        why,
        remedy,
        gist: `the controller of ${id} is not at the configured address`,
      },
    ]
  }
  const start = adviseStart(facts, 'zkfc', host, answer)
  // During a migration, the silent controller may be Hadoop's although its peer is Baton's.
  const isPlainStart = adviseInsteadOfStart(facts, 'zkfc', host, answer) === undefined
  const ofHadoop =
    isPlainStart && assumesBatonUnit(facts, 'zkfc', host)
      ? ` (Hadoop's own: ${scriptTo(facts, verbFor(answer), 'zkfc')})`
      : ''
  return [
    {
      ...about('zkfc', id),
      why: `${asked}${isDown(answer) ? ':' : '. Unless it runs,'} ${so}`,
      remedy: adviseBeforeController(facts, answer) + start + ofHadoop,
      gist: summarize(facts, id, answer),
    },
  ]
}

/** A controller exits at its start if the coordination servers turn its host away. */
function adviseBeforeController(facts: NameserviceFacts, answer: Answer<unknown>): string {
  const isShutOut = evidenceOf(answer)?.isLocal && facts.election?.kind === 'silent'
  const advice = isShutOut ? adviseOnClosingServers(facts) : undefined
  return advice === undefined
    ? ''
    : `first make the coordination servers accept this host: ${advice}. Then, `
}

function summarize(facts: NameserviceFacts, id: string, answer: Answer<unknown>): string {
  if (!isNoControllerRunning(facts)) return `the controller of ${id} ${describeAbsence(answer)}`
  const areDown = facts.nameNodes.every(({ controller: one }) => one && isDown(one.answer))
  return areDown ? 'no controller is running' : 'no controller answers'
}
