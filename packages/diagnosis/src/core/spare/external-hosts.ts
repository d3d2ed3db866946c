/** Tells by their names which members run outside Kubernetes, and so share no node with a pod. */
import { hostOf } from '../facts/answers.ts'
import type { MemberStanding } from '../standing/standing.ts'

/** The forms of the names of Services and pods, also as the search path of a pod completes them. */
const CLUSTER_NAME = /^(?:[^.]+-\d+\.)?[^.]+(?:\.[^.]+)?$|\.(?:svc|pod)(?:\.|$)/
/** `zk-1.example.com` has the form POD.SERVICE.NAMESPACE, but these are no likely namespaces. */
const PUBLIC_DOMAIN = /^[^.]+\.[^.]+\.(?:com|org|edu|gov)$/
/** A host that is named after its daemon. Any other name may be that of a node, with `hostNetwork`. */
const DEDICATED_HOST = /^(?:zk|zoo|zookeeper|jn|journal|journalnode)-?\d*\./i

/** True if all members have the names of hosts that are no pod, no Service and no node. */
export function isExternal(members: readonly MemberStanding[] = []): boolean {
  const hosts = members.map(({ address }) => hostOf(address))
  return hosts.length > 0 && hosts.every(isOutsideKubernetes)
}

function isOutsideKubernetes(host: string): boolean {
  return DEDICATED_HOST.test(host) && (PUBLIC_DOMAIN.test(host) || !CLUSTER_NAME.test(host))
}
