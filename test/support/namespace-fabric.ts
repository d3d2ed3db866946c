import { randomInt } from 'node:crypto'
import type { Address } from '@baton/runtime'
import { execa } from 'execa'
import type { ResultPromise } from 'execa'
import type { CuttableFabric } from './cuttable-fabric.ts'
import { run, until } from './child.ts'
import type { PeerAddress } from './ensemble.ts'
import { Namespace, NETWORK } from './namespace.ts'

const CLIENT_PORT = 2181
const QUORUM_PORT = 2888
const ELECTION_PORT = 3888
/** To imitate packet loss, all links are cut again and again for this many milliseconds. */
const LOSS_BURST_MS = 8
/** The last byte of the test process's IP address in the servers' network. */
const TESTS = 254
/** The addresses by which the hosts know the router after `useGateway`. */
const GATEWAY = { ip: '169.254.77.1', mac: '02:00:00:00:00:01' }

/**
 * Puts each server into its own network namespace. A router in a further namespace connects them,
 * and drops packets to inject faults, so TCP sees a real broken network. The test process also
 * reaches the servers through the router, and only `isolate` cuts it off from a server.
 */
export class NamespaceFabric implements CuttableFabric {
  readonly name = 'namespaces'
  /**
   * The third byte of the subnet 10.213.x.0/24. Server n has the address .n in it, and the test
   * process has .254.
   */
  #net = 0
  readonly #hub: Namespace
  /** The network namespace of each server, in the order of the server ids. */
  readonly #homes: readonly Namespace[]
  readonly #cuts = new Set<string>()
  readonly #router: ResultPromise
  #loss: NodeJS.Timeout | undefined

  private constructor(hub: Namespace, homes: readonly Namespace[]) {
    this.#hub = hub
    this.#homes = homes
    const [program = '', ...args] = hub.command(['ip', '-force', '-batch', '-'])
    this.#router = execa(program, args, { reject: false })
  }

  /** Creates `count` hosts. Rejects if the kernel does not allow the namespaces or their links. */
  static async create(count: number): Promise<NamespaceFabric> {
    const route = 'echo 1 >/proc/sys/net/ipv4/ip_forward\nip link set lo up'
    const hub = await Namespace.create(NETWORK, route)
    const homes: Namespace[] = []
    const fabric = new NamespaceFabric(hub, homes)
    try {
      await fabric.#joinTests()
      while (homes.length < count) {
        const home = await Namespace.create(NETWORK)
        homes.push(home)
        await fabric.#joinServer(homes.length, home)
      }
      await fabric.#in(hub, 'rule add from 10.0.0.1 to 10.0.0.2 blackhole')
      return fabric
    } catch (error) {
      await fabric.close()
      throw error
    }
  }

  /** The IP address at which the hosts reach the test process. */
  get ownHost(): string {
    return this.#host(TESTS)
  }

  clientAddress(sid: number): Address {
    return { host: this.#host(sid), port: CLIENT_PORT }
  }

  peerAddress(_viewer: number, sid: number): PeerAddress {
    return { host: this.#host(sid), quorumPort: QUORUM_PORT, electionPort: ELECTION_PORT }
  }

  command(sid: number, command: readonly string[]): readonly string[] {
    return this.#homes[sid - 1]?.command(command) ?? command
  }

  /** Wraps a command so that it runs on the router. */
  routerCommand(command: readonly string[]): readonly string[] {
    return this.#hub.command(command)
  }

  /**
   * Makes every host send its packets to the router as a gateway. Otherwise the hosts look each
   * other up with ARP, and some time after a cut they fail fast with "No route to host". Behind a
   * gateway, the packets to a dead host vanish without any error.
   */
  async useGateway(): Promise<void> {
    for (const [at, home] of this.#homes.entries()) {
      await this.#in(home, `neigh add ${GATEWAY.ip} lladdr ${GATEWAY.mac} dev up0 nud permanent`)
      const source = this.#host(at + 1)
      await this.#in(home, `route replace default via ${GATEWAY.ip} dev up0 onlink src ${source}`)
    }
  }

  /** Sets a network sysctl, such as `net.ipv4.tcp_retries2`, on the host `sid` only. */
  async setSysctl(sid: number, key: `net.${string}`, value: number | string): Promise<void> {
    const home = this.#homes[sid - 1]
    if (home === undefined) throw new RangeError(`there is no host ${sid}`)
    await home.run(['sh', '-c', `echo ${value} >/proc/sys/${key.replaceAll('.', '/')}`])
  }

  /** Drops the packets from `from` to `to`. */
  cut(from: number, to: number): void {
    const rule = this.#rule(from, to)
    if (this.#cuts.has(rule)) return
    this.#cuts.add(rule)
    this.#route(`rule add ${rule}`)
  }

  /** Drops all packets to and from server `sid`, including those of the test process. */
  isolate(sid: number): void {
    for (const other of [...this.#homes.keys()].map(at => at + 1).concat(TESTS)) {
      if (other === sid) continue
      this.cut(sid, other)
      this.cut(other, sid)
    }
  }

  /**
   * Waits until all cuts are in effect. `cut` and `isolate` return before the router applies them.
   */
  async untilCut(): Promise<void> {
    const isDone = async (): Promise<boolean> => {
      const rules = await this.#hub.run(['ip', 'rule', 'show'])
      return [...this.#cuts].every(rule => rules.includes(rule))
    }
    await until('the network is cut', isDone)
  }

  lose(share: number): void {
    clearInterval(this.#loss)
    const pairs = this.#pairs().map(([from, to]) => `pref 100 ${this.#rule(from, to)}`)
    const burst = (): void => {
      for (const pair of pairs) this.#route(`rule add ${pair}`)
      setTimeout(() => {
        for (const pair of pairs) this.#route(`rule del ${pair}`)
      }, LOSS_BURST_MS)
    }
    this.#loss = setInterval(burst, LOSS_BURST_MS / share)
  }

  heal(): void {
    clearInterval(this.#loss)
    for (const rule of this.#cuts) this.#route(`rule del ${rule}`)
    this.#cuts.clear()
  }

  /** Removes the router and the namespaces. Call it after the servers have exited. */
  async close(): Promise<void> {
    clearInterval(this.#loss)
    this.#router.stdin?.end()
    await this.#router
    for (const namespace of [...this.#homes, this.#hub]) namespace.close()
  }

  #host(last: number): string {
    return `10.213.${this.#net}.${last}`
  }

  #rule(from: number, to: number): string {
    return `from ${this.#host(from)} to ${this.#host(to)} blackhole`
  }

  #route(line: string): void {
    this.#router.stdin?.write(`${line}\n`)
  }

  #pairs(): readonly (readonly [number, number])[] {
    const sids = this.#homes.map((_, at) => at + 1)
    return sids.flatMap(from => sids.filter(to => to !== from).map(to => [from, to] as const))
  }

  async #joinTests(): Promise<void> {
    const link = await this.#claimNetwork()
    const here = this.#host(TESTS)
    await ip(`addr add ${here}/32 dev ${link}`)
    await ip(`link set ${link} up`)
    await ip(`route add 10.213.${this.#net}.0/24 dev ${link} src ${here}`)
  }

  /**
   * Picks a subnet that no other test network on this machine uses. Returns the name of the network
   * interface that connects the test process to that subnet.
   */
  async #claimNetwork(): Promise<string> {
    for (;;) {
      this.#net = 1 + randomInt(250)
      const link = `bt${this.#net}x`
      try {
        await this.#link(TESTS, link)
        return link
      } catch (error) {
        // "File exists" means that another test network already uses this subnet, because the
        // interface name contains the subnet's number. In that case, try another subnet.
        if (!String(error).includes('File exists')) throw error
      }
    }
  }

  async #joinServer(sid: number, home: Namespace): Promise<void> {
    await this.#link(sid, 'up0', home)
    const lines = [
      'link set lo up',
      `addr add ${this.#host(sid)}/32 dev up0`,
      'link set up0 up',
      `route add default dev up0 src ${this.#host(sid)}`,
    ]
    for (const line of lines) await this.#in(home, line)
  }

  /**
   * Creates a veth link between the router and the namespace `home`. Without `home`, the link goes
   * to the network of the test process.
   */
  async #link(last: number, theirs: string, home?: Namespace): Promise<void> {
    const ours = `bt${this.#net}s${last}`
    const where = home === undefined ? '' : ` netns ${home.pid}`
    await ip(`link add ${theirs}${where} type veth peer name ${ours} netns ${this.#hub.pid}`)
    await this.#in(this.#hub, `link set ${ours} address ${GATEWAY.mac} up`)
    await this.#in(this.#hub, `route add ${this.#host(last)}/32 dev ${ours}`)
    // The router's end of the link has no IP address. With proxy ARP, it answers for all hosts
    // behind the router. By default it would wait up to 0.8 s before it answers, which no real host does.
    const proxy = `cd /proc/sys/net/ipv4; echo 1 >conf/${ours}/proxy_arp; echo 0 >neigh/${ours}/proxy_delay`
    await this.#hub.run(['sh', '-ec', proxy])
  }

  async #in(namespace: Namespace, line: string): Promise<void> {
    await namespace.run(['ip', ...line.split(' ')])
  }
}

async function ip(line: string): Promise<void> {
  const { exitCode, text } = await run(['ip', ...line.split(' ')])
  if (exitCode !== 0) throw new Error(`ip ${line}: ${text}`)
}
