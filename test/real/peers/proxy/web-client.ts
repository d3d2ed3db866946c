import { run, until } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { CLIENT_HOST } from '../../lab/hosts.ts'
import type { Hosts } from '../../lab/hosts.ts'

/** A user of `curl` who knows only the proxy's address. */
export class WebClient {
  /** The names of the files whose creation HDFS has confirmed. Each file contains its name. */
  readonly written: string[] = []
  readonly #hosts: Hosts
  readonly #origin: string
  readonly #flags: readonly string[]

  constructor(hosts: Hosts, origin: string, flags: readonly string[]) {
    this.#hosts = hosts
    this.#origin = origin
    this.#flags = flags
  }

  request(path: string, ...flags: readonly string[]): Promise<Ended> {
    const curl = ['curl', '-sSL', '--fail-with-body', '--noproxy', '*', ...this.#flags, ...flags]
    return run(this.#hosts.asUser(CLIENT_HOST, [...curl, this.#origin + path]))
  }

  makeDirectory(): Promise<Ended> {
    return this.#call('PUT', 'MKDIRS', crypto.randomUUID())
  }

  read(name: string): Promise<Ended> {
    return this.#call('GET', 'OPEN', name)
  }

  async writeAndRead(): Promise<Ended> {
    const name = crypto.randomUUID()
    const body = ['-H', 'Content-Type: application/octet-stream', '-d', name]
    const created = await this.#call('PUT', 'CREATE', name, body)
    if (created.exitCode !== 0) return created
    this.written.push(name)
    return this.read(name)
  }

  #call(method: string, op: string, name: string, flags: readonly string[] = []): Promise<Ended> {
    const user = this.#flags.includes('--negotiate') ? '' : '&user.name=root'
    return this.request(`/webhdfs/v1/${name}?op=${op}${user}`, '-X', method, ...flags)
  }
}

export interface Outage {
  /** The longest time without a success. */
  readonly waitMs: number
  readonly errors: readonly string[]
}

/** Repeats `attempt` until one succeeds that began after the end of an event. */
export async function measureOutage(
  attempt: () => Promise<Ended>,
  isOver: () => boolean,
): Promise<Outage> {
  const errors: string[] = []
  let succeededAt = performance.now()
  let waitMs = 0
  const hasRecovered = async (): Promise<boolean> => {
    const wasOver = isOver()
    const { exitCode, text } = await attempt()
    if (exitCode !== 0) {
      errors.push(text)
      return false
    }
    waitMs = Math.max(waitMs, performance.now() - succeededAt)
    succeededAt = performance.now()
    return wasOver
  }
  // The limit is below the two minutes for which the proxy and a DataNode wait for an answer.
  await until('a request succeeds', hasRecovered, { everyMs: 200, withinMs: 90_000 }).catch(
    (cause: unknown) => {
      throw new Error(`the requests keep failing: ${errors.at(-1)}`, { cause })
    },
  )
  return { waitMs, errors }
}
