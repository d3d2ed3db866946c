/** Helpers for tests of client connections that stay open during an election. */
import { Reader, ReplyHeader, WatcherEvent, Xid } from '@baton/jute'
import type { RawClient } from './raw-client.ts'
import type { FakeRole, ServingWorld } from './serving-world.ts'

/** Opens a client with a committed session. Its later writes wait until the test commits them. */
export async function settled(
  world: ServingWorld,
  timeoutMs = 10_000,
): Promise<{ client: RawClient; role: FakeRole }> {
  const role = world.follow({ auto: true })
  const client = await world.session({ timeoutMs })
  role.onSubmit = () => {}
  return { client, role }
}

/**
 * Waits for `ms`, and returns what the client has received as short texts for assertions: `xid:err`
 * for a reply, `event type path` for a watch event, or `closed`.
 */
export async function taken(world: ServingWorld, client: RawClient, ms = 200): Promise<string[]> {
  await world.sleep(ms)
  const words: string[] = []
  while (client.pendingCount > 0) {
    const reader = new Reader((await client.next()) ?? Buffer.alloc(0))
    const { xid, err } = ReplyHeader.read(reader)
    const { type, path } = xid === Xid.notification ? WatcherEvent.read(reader) : NO_EVENT
    words.push(xid === Xid.notification ? `event ${type} ${path}` : `${xid}:${err}`)
  }
  if (client.closed) words.push('closed')
  return words
}

const NO_EVENT = { type: 0, path: '' }
