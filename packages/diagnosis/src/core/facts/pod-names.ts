/** Recognizes the pods of Kubernetes by their host names. */
import type { NameserviceFacts } from './facts.ts'

export interface Pod {
  readonly name: string
  /** Undefined if it is unknown. kubectl then uses the operator's current namespace. */
  readonly namespace: string | undefined
}

/**
 * The names that a pod of a StatefulSet has in the DNS, directly or through a Service of its own.
 * A command in a pod may also ask daemons on ordinary hosts, such as `nn-1.example.com`.
 */
const POD_NAMES: readonly RegExp[] = [
  /^(?<name>[^.]+-\d+)(?:\.[^.]+)?\.(?<namespace>[^.]+)\.svc(?:\.|$)/,
  /^(?<name>(?<set>[^.]+)-\d+)\.\k<set>\.(?<namespace>[^.]+)$/,
  /^(?<name>[^.]+-\d+)(?:\.[^.]+)?$/,
]

/** Returns the pod with the host name `host`, or undefined for an ordinary host. */
export function podOf(
  { kubernetes }: Pick<NameserviceFacts, 'kubernetes'>,
  host: string,
): Pod | undefined {
  if (kubernetes === undefined) return undefined
  const found = POD_NAMES.map(pattern => pattern.exec(host)?.groups).find(Boolean)
  const { name, namespace = kubernetes.namespace } = found ?? {}
  return name === undefined ? undefined : { name, namespace }
}

/** True if the NameNodes run in pods. */
export function runsInPods(facts: Pick<NameserviceFacts, 'kubernetes' | 'nameNodes'>): boolean {
  return facts.nameNodes.some(({ host }) => podOf(facts, host) !== undefined)
}
