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
/** Every link is cut for so long, again and again, to lose a share of what is sent. */
const LOSS_BURST_MS = 8
/** Of the tests, in the network of the servers. */
const TESTS = 254

/**
 * Each server in a network namespace of its own, all joined by a router in another one, which drops
 * what is to be lost: to TCP it looks like any broken network. The tests reach the servers through
 * the router too, from an address that is never cut off.
 */
export class NamespaceFabric implements CuttableFabric {
  readonly name = 'namespaces'
  /** 10.213.#net.0/24 is the whole; server n is at .n, the tests at .254. */
  #net = 0
  readonly #hub: Namespace
  /** By server id, from 1 on. */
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

  /** Rejects where the kernel does not give what it takes. */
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

  clientAddress(sid: number): Address {
    return { host: this.#host(sid), port: CLIENT_PORT }
  }

  peerAddress(_viewer: number, sid: number): PeerAddress {
    return { host: this.#host(sid), quorumPort: QUORUM_PORT, electionPort: ELECTION_PORT }
  }

  command(sid: number, command: readonly string[]): readonly string[] {
    return this.#homes[sid - 1]?.command(command) ?? command
  }

  /** With `port`, only the packets for that TCP port are lost. */
  cut(from: number, to: number, port?: number): void {
    const rule = this.#rule(from, to, port)
    if (this.#cuts.has(rule)) return
    this.#cuts.add(rule)
    this.#route(`rule add ${rule}`)
  }

  /** Nobody hears it, the tests neither, and it hears nobody. */
  isolate(sid: number): void {
    for (const other of [...this.#homes.keys()].map(at => at + 1).concat(TESTS)) {
      if (other === sid) continue
      this.cut(sid, other)
      this.cut(other, sid)
    }
  }

  /** What `cut` and `isolate` ask for is done a moment later. */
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

  /** After the servers have ended. */
  async close(): Promise<void> {
    clearInterval(this.#loss)
    this.#router.stdin?.end()
    await this.#router
    for (const namespace of [...this.#homes, this.#hub]) namespace.close()
  }

  #host(last: number): string {
    return `10.213.${this.#net}.${last}`
  }

  #rule(from: number, to: number, port?: number): string {
    const only = port === undefined ? '' : ` ipproto tcp dport ${port}`
    return `from ${this.#host(from)} to ${this.#host(to)}${only} blackhole`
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

  /** Picks a network that no other fabric uses, and returns the name of the tests' link to it. */
  async #claimNetwork(): Promise<string> {
    for (;;) {
      this.#net = 1 + randomInt(250)
      const link = `bt${this.#net}x`
      try {
        await this.#link(TESTS, link)
        return link
      } catch (error) {
        // The kernel refuses a second link with the same name.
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

  /** A link between the router and `home`, which is the tests' own network where absent. */
  async #link(last: number, theirs: string, home?: Namespace): Promise<void> {
    const ours = `bt${this.#net}s${last}`
    const where = home === undefined ? '' : ` netns ${home.pid}`
    await ip(`link add ${theirs}${where} type veth peer name ${ours} netns ${this.#hub.pid}`)
    await this.#in(this.#hub, `link set ${ours} up`)
    await this.#in(this.#hub, `route add ${this.#host(last)}/32 dev ${ours}`)
    // Links have no addresses of the other side: each answers for whatever is behind it.
    const proxy = `echo 1 >/proc/sys/net/ipv4/conf/${ours}/proxy_arp`
    await this.#hub.run(['sh', '-c', proxy])
  }

  async #in(namespace: Namespace, line: string): Promise<void> {
    await namespace.run(['ip', ...line.split(' ')])
  }
}

async function ip(line: string): Promise<void> {
  const { exitCode, text } = await run(['ip', ...line.split(' ')])
  if (exitCode !== 0) throw new Error(`ip ${line}: ${text}`)
}
