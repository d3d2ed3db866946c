import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { mustRun } from '../../support/child.ts'
import type { Teardown } from '../../support/child.ts'
import { peersCache } from '../../support/java.ts'
import { NamespaceFabric } from '../../support/namespace-fabric.ts'
import { Namespace } from '../../support/namespace.ts'
import { ROOT, temporaryDirectory } from '../../support/paths.ts'
import { hold } from './hold.ts'
import type { Setup } from './schedule.ts'

/* Hosts 1 to 3 are for the NameNodes, and hosts 4 to 6 for the servers if these run apart. */
export const DATA_NODE_HOST = 7
export const CLIENT_HOST = 8
export const AGENT_HOST = 9
export const FAST_HOST = 10
/** The hosts of the first and the second name server and KDC. */
const SERVICE_HOSTS = [11, 12]
export const OBSERVER_HOST = 13
export const OTHER_NAME_NODE_HOSTS = [14, 15]
export const ALL_HOSTS = Array.from({ length: 15 }, (_, at) => at + 1)

export const REALM = 'LAB.TEST'
const HDFS_UID = 4242
/** The last byte of a host's second address is its number plus this. */
const SECOND_ADDRESS = 100

export const fullName = (host: number): string => `host${host}.lab.test`

/** Each host has its own network, name, /etc, root disk and data disk. All share the process ids. */
export class Hosts {
  readonly fabric: NamespaceFabric
  /** A folder that all hosts see at the same path. */
  readonly directory: string
  readonly #setup: Setup
  readonly #namespaces = new Map<number, Namespace>()
  #fakeTime = ''

  private constructor(setup: Setup, fabric: NamespaceFabric, directory: string) {
    this.#setup = setup
    this.fabric = fabric
    this.directory = directory
  }

  /** `checkout` is a further folder that the hosts must be able to read. */
  static async create(
    teardown: Teardown,
    setup: Setup,
    checkout: string,
    diskMegabytes = 256,
  ): Promise<Hosts> {
    const { path, remove } = temporaryDirectory('lab')
    teardown.add(remove)
    chmodSync(path, 0o755)
    const fabric = await NamespaceFabric.create(ALL_HOSTS.length)
    teardown.add(() => fabric.close())
    if (setup.network === 'router') await fabric.useGateway()
    const hosts = new Hosts(setup, fabric, path)
    // The disk of host1 may lie on that of a server.
    for (const host of hosts.#main.toReversed())
      await hosts.#mountDisks(teardown, host, diskMegabytes)
    for (const host of ALL_HOSTS) await hosts.#boot(teardown, host, checkout)
    if (setup.addresses === '2') for (const host of hosts.#main) await hosts.#addAddress(host)
    if (setup.clocks === 'own') {
      hosts.#fakeTime = (await mustRun('faketime -m -f +0 printenv LD_PRELOAD'.split(' '))).trim()
    }
    return hosts
  }

  /** Returns the numbers of the hosts that a word of a schedule names. */
  of(place: string): readonly number[] {
    const { servers: placement, namenodes: count, dns, kerberos } = this.#setup
    const servers = placement === 'apart' ? [4, 5, 6] : [1, 2, 3]
    const [, kind, number] = /^(host|server)(\d)$/.exec(place) ?? []
    if (kind !== undefined) return [Number(number) + (kind === 'host' ? 0 : servers[0] - 1)]
    const pair = (first: string): number[] =>
      ({ apart: SERVICE_HOSTS, host1: SERVICE_HOSTS.with(0, 1) })[first] ?? []
    const places = {
      namenodes: ALL_HOSTS.slice(0, Number(count)),
      servers,
      datanodes: [DATA_NODE_HOST],
      clients: [CLIENT_HOST, AGENT_HOST, FAST_HOST],
      'name-servers': pair(dns),
      kdcs: pair(kerberos),
      all: ALL_HOSTS,
    }
    return places[place] ?? []
  }

  address(host: number): string {
    return this.fabric.clientAddress(host).host
  }

  addresses(host: number): string[] {
    const hasTwo = this.#setup.addresses === '2' && this.#main.includes(host)
    return [host, ...(hasTwo ? [host + SECOND_ADDRESS] : [])].map(each => this.address(each))
  }

  /** Returns how the site files name a host. Kerberos and certificates need names. */
  name(host: number): string {
    const { dns, kerberos, web } = this.#setup
    const hasNames = dns !== 'none' || kerberos !== 'none' || web === 'https'
    return hasNames ? fullName(host) : this.address(host)
  }

  /** Returns the lines of /etc/hosts for these hosts. */
  hostLines(hosts = ALL_HOSTS): string[] {
    return hosts.map(host => `${this.address(host)} ${fullName(host)} host${host}`)
  }

  disk(host: number): string {
    return join(this.directory, `disk${host}`)
  }

  rootDisk(host: number): string {
    return join(this.directory, `root${host}`)
  }

  /** Returns the file with the offset of a host's clock, in the format of libfaketime. */
  clockFile(host: number): string {
    return join(this.directory, `clock${host}`)
  }

  asRoot(host: number, command: readonly string[]): readonly string[] {
    // The variables of this process describe the laboratory's own login.
    const env = ['env', '-u', 'KRB5_CONFIG', '-u', 'KRB5CCNAME', 'HOME=/home']
    return this.fabric.command(host, this.#namespaces.get(host).command([...env, ...command]))
  }

  /** Wraps a command so that it runs as the site's user, and with the host's clock. */
  asUser(host: number, command: readonly string[], capability?: string): readonly string[] {
    const user = ['--reuid=hdfs', '--regid=hdfs', '--clear-groups']
    const granted = ['bounding-set', 'inh-caps', 'ambient-caps'].map(
      set => `--${set}=-all,+${capability}`,
    )
    const rights = [...(this.#setup.user === 'hdfs' ? user : []), ...(capability ? granted : [])]
    const clock = [
      `LD_PRELOAD=${this.#fakeTime}`,
      `FAKETIME_TIMESTAMP_FILE=${this.clockFile(host)}`,
      'FAKETIME_CACHE_DURATION=1',
      'FAKETIME_DONT_FAKE_MONOTONIC=1',
      // Without this, the timed waits of a JVM return at once.
      'FAKETIME_FORCE_MONOTONIC_FIX=0',
      'NO_FAKE_STAT=1',
    ]
    const hasClock = this.#setup.clocks === 'own' && this.#main.includes(host)
    return this.asRoot(host, ['setpriv', ...rights, 'env', ...(hasClock ? clock : []), ...command])
  }

  /** Makes the site's user the owner of these files and folders. */
  async giveToUser(...paths: readonly string[]): Promise<void> {
    if (this.#setup.user === 'root') return
    await mustRun(['chown', '-R', `${HDFS_UID}:${HDFS_UID}`, ...paths])
  }

  /** The hosts that a schedule can strike one by one. */
  get #main(): readonly number[] {
    return [...new Set([...this.of('namenodes'), ...this.of('servers')])]
  }

  async #mountDisks(teardown: Teardown, host: number, diskMegabytes: number): Promise<void> {
    for (const [path, size] of Object.entries({
      [this.disk(host)]: `${diskMegabytes}M`,
      [this.rootDisk(host)]: '96M',
    })) {
      const isNested = this.#setup.variant === 'nested-disk' && path === this.disk(1)
      const image = `${isNested ? join(this.rootDisk(this.of('servers')[2]), 'disk') : path}.img`
      const unmount = await hold(
        `mkdir '${path}'; truncate -s ${size} '${image}'; mkfs.ext4 -q '${image}'
        mount -o loop '${image}' '${path}'`,
        `fsfreeze -u '${path}' 2>/dev/null || :; umount -l '${path}'`,
      )
      teardown.add(unmount)
    }
  }

  async #boot(teardown: Teardown, host: number, checkout: string): Promise<void> {
    const [etc, root] = [join(this.directory, `etc${host}`), this.rootDisk(host)]
    for (const folder of [etc, root, this.disk(host)]) mkdirSync(folder, { recursive: true })
    for (const [name, lines] of Object.entries(this.#etcFiles(host))) {
      writeFileSync(join(etc, name), `${lines.join('\n')}\n`)
    }
    writeFileSync(this.clockFile(host), '+0\n')
    // These folders stay at their paths. Any folder above them that the user may not enter is replaced.
    const kept = [...new Set([peersCache(), ROOT, checkout, this.directory])]
    const closed = new Set(kept.flatMap(closedAncestors))
    const script = [
      `hostname ${fullName(host)}`,
      `for file in $(ls '${etc}'); do [ ! -e /etc/$file ] || mount --bind '${etc}'/$file /etc/$file; done`,
      'mount -t tmpfs run /run; mount -t tmpfs shm /dev/shm; mkdir /run/sshd',
      ...kept.map((path, at) => `mkdir /run/${at}; mount --rbind '${path}' /run/${at}`),
      ...[...closed].map(path => `[ ! -d '${path}' ] || mount -t tmpfs open '${path}'`),
      `cd /run/${kept.length - 1}/root${host}; mkdir -m 1777 tmp var-tmp home`,
      'mount --bind var-tmp /var/tmp; mount --bind home /home; mount --bind tmp /tmp',
      `mkdir -p '${tmpdir()}'; chmod 1777 '${tmpdir()}'`,
      ...kept.map((path, at) => `mkdir -p '${path}'; mount --rbind /run/${at} '${path}'`),
    ]
    const kind = { make: ['-m', '-u'], enter: ['-m', '-u'] }
    const namespace = await Namespace.create(kind, script.join('\n'))
    teardown.add(() => namespace.close())
    this.#namespaces.set(host, namespace)
  }

  #etcFiles(host: number): Record<string, readonly string[]> {
    const nameServers = this.of('name-servers').map(each => this.address(each))
    const hasDns = nameServers.length > 0
    return {
      hosts: ['127.0.0.1 localhost', ...this.hostLines(hasDns ? [host] : ALL_HOSTS)],
      'resolv.conf': (hasDns ? nameServers : ['127.0.0.1']).map(ip => `nameserver ${ip}`),
      'nsswitch.conf': ['passwd: files', 'group: files', `hosts: files${hasDns ? ' dns' : ''}`],
      passwd: [
        'root:x:0:0::/home:/bin/bash',
        'sshd:x:100:65534::/run/sshd:/bin/false',
        `hdfs:x:${HDFS_UID}:${HDFS_UID}::/home:/bin/bash`,
        'nobody:x:65534:65534::/:/bin/false',
      ],
      group: ['root:x:0:', `hdfs:x:${HDFS_UID}:`, 'nogroup:x:65534:'],
      'krb5.conf': krb5Lines(this.of('kdcs').map(fullName)),
      'krb5-namenode.conf': krb5Lines(this.of('kdcs').map(fullName), { isOfNameNode: true }),
    }
  }

  async #addAddress(host: number): Promise<void> {
    const [first, second] = this.addresses(host)
    // Copies the route that `ip route show` prints, with the second address in place of the first.
    const copy = (route: string): string =>
      `ip route replace $(ip route show ${route} | sed 's/${first} /${second} /')`
    await mustRun(this.fabric.routerCommand(['sh', '-ec', copy(first)]))
    const script = `ip addr add ${second}/32 dev up0; ${copy('default')}`
    await mustRun(this.asRoot(host, ['sh', '-ec', script]))
  }
}

/** Returns a krb5.conf. A NameNode's has the settings for a silent KDC that `baton check` advises. */
export function krb5Lines(kdcs: readonly string[], { isOfNameNode = false } = {}): string[] {
  return [
    '[libdefaults]',
    `default_realm = ${REALM}`,
    'dns_lookup_kdc = false',
    'dns_lookup_realm = false',
    ...(isOfNameNode ? ['kdc_timeout = 10000', 'max_retries = 1'] : []),
    '[realms]',
    `${REALM} = {`,
    ...Array.from({ length: isOfNameNode ? 9 : 1 }, () => kdcs.map(kdc => `kdc = ${kdc}`)).flat(),
    '}',
  ]
}

function closedAncestors(path: string): string[] {
  const parent = dirname(path)
  if (parent === path) return []
  return [...closedAncestors(parent), ...((statSync(parent).mode & 1) === 0 ? [parent] : [])]
}
