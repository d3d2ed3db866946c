/** The kinds of client that meet in the mixed loads. All of them end with the run's `Teardown`. */
import { connect as connectTcp } from 'node:net'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import type { ConnectionOptions } from 'node:tls'
import type { Address } from '@baton/runtime'
import { execaNode } from 'execa'
import type { Teardown } from '../../support/child.ts'
import { BurstClient, openClients, repeated, SESSION_TIMEOUT_MS } from '../../support/load/burst.ts'
import { connectFrame, getDataFrame, setDataFrame } from '../../support/load/frames.ts'
import type { Credentials } from '../../support/load/frames.ts'
import { SESSION_GONE } from '../../support/load/raw-connection.ts'
import { inLoops } from './timing.ts'

/** The path and the value of a znode that every stage has. */
export const SMALL = { path: '/small', value: Buffer.alloc(100, 'v') }
export const SMALL_READ = getDataFrame(SMALL.path)
export const SMALL_WRITE = setDataFrame(SMALL.path, SMALL.value)

const BUSY = { clientCount: 60, readCount: 200, replyBytes: 192 }
/** The load generator opens this many connections in a turn, so that its other clients go on. */
const CONNECTS_IN_A_TURN = 50
const RETRY_MS = 100

export async function connect(
  server: Address,
  count: number,
  teardown: Teardown,
  tls?: ConnectionOptions,
): Promise<BurstClient[]> {
  const clients = await openClients(server, count, tls)
  teardown.add(() => disconnect(clients))
  return clients
}

/** Opens sessions with a short timeout, whose clients send pings while they are connected. */
export async function connectPinging(
  server: Address,
  { count, sessionTimeoutMs }: { readonly count: number; readonly sessionTimeoutMs: number },
  teardown: Teardown,
): Promise<BurstClient[]> {
  const clients: BurstClient[] = []
  teardown.add(() => disconnect(clients))
  await inLoops({ count, width: CONNECTS_IN_A_TURN }, () => {
    const client = new BurstClient(server, undefined, { sessionTimeoutMs })
    clients.push(client)
    return client.link.granted.then(() => keepPinging(client, sessionTimeoutMs))
  })
  return clients
}

function keepPinging(client: BurstClient, sessionTimeoutMs: number): void {
  const onDue = (): void => (client.link.isClosed ? clearInterval(timer) : client.ping())
  const timer = setInterval(onDue, sessionTimeoutMs / 3).unref()
}

/** Drops the connections, but leaves the sessions open. */
export function disconnect(clients: readonly BurstClient[]): void {
  for (const { link } of clients) link.destroy()
}

export function sessionsOf(clients: readonly BurstClient[]): Promise<Credentials[]> {
  return Promise.all(clients.map(({ link }) => link.granted))
}

/** Connects a client, and returns a function that sends its request and waits for the reply. */
export async function bystander(server: Address, request: Buffer, teardown, tls?) {
  const [client] = await connect(server, 1, teardown, tls)
  return () => client.ask([request])
}

/** Sends `ruok` on a new connection. */
export function askRuok(server: Address, teardown: Teardown) {
  const { promise: answered, resolve, reject } = Promise.withResolvers<void>()
  const monitor = { hasAsked: false, answered }
  const callback = (count: number, buffer: Buffer): boolean => {
    if (buffer.toString('latin1', 0, count) === 'imok') resolve()
    else reject(new Error('the answer to ruok is not imok'))
    socket.destroy()
    return false
  }
  const socket = connectTcp({ ...server, onread: { buffer: Buffer.alloc(8), callback } })
  teardown.add(() => socket.destroy())
  socket.on('error', reject).on('end', () => reject(new Error('ruok has got no answer')))
  socket.write('ruok', () => (monitor.hasAsked = true))
  return monitor
}

/**
 * Keeps servers busy with clients that pipeline reads. Returns a function that counts the answered
 * reads. The teardown fails if one of these clients has lost its connection.
 */
export async function keepBusy(servers: readonly Address[], teardown: Teardown, tls?) {
  const child = execaNode(new URL('busy-clients.mjs', import.meta.url), { nodeOptions: [] })
  // The teardown reports a failure.
  child.catch(() => {})
  teardown.add(() => {
    if (child.connected) child.disconnect()
    return child
  })
  const ask = async (message): Promise<number> =>
    (await Promise.all([child.getOneMessage(), child.sendMessage(message)]))[0]
  const { clientCount, readCount, replyBytes } = BUSY
  await ask({
    servers: Array.from({ length: clientCount }, (_, at) => servers[at % servers.length]),
    tls,
    connectRequest: connectFrame({ sessionTimeoutMs: SESSION_TIMEOUT_MS }),
    batch: Buffer.concat(repeated(SMALL_READ, readCount)),
    readCount,
    replyBytes,
  })
  return () => ask('count')
}

interface Return {
  readonly servers: readonly Address[]
  readonly sessionTimeoutMs: number
  readonly teardown: Teardown
  /** Is called for each new connection. */
  readonly onOpened?: (client: BurstClient) => void
  /** Is called for each client when it is back. */
  readonly onBack?: (client: BurstClient) => Promise<unknown>
}

/**
 * Resumes all sessions at once, spread over the servers, and returns the clients whose sessions have
 * not expired. A client that is refused tries again.
 */
export async function resume(
  sessions: readonly Credentials[],
  { servers, sessionTimeoutMs, teardown, onOpened, onBack }: Return,
): Promise<BurstClient[]> {
  const all: BurstClient[] = []
  const state = { isOver: false }
  teardown.add(() => {
    state.isOver = true
    disconnect(all)
  })
  const resumeOne = async (session: Credentials, at: number): Promise<BurstClient | undefined> => {
    await turns[Math.floor(at / CONNECTS_IN_A_TURN)]
    while (!state.isOver) {
      const client = new BurstClient(servers[at % servers.length], undefined, {
        session,
        sessionTimeoutMs,
      })
      all.push(client)
      onOpened?.(client)
      const outcome = await client.link.granted.catch(error => error)
      if (!(outcome instanceof Error)) {
        keepPinging(client, sessionTimeoutMs)
        await onBack?.(client)
        return client
      }
      if (outcome.message === SESSION_GONE) break
      await sleep(RETRY_MS)
    }
    return undefined
  }
  const turns = [Promise.resolve()]
  while (turns.length * CONNECTS_IN_A_TURN < sessions.length) {
    turns.push(turns.at(-1).then(() => nextTurn()))
  }
  return (await Promise.all(sessions.map(resumeOne))).filter(client => client !== undefined)
}
