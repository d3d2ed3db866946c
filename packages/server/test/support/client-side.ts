/** The client side of every simulated test: it opens connections and runs the test's body. */
import type { Address, Runtime } from '@baton/runtime'
import type { Simulation } from '@baton/simulation'
import { RawClient, type Asked } from './raw-client.ts'

const LIMIT_MS = 3_600_000

/** The operations that a test performs as a client of the server at `address`. */
export class ClientSide {
  readonly sim: Simulation
  readonly client: Runtime
  readonly #address: Address

  constructor(sim: Simulation, client: Runtime, address: Address) {
    this.sim = sim
    this.client = client
    this.#address = address
  }

  open(framed = true): Promise<RawClient> {
    return RawClient.open(this.client, this.#address, framed)
  }

  session(asked: Asked = {}): Promise<RawClient> {
    return RawClient.session(this.client, this.#address, asked)
  }

  /** Sends a four-letter word and returns the answer. */
  async word(word: string): Promise<string> {
    const client = await this.open(false)
    client.raw(Buffer.from(word))
    await client.whenClosed()
    return client.text
  }

  sleep(ms: number): Promise<void> {
    return new Promise(resolve => this.client.clock.after(ms, resolve))
  }
}

/** Runs `body` as a program on its own simulated host, until it ends. */
export async function asClient(
  sim: Simulation,
  body: (runtime: Runtime) => Promise<void>,
): Promise<void> {
  let done = false
  sim.host('client').spawn('client', async runtime => {
    await body(runtime)
    done = true
  })
  await sim.runUntil(() => done, { limitMs: LIMIT_MS })
}
