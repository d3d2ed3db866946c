import { isWebRefusal, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { NO_ATTACH_SOCKET } from '@baton/zkfc'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import {
  describeAbsence,
  evidenceOf,
  isDown,
  isRefused,
  portOf,
  joinIds,
  listProblems,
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
import type { Answer, NameNodeFacts } from '../../facts/facts.ts'
import { findLeaseFault, isLeaseFault } from '../evidence/lease-faults.ts'
import { quoteProblem } from '../evidence/reasons.ts'
import {
  adviseInsteadOfStart,
  adviseOnClosingServers,
  adviseStart,
  verbFor,
} from '../advice/silent-daemons.ts'
import { findAddresses, type View } from '../takeover/view.ts'
import { failuresIn, listUnknownTo } from './failed-activation.ts'
import { defineRules, errorIfNoCandidate, type Found } from './rule.ts'

export const CONTROLLER_RULES = defineRules([
  {
    // This rule comes before the advice to start the controller of the new NameNode.
    name: 'namenode-unknown',
    severity: 'warning',
    check: 'warning',
    stopsSwitchover: false,
    find: view =>
      [...view.nameNodes.filter(node => !view.active.includes(node)), ...view.active].flatMap(
        node => {
          const unknown = listUnknownTo(view, node)
          // Other rules report an unknown NameNode in the breadcrumb, but during an outage only once
          // a takeover has failed.
          const isReported =
            unknown.some(({ id }) => id === view.electionState?.breadcrumb) &&
            (view.active.length > 0 || failuresIn(view).length > 0)
          if (unknown.length === 0 || isReported) return []
          const why = `it does not know ${joinIds(unknown)}, so ${node.id} could not take over from there`
          const remedy = `on ${node.host}: make sure that dfs.ha.namenodes.${view.nameservice} lists all NameNodes, then ${commandToRestart(view, 'zkfc', node.host)}`
          return [{ ...about('zkfc', node.id), why, remedy }]
        },
      ),
  },
  {
    // This rule precedes the next one, so that the operator starts the active NameNode's controller
    // first. If no controller runs, the first one to start makes its own NameNode active.
    name: 'active-without-controller',
    severity: view => (isNoControllerRunning(view) ? 'error' : 'warning'),
    check: false,
    stopsSwitchover: 'ifError',
    find: view =>
      view.active.flatMap(node =>
        withoutController(
          view,
          node,
          `nothing monitors ${node.id}, and it loses the lock when the session expires`,
        ),
      ),
  },
  {
    name: 'controller-down',
    severity: errorIfNoCandidate,
    // An automatic failover needs no connection from this host to the controller.
    failoverRisk: ({ others }) =>
      others.some(mayHaveController) ? 'It is unknown whether a standby can take over' : undefined,
    check: false,
    stopsSwitchover: 'ifError',
    find: view =>
      view.others.flatMap(node =>
        withoutController(view, node, `nothing would make ${node.id} active in a failover`),
      ),
  },
  {
    name: 'controller-problem',
    severity: 'warning',
    check: 'notice',
    stopsSwitchover: false,
    find: view =>
      view.nameNodes.flatMap(({ id, host, controller }) =>
        listProblems(controller)
          .filter(
            ({ kind }) => !isWebRefusal(kind) && !isLeaseFault(kind) && kind !== 'ticketsOverdue',
          )
          .map(({ kind, text }) => ({
            ...about('zkfc', id),
            ...quoteProblem({ kind, text }),
            remedy:
              kind === 'needsRestart'
                ? adviseOnChangedKeys(view, host, controller)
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
    severity: 'warning',
    isAboutSetup: true,
    check: 'warning',
    stopsSwitchover: false,
    find: ({ nameNodes, isNewWriterRefused }) =>
      nameNodes.flatMap(node => {
        const found = findLeaseFault(node)
        if (found === undefined) return []
        const { kind, ...fault } = found
        // Other rules report JournalNodes and NameNodes that are down.
        if (kind === 'journalSilence' && isNewWriterRefused) return []
        if (kind === 'unknownProcess' && isDown(node.status)) return []
        return [{ ...about('zkfc', node.id), ...fault }]
      }),
  },
  {
    name: 'jmx-locked',
    severity: 'warning',
    isAboutSetup: true,
    check: 'warning',
    stopsSwitchover: false,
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
    severity: 'warning',
    check: 'notice',
    stopsSwitchover: false,
    logs: 'none',
    find: view =>
      view.nameNodes
        .filter(one => one.status.kind !== 'silent' && reportOf(one.controller)?.isUnsupervised)
        .map(({ id, host, status }) => ({
          ...about('namenode', id),
          why: `no systemd unit would restart ${id}, as after a start by Hadoop's scripts. It may exit or be killed in a failover, and then it stays down`,
          remedy: `unless a cluster manager restarts it: ${valueOf(status)?.state === 'active' ? `run ${batonCmdOnOne('switchover')}, and then ` : ''}on ${host}: ${hasRival(view, 'namenode', host) ? MOVE_ONE_OF_SEVERAL : cmd`sudo baton adopt namenode`}`,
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
  view: View,
  host: string,
  controller: NameNodeFacts['controller'],
): string {
  const restart = commandToRestart(view, 'zkfc', host)
  const knownCount = reportOf(controller)?.places.length ?? view.nameNodes.length
  return knownCount === view.nameNodes.length
    ? `undo the change in the configuration of ${host}. If it is intended: ${restartThere(view, 'zkfc', [host])}`
    : `the list of NameNodes has changed. On ${host}: ${restart}`
}

/** True if the controller's port is neither open nor closed for this host, as behind a firewall. */
function mayHaveController({ controller }: NameNodeFacts): boolean {
  if (controller === undefined || isRefused(controller.answer)) return false
  return evidenceOf(controller.answer)?.isLocal === false
}

function isNoControllerRunning({ nameNodes }: View): boolean {
  return nameNodes.every(({ controller }) => controller?.answer.kind !== 'answered')
}

function withoutController(
  view: View,
  { id, host, controller }: NameNodeFacts,
  so: string,
): readonly Found[] {
  if (controller === undefined || controller.answer.kind === 'answered') return []
  const { nameNodes, electionState, nameservice } = view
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
        ? `. If the value on this host is right: ${adviseStart(view, 'zkfc', host, answer)}`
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
  const start = adviseStart(view, 'zkfc', host, answer)
  // During a migration, the silent controller may be Hadoop's although its peer is Baton's.
  const isPlainStart = adviseInsteadOfStart(view, 'zkfc', host, answer) === undefined
  const ofHadoop =
    isPlainStart && assumesBatonUnit(view, 'zkfc', host)
      ? ` (Hadoop's own: ${scriptTo(view, verbFor(answer), 'zkfc')})`
      : ''
  return [
    {
      ...about('zkfc', id),
      why: `${asked}${isDown(answer) ? ':' : '. Unless it runs,'} ${so}`,
      remedy: adviseBeforeController(view, answer) + start + ofHadoop,
      gist: summarize(view, id, answer),
    },
  ]
}

/** A controller exits at its start if the coordination servers turn its host away. */
function adviseBeforeController(view: View, answer: Answer<unknown>): string {
  const isShutOut = evidenceOf(answer)?.isLocal && view.election?.kind === 'silent'
  const advice = isShutOut ? adviseOnClosingServers(view) : undefined
  return advice === undefined
    ? ''
    : `first make the coordination servers accept this host: ${advice}. Then, `
}

function summarize(view: View, id: string, answer: Answer<unknown>): string {
  if (!isNoControllerRunning(view)) return `the controller of ${id} ${describeAbsence(answer)}`
  const areDown = view.nameNodes.every(({ controller: one }) => one && isDown(one.answer))
  return areDown ? 'no controller is running' : 'no controller answers'
}
