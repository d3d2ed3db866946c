import { execa } from 'execa'
import { expect, test } from 'vitest'

/* The pod is a set of namespaces without a network, so only /etc/hosts can answer. It needs root. */

const POD = ['unshare', '--mount', '--uts', '--net']
const SET_UP = `ip link set lo up; hostname nn-0; mount -t tmpfs none /mnt
printf '# Kubernetes-managed hosts file.\\n127.0.0.5\\tnn-0.nn.own.svc.cluster.local\\tnn-0\\n' >/mnt/hosts
mount --bind /mnt/hosts /etc/hosts; exec "$@"`
const PROGRAM = `
import { NodeNetwork } from '${new URL('node-network.ts', import.meta.url)}'
const network = new NodeNetwork({})
await network.listen({ host: '127.0.0.5', port: 8020 }, () => {})
for (const host of ['nn-0.nn', 'nn-0.nn.own', 'nn-0.nn.other', 'nn-1.nn']) {
  const ips = await network.resolve(host).catch(error => error.code)
  const link = await network.connect({ host, port: 8020 }, { timeoutMs: 5000 }).catch(() => {})
  console.log(host, String(ips), link !== undefined)
}
process.exit()`

const probe = await execa(POD[0], [...POD.slice(1), 'true'], { reject: false })

test.runIf(probe.exitCode === 0)(
  'a program in a pod reaches its own pod without the DNS, and takes no other pod for its own',
  async () => {
    const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', PROGRAM]
    const { stdout } = await execa(POD[0], [...POD.slice(1), 'sh', '-ec', SET_UP, 'sh', ...node], {
      env: { KUBERNETES_SERVICE_HOST: '127.0.0.1' },
    })
    expect(stdout.split('\n')).toEqual([
      'nn-0.nn 127.0.0.5 true',
      'nn-0.nn.own 127.0.0.5 true',
      'nn-0.nn.other ENOTFOUND false',
      'nn-1.nn ENOTFOUND false',
    ])
  },
)
