/** Clients that send many requests at once, and then wait for all the replies. */
import { Xid } from '@baton/jute'
import type { Address } from '@baton/runtime'
import { createFrame, deleteFrame, pingFrame, XID_AT } from './frames.ts'
import { RawConnection } from './raw-connection.ts'

/** These clients send no pings by themselves. A server grants this only if its `maxSessionTimeout` allows it. */
export const SESSION_TIMEOUT_MS = 600_000
const NO_DATA = Buffer.alloc(0)
/** ZooKeeper's listener has a backlog of 50. */
const OPENED_AT_ONCE = 40

export class BurstClient {
  readonly link: RawConnection
  eventCount = 0
  #sentXid = 0
  #answeredXid = 0
  #pingCount = 0
  #pending: { resolve: (last: Buffer) => void; reject: (error: Error) => void } | undefined

  /** `options` can name a `session` to resume, and another `sessionTimeoutMs`. */
  constructor(server: Address, tls?, options = {}) {
    this.link = new RawConnection(server, { sessionTimeoutMs: SESSION_TIMEOUT_MS, tls, ...options })
    this.link.onClose = cause => this.#pending?.reject(new Error(cause))
    this.link.onReply = (xid, err, frame) => this.#onReply(xid, err, frame)
  }

  /** Sends the requests in one write, and returns the last reply. All must succeed, in order. */
  ask(frames: readonly Buffer[]): Promise<Buffer> {
    if (this.link.isClosed) return Promise.reject(new Error('the connection is closed'))
    const batch = Buffer.concat(frames)
    let at = 0
    for (const { length } of frames) {
      batch.writeInt32BE(++this.#sentXid, at + XID_AT)
      at += length
    }
    this.link.write(batch)
    return new Promise((resolve, reject) => (this.#pending = { resolve, reject }))
  }

  /** Sends a ping whose reply nobody waits for. */
  ping(): void {
    this.#pingCount++
    this.link.write(pingFrame())
  }

  get answeredCount(): number {
    return this.#answeredXid
  }

  #onReply(xid: number, err: number, frame: Buffer): void {
    if (xid === Xid.ping && this.#pingCount > 0) return void this.#pingCount--
    if (xid === Xid.notification) return void this.eventCount++
    const expected = ++this.#answeredXid
    if (err !== 0 || (xid !== expected && xid !== Xid.ping)) {
      this.#pending?.reject(new Error(`request ${expected} got reply ${xid} with code ${err}`))
    } else if (expected === this.#sentXid) this.#pending?.resolve(Buffer.from(frame))
  }
}

export async function openClients(server: Address, count: number, tls?): Promise<BurstClient[]> {
  const clients: BurstClient[] = []
  while (clients.length < count) {
    const length = Math.min(OPENED_AT_ONCE, count - clients.length)
    const opened = Array.from({ length }, () => new BurstClient(server, tls))
    await Promise.all(opened.map(({ link }) => link.granted))
    for (const client of opened) clients.push(client)
  }
  return clients
}

export function repeated(frame: Buffer, count: number): Buffer[] {
  return Array.from({ length: count }, () => frame)
}

/** Creates a znode whose children have names as long as a UUID. */
export async function createList(client: BurstClient, path: string, count: number): Promise<void> {
  const child = createFrame(`${path}/${'n'.repeat(26)}`, NO_DATA, 2)
  await client.ask([createFrame(path, NO_DATA), ...repeated(child, count)])
}

/** Calls `step` again and again until `work` has ended, and returns the result of `work`. */
export async function meanwhile<T>(work: Promise<T>, step: () => Promise<unknown>): Promise<T> {
  const state = { hasEnded: false }
  const repeat = async (): Promise<void> => {
    while (!state.hasEnded) await step()
  }
  const [result] = await Promise.all([work.finally(() => (state.hasEnded = true)), repeat()])
  return result
}

/** Adds a child to the list, and then removes it. */
export async function changeList(client: BurstClient, path: string): Promise<void> {
  await client.ask([createFrame(`${path}/guest`, NO_DATA)])
  await client.ask([deleteFrame(`${path}/guest`)])
}
