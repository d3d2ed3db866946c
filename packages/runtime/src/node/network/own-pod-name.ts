/**
 * Keeps a program in a pod from asking the DNS for the pod's own address. A replaced pod has a new
 * address, and the cluster's DNS answers with the old one until its cache expires. A controller
 * would then miss its own NameNode, or call the pod that has got the old address.
 *
 * The kubelet writes the pod's full name into /etc/hosts, such as
 * `namenode-0.namenode.default.svc.cluster.local`. Site files use a shorter form, which the
 * resolver completes only for the DNS.
 */
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'

/** A pod in the network of its node has another header. */
const KUBELET_HEADER = '# Kubernetes-managed hosts file.\n'

let own: { readonly fullName: string | undefined } | undefined

/** Returns the pod's full name if `host` is a shorter form of it, and otherwise `host`. */
export function nameToLookUp(host: string): string {
  if (!process.env['KUBERNETES_SERVICE_HOST']) return host
  own ??= { fullName: findFullName() }
  return own.fullName?.startsWith(`${host}.`) === true ? own.fullName : host
}

function findFullName(): string | undefined {
  const hosts = readHosts()
  if (!hosts.startsWith(KUBELET_HEADER)) return undefined
  const lines = hosts.split('\n').map(line => line.split('\t'))
  return lines.find(([, , shortName]) => shortName === hostname())?.[1]
}

function readHosts(): string {
  try {
    return readFileSync('/etc/hosts', 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ENOENT' && code !== 'EACCES') throw error
    return ''
  }
}
