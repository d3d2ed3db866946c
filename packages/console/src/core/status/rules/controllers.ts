import { AFTER_RESTART } from '@baton/zkfc'
import { reportOf, whyNot } from '../answers.ts'
import { NO_ANSWER, type NameNodeFacts } from '../facts.ts'
import { findAddresses, type View } from '../view.ts'
import { errorIfNoCandidate, type Found, type Rule } from './rule.ts'

export const CONTROLLER_RULES: readonly Rule[] = [
  {
    // This rule is listed first, so that the operator starts the active NameNode's controller
    // first. If no controller runs, the first one to start makes its own NameNode active.
    name: 'active-without-controller',
    severity: view => (isNoControllerRunning(view) ? 'error' : 'warning'),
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
    find: view =>
      view.others.flatMap(node =>
        withoutController(view, node, `nothing would make ${node.id} active in a failover`),
      ),
  },
  {
    name: 'controller-problem',
    severity: 'warning',
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, host, controller }) =>
        (reportOf(controller)?.problems ?? []).map(why => ({
          about: `controller of ${id}`,
          why,
          remedy: why.includes(AFTER_RESTART)
            ? `undo the change in the configuration of ${host}. If it is intended: systemctl restart baton-zkfc there`
            : `correct this on ${host}`,
        })),
      ),
  },
]

function isNoControllerRunning({ nameNodes }: View): boolean {
  return nameNodes.every(({ controller }) => controller?.answer.kind !== 'told')
}

function withoutController(
  view: View,
  { id, host, controller }: NameNodeFacts,
  so: string,
): readonly Found[] {
  if (controller === undefined || controller.answer.kind === 'told') return []
  const { nameNodes, electionState, nameservice } = view
  const { address, answer } = controller
  const about = `controller of ${id}`
  const asked = `it cannot be reached at ${address} (${whyNot(answer)})`
  const lock = electionState?.lock?.namenodeId === id ? electionState.lock : undefined
  const elsewhere =
    lock?.controllerAddress ?? findAddresses(nameNodes, id)?.controllerAddress ?? address
  if (elsewhere !== address && !isSamePort(elsewhere, address)) {
    const by =
      lock === undefined ? 'The other controllers expect it' : 'It holds the lock, and runs'
    const why = `${asked}, the address in the configuration of this host. ${by} at ${elsewhere}`
    const key = `dfs.ha.zkfc.port.${nameservice}.${id}`
    const remedy =
      `compare ${key} in hdfs-site.xml of this host and of ${host}, and correct the wrong one` +
      (lock === undefined
        ? `. If the value on this host is right, run on ${host}: systemctl start baton-zkfc`
        : '')
    return [
      { about, why, remedy, gist: `the controller of ${id} is not at the configured address` },
    ]
  }
  // `systemctl start` does nothing for a hung controller, because its process is still running.
  const remedy =
    whyNot(answer) === NO_ANSWER
      ? "systemctl restart baton-zkfc (Hadoop's own: hdfs --daemon stop zkfc, then start)"
      : "systemctl start baton-zkfc (Hadoop's own: hdfs --daemon start zkfc)"
  return [
    {
      ...{ about, why: `${asked}: ${so}`, remedy: `on ${host}: ${remedy}` },
      gist: isNoControllerRunning(view)
        ? 'no controller is running'
        : `the controller of ${id} is down`,
    },
  ]
}

/** True if two addresses have the same port. Hosts are ignored, as one host can have many names. */
function isSamePort(a: string, b: string): boolean {
  return a.split(':').at(-1) === b.split(':').at(-1)
}
