/** The programs that the test cluster needs. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { cached, PATH } from '../../debian.ts'

const KUBERNETES = '1.34'

/** The Debian package of each program. */
const PACKAGES = {
  '/usr/lib/cni/bridge': 'containernetworking-plugins',
  catatonit: 'catatonit',
  containerd: 'containerd',
  debootstrap: 'debootstrap',
  'docker-registry': 'docker-registry',
  ip: 'iproute2',
  jlink: 'default-jdk-headless',
  'kadmin.local': 'krb5-admin-server',
  krb5kdc: 'krb5-kdc',
  nft: 'nftables',
  openssl: 'openssl',
  podman: 'podman',
  prometheus: 'prometheus',
  runc: 'runc',
}

function isInstalled(program: string): boolean {
  const folders = ['/', ...`${PATH}:${process.env['PATH']}`.split(':')]
  return folders.some(folder => existsSync(join(folder, program)))
}

/** Returns why this machine cannot run the cluster, or undefined if it can. */
export function findObstacle(): string | undefined {
  if (process.getuid?.() !== 0) return 'the Kubernetes cluster needs root'
  if (!existsSync('/sys/fs/cgroup/memory/tasks')) {
    return 'the Kubernetes cluster needs cgroup version 1. Boot with systemd.unified_cgroup_hierarchy=0'
  }
  const missing = Object.entries(PACKAGES).filter(([program]) => !isInstalled(program))
  if (missing.length > 0) {
    const names = missing.map(([, name]) => name).join(' ')
    return `the Kubernetes cluster lacks programs. Run: apt-get install --no-install-recommends ${names}`
  }
  if (isInstalled('micromamba')) return undefined
  return 'the Kubernetes cluster needs micromamba, which fetches Kubernetes from conda-forge'
}

/** Returns the folder with Kubernetes, etcd and CoreDNS. They are fetched on first use. */
export async function kubernetesPrograms(): Promise<string> {
  const parts = ['server', 'node', 'client'].map(part => `kubernetes-${part}=${KUBERNETES}`)
  const script = `micromamba create --quiet --yes --prefix "$made" --channel conda-forge "$@"`
  return join(await cached(`kubernetes-${KUBERNETES}`, script, ...parts, 'etcd', 'coredns'), 'bin')
}
