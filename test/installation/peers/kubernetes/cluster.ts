/*
 * A real Kubernetes on one machine. Its hosts share one switch, which has no link to the outside.
 *
 * | host    | address    | runs                                                                  |
 * | control | 192.0.2.10 | etcd, the control plane, CoreDNS, a registry, a KDC, a tainted node   |
 * | nodeN   | 192.0.2.1N | containerd, the kubelet and kube-proxy. Its pods are in 10.244.N.0/24 |
 *
 * Volumes are local, so their pods cannot move. Nothing enforces NetworkPolicies. A power loss ends
 * all processes at once, but loses no write that was not synced.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mustRun, run, until } from '../../../support/child.ts'
import { PATH } from '../../debian.ts'
import { helmFolder } from '../../helm.ts'
import { Host } from './host.ts'
import { kubernetesPrograms } from './programs.ts'

export const REGISTRY = 'registry.example.com'
export const CONTROL = '192.0.2.10'
const SERVICES = '10.96.0.0/24'
const API_SERVICE = '10.96.0.1'
const NODES_MAX = 5
const VOLUMES_PER_NODE = 40

const podsOf = (number: number): string => `10.244.${number}.0/24`

export class Cluster {
  readonly folder: string
  readonly control: Host
  /** The control host, then node1 to node5. */
  readonly #hosts: readonly Host[]
  readonly #kubeconfig: string

  private constructor(folder: string, programs: string) {
    this.folder = folder
    this.#kubeconfig = join(folder, 'control/kubeconfig')
    const env = [
      `PATH=${programs}:${PATH}`,
      'HOME=/var/tmp',
      `KUBECONFIG=${this.#kubeconfig}`,
      `CONTAINERS_CONF=${folder}/control/containers.conf`,
      `CONTAINERS_REGISTRIES_CONF=${folder}/control/registries.conf`,
    ]
    this.control = new Host('control', CONTROL, folder, env)
    const node = (number: number) => new Host(`node${number}`, `192.0.2.1${number}`, folder, env)
    this.#hosts = [this.control, ...Array.from({ length: NODES_MAX }, (_, at) => node(at + 1))]
  }

  /** Returns the cluster in `folder`, whether it runs or not. */
  static async in(folder: string): Promise<Cluster> {
    return new Cluster(folder, `${await kubernetesPrograms()}:${await helmFolder()}`)
  }

  host(name: string): Host {
    const host = this.#hosts.find(each => each.name === name)
    if (host === undefined) throw new Error(`there is no host ${name}`)
    return host
  }

  /** Runs kubectl and returns its standard output. Rejects if it fails. */
  kubectl(args: readonly string[], input = ''): Promise<string> {
    return this.#runClient(['kubectl', ...args], input)
  }

  /** Runs Helm and returns its standard output. Rejects if it fails. */
  helm(args: readonly string[], input = ''): Promise<string> {
    return this.#runClient(['helm', ...args], input)
  }

  async #runClient(words: readonly string[], input: string): Promise<string> {
    const command = this.control.command(words)
    const { exitCode, stdout, text } = await run(command, { input, limitMs: 1_200_000 })
    if (exitCode !== 0) throw new Error(`${words.join(' ')}: ${text}`)
    return stdout
  }

  async apply(...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    await this.kubectl(['apply', '--server-side', '--force-conflicts', '--filename=-'], list)
  }

  /** Starts the control plane and three nodes. `fillRegistry` must push the image `pause`. */
  async start(fillRegistry: () => Promise<void>): Promise<void> {
    await this.#boot(this.control)
    await this.control.run(`ip link add switch address 02:00:00:00:00:10 up type bridge
      ip address add ${CONTROL}/24 dev switch`)
    await this.#addRoutes(this.control, 'switch')
    await this.#startRegistry()
    await Promise.all([fillRegistry(), this.#startControlPlane()])
    await this.apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: {
        name: 'local',
        annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
      },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    })
    const nodes = ['node1', 'node2', 'node3'].map(name => this.switchOn(name))
    await Promise.all([this.#startNode(this.control), ...nodes])
  }

  async stop(): Promise<void> {
    await Promise.all(this.#hosts.filter(({ isOn }) => isOn).map(host => host.switchOff()))
  }

  /** Starts a new node, or one that has lost its power. Resolves when it is ready. */
  async switchOn(name: string): Promise<void> {
    const host = this.host(name)
    await this.#boot(host)
    const mac = `02:00:00:00:00:${host.address.slice(-2)}`
    const cable = `${name} up master switch type veth peer eth0 address ${mac} netns ${host.pid}`
    await mustRun([
      'nsenter',
      '-n',
      '-t',
      this.control.pid,
      'ip',
      'link',
      'add',
      ...cable.split(' '),
    ])
    await host.run(`ip address add ${host.address}/24 dev eth0; ip link set eth0 up`)
    await this.#addRoutes(host, 'eth0')
    await Promise.all([this.#startNode(host), this.#offerVolumes(host)])
  }

  /** The cable goes first, so that the connections of the node's processes are not reset. */
  async switchOff(name: string): Promise<void> {
    await this.control.run(`ip link delete ${name}`)
    await this.host(name).switchOff()
  }

  async cutOff(name: string): Promise<void> {
    await this.control.run(`ip link set ${name} nomaster`)
  }

  async reconnect(name: string): Promise<void> {
    await this.control.run(`ip link set ${name} master switch`)
  }

  /**
   * Drops half of the flows to the DNS during `operation`, as if one of two DNS pods were lost and
   * Kubernetes had not noticed yet.
   */
  async withLostDnsPod(operation: () => Promise<unknown>): Promise<void> {
    await this.control.run(`nft 'table ip dns { chain input { type filter hook input priority 0;
      meta l4proto { tcp, udp } th dport 53 jhash ip saddr . th sport mod 2 == 0 drop; }; }'`)
    try {
      await operation()
    } finally {
      await this.control.run('nft delete table ip dns')
    }
  }

  async #boot(host: Host): Promise<void> {
    host.write('hosts', `127.0.0.1 localhost ${host.name}\n${CONTROL} ${REGISTRY}\n`)
    host.write('resolv.conf', `nameserver ${CONTROL}\n`)
    await host.switchOn()
  }

  async #addRoutes(host: Host, device: string): Promise<void> {
    const routes = this.#hosts.flatMap((other, number) =>
      other === host ? [] : `ip route add ${podsOf(number)} via ${other.address}`,
    )
    await host.run([...routes, `ip route add ${SERVICES} dev ${device}`].join('\n'))
  }

  /** Starts the registry, and writes `bin/helm`, `bin/kubectl` and `bin/podman` for use by hand. */
  async #startRegistry(): Promise<void> {
    const { control } = this
    const settings = {
      version: '0.1',
      storage: { filesystem: { rootdirectory: '/var/lib/registry' } },
      http: { addr: `${CONTROL}:80` },
    }
    await control.start('docker-registry', 'serve', control.write('registry.yml', settings))
    control.write('registries.conf', `[[registry]]\nlocation = "${REGISTRY}"\ninsecure = true\n`)
    control.write(
      'containers.conf',
      `[containers]
      netns = "host"
      # Podman's own limits need CAP_SYS_RESOURCE.
      default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
      [engine]
      cgroup_manager = "cgroupfs"
      events_logger = "none"
      runtime = "runc"
      [network]
      network_config_dir = "/var/lib/containers/networks"`,
    )
    mkdirSync(join(this.folder, 'bin'), { recursive: true })
    for (const program of ['helm', 'kubectl', 'podman']) {
      const script = `#!/bin/sh\nexec ${control.command([program]).join(' ')} "$@"\n`
      writeFileSync(join(this.folder, 'bin', program), script, { mode: 0o755 })
    }
  }

  async #startControlPlane(): Promise<void> {
    const { control } = this
    const [key, certificate] = [`${control.folder}/key.pem`, `${control.folder}/certificate.pem`]
    await control.run(`openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=kubernetes \
      -addext subjectAltName=IP:${CONTROL},IP:${API_SERVICE} -keyout ${key} -out ${certificate}`)
    const token = randomUUID()
    const server = { server: `https://${CONTROL}:6443`, 'certificate-authority': certificate }
    control.write('kubeconfig', {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster: server }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    })
    await control.start('etcd', '--data-dir=/var/lib/etcd', '--unsafe-no-fsync')
    await control.start(
      'kube-apiserver',
      '--etcd-servers=http://127.0.0.1:2379',
      `--advertise-address=${CONTROL}`,
      `--tls-cert-file=${certificate} --tls-private-key-file=${key}`,
      `--token-auth-file=${control.write('tokens.csv', `${token},test,test,system:masters\n`)}`,
      '--authorization-mode=RBAC',
      `--service-cluster-ip-range=${SERVICES}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${key} --service-account-signing-key-file=${key}`,
      '--kubelet-preferred-address-types=InternalIP',
    )
    await this.#untilSucceeds('kubectl get --raw /readyz')
    const common = `--kubeconfig=${this.#kubeconfig} --leader-elect=false --secure-port=0`
    await control.start('kube-scheduler', common)
    await control.start(
      'kube-controller-manager',
      common,
      `--root-ca-file=${certificate} --service-account-private-key-file=${key}`,
      '--use-service-account-credentials',
      '--flex-volume-plugin-dir=/var/lib/volume-plugins',
    )
    // Both 30 s are the values of kubeadm. Every name outside the cluster is unknown.
    const corefile = `cluster.local in-addr.arpa {
        bind ${CONTROL}
        kubernetes {
          kubeconfig ${this.#kubeconfig}
          ttl 30
        }
        cache 30
      }
      . {
        bind ${CONTROL}
        template ANY ANY {
          rcode NXDOMAIN
        }
      }`
    await control.start('coredns', '-conf', control.write('Corefile', corefile))
  }

  async #startNode(host: Host): Promise<void> {
    const ipam = { type: 'host-local', subnet: podsOf(this.#hosts.indexOf(host)) }
    const bridge = { type: 'bridge', isDefaultGateway: true, hairpinMode: true, ipam }
    host.write('cni/pods.conflist', { cniVersion: '1.0.0', name: 'pods', plugins: [bridge] })
    const containerd = `version = 2
      disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
      [plugins."io.containerd.grpc.v1.cri"]
      sandbox_image = "pause"
      disable_apparmor = true
      # A lower score needs CAP_SYS_RESOURCE.
      restrict_oom_score_adj = true
      cni = { bin_dir = "/usr/lib/cni", conf_dir = "${host.folder}/cni" }
      registry.mirrors."*".endpoint = ["http://${REGISTRY}"]`
    await host.start('containerd', '--config', host.write('containerd.toml', containerd))
    await this.#untilSucceeds('ctr version', host)
    const taint = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }
    const kubelet = host.write('kubelet.json', {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      registerWithTaints: host === this.control ? [taint] : [],
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: 'AlwaysAllow' },
      clusterDNS: [CONTROL],
      clusterDomain: 'cluster.local',
      failCgroupV1: false,
      oomScoreAdj: 0,
      makeIPTablesUtilChains: false,
      volumePluginDir: '/var/lib/volume-plugins',
      // The disk is that of the whole machine, so the kubelet must not try to free it.
      imageGCHighThresholdPercent: 100,
      evictionHard: { 'memory.available': '100Mi' },
    })
    const login = `--kubeconfig=${this.#kubeconfig}`
    await host.start('kubelet', login, `--config=${kubelet}`, `--node-ip=${host.address}`)
    // The size of the conntrack table belongs to the whole machine too.
    await host.start('kube-proxy', login, '--proxy-mode=nftables', '--conntrack-max-per-core=0')
    await this.#untilSucceeds(`kubectl wait --for=condition=Ready node/${host.name}`)
  }

  async #offerVolumes({ name, folder }: Host): Promise<void> {
    const isHere = { key: 'kubernetes.io/hostname', operator: 'In', values: [name] }
    const volumes = Array.from({ length: VOLUMES_PER_NODE }, (_, number) => {
      const path = `/var/volumes/${number}`
      // A new ext4 file system belongs to root, and is not empty.
      mkdirSync(join(folder, path, 'lost+found'), { recursive: true })
      const spec = {
        storageClassName: 'local',
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '50Gi' },
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [isHere] }] } },
      }
      const metadata = { name: `${name}-${number}` }
      return { apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec }
    })
    await this.apply(...volumes)
  }

  async #untilSucceeds(script: string, host = this.control): Promise<void> {
    const succeeds = async () => (await run(host.command(['sh', '-c', script]))).exitCode === 0
    await until(`${script} (see the logs in ${this.folder})`, succeeds, { everyMs: 2000 })
  }
}
