/**
 * The advice for daemons that run in pods of Kubernetes. `commands.ts` chooses it.
 *
 * Nobody starts a daemon in a pod by hand: the kubelet restarts a container that has exited, and the
 * liveness probes restart Baton's daemons if they hang. A controller cannot be restarted without
 * its NameNode, so no advice deletes a pod because a controller is silent.
 */
import { batonCmd, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { isRefused } from '../../facts/answers.ts'
import type { Answer, Daemon } from '../../facts/facts.ts'
import type { Pod } from '../../facts/pod-names.ts'

/** The names of the containers in the chart of `deploy/container`. */
const CONTAINERS: Readonly<Record<Daemon, string>> = {
  server: 'server',
  journalnode: 'journalnode',
  zkfc: 'controller',
  namenode: 'namenode',
}

export const ADVICE_ON_SILENT_PODS =
  `${cmd`kubectl get pods -o wide`} shows whether the other pods run, and on which nodes. If they run, check` +
  ` the NetworkPolicies and the DNS, and run ${batonCmd('status')} in the controller of another pod`

function kubectlWords({ namespace }: Pod, args: string): string {
  return `kubectl ${namespace === undefined ? '' : `-n ${namespace} `}${args}`
}

function kubectl(pod: Pod, args: string): string {
  return cmd`${kubectlWords(pod, args)}`
}

/** Returns the words that run a command in the container of the pod's controller. */
export function podLauncher(pod: Pod): string {
  return kubectlWords(pod, `exec ${pod.name} -c ${CONTAINERS.zkfc} --`)
}

export function logOfPod(pod: Pod, daemon: Daemon, option = '--tail=50'): string {
  return kubectl(pod, `logs ${pod.name} -c ${CONTAINERS[daemon]} ${option}`)
}

export function describePod(pod: Pod): string {
  return kubectl(pod, `describe pod ${pod.name}`)
}

/** `baton switchover` refuses if no standby can take over, which a deletion would not do. */
export function restartPod(pod: Pod, daemon: Daemon): string {
  const command = kubectl(pod, `delete pod ${pod.name}`)
  return daemon === 'zkfc' || daemon === 'namenode'
    ? `${command} (this restarts the NameNode and its controller: if that NameNode is active, ${batonCmdOnOne('switchover')} must succeed first)`
    : command
}

/**
 * The controller shares its process ids with the NameNode. `--now` still waits until the processes
 * are gone. `--force` would not, and could start a second copy of the NameNode.
 */
export function killInPod(pod: Pod, pid?: number): string {
  return pid === undefined
    ? kubectl(pod, `delete pod ${pod.name} --now`)
    : cmd`${podLauncher(pod)} sh -c 'kill -9 ${pid}'`
}

/** A refusal does not show that the pod runs, because a Service without a pod refuses too. */
export function adviseOnSilentPod(pod: Pod, daemon: Daemon, answer: Answer<unknown>): string {
  const previous = logOfPod(pod, daemon, '--previous')
  return isRefused(answer)
    ? `run ${describePod(pod)}, which shows whether the pod has just been replaced, or waits for a node or a volume. If its container ${CONTAINERS[daemon]} has exited, Kubernetes starts it again, and ${previous} shows why`
    : adviseOnUnreachedPod(pod)
}

export function adviseOnUnreachedPod(pod: Pod): string {
  return `run ${describePod(pod)}, which shows whether the pod has just been replaced, waits for a node or a volume, fails its probes, or has lost its node`
}
