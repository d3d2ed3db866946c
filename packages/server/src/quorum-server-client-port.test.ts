import { encode, OpCode, ReconfigRequest } from '@baton/jute'
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble } from '../test/support/ensemble-world.ts'
import type { EnsembleWorld } from '../test/support/ensemble-world.ts'
import { RawClient } from '../test/support/raw-client.ts'
import { createBody } from '../test/support/serving-world.ts'

async function isServed({ client }: EnsembleWorld, sid: number, port: number): Promise<boolean> {
  try {
    const session = await RawClient.session(client, { host: `s${sid}`, port }, {})
    return session.sessionId !== 0n
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return false
  }
}

async function joins(client: RawClient, line: string): Promise<void> {
  const body = { joiningServers: Buffer.from(line), leavingServers: null, newMembers: null }
  const request = encode(ReconfigRequest, { ...body, curConfigId: -1 })
  expect(await client.call(OpCode.reconfig, request)).toMatchObject({ err: 0 })
}

test('a reconfiguration moves the client port and keeps existing connections', () =>
  withEnsemble(
    async world => {
      const { follower } = await aFollower(world)
      const client = await world.session(follower)
      const line = `server.${follower}=s${follower}:2888:3888`
      await joins(client, `${line};2182`)
      const moved = (): Promise<boolean> => isServed(world, follower, 2182)
      await world.until('clients are served at the new port', 10_000, moved)
      expect(await isServed(world, follower, 2181)).toBe(false)
      expect(await client.call(OpCode.create, createBody('/x'))).toMatchObject({ err: 0 })

      // The server's zoo.cfg still has the old port.
      world.kill(follower)
      world.start(follower)
      await world.until('the same after a restart', 20_000, moved)
      expect(await isServed(world, follower, 2181)).toBe(false)

      // If the new address is unavailable, the old one stays open.
      const last = await RawClient.session(world.client, { host: `s${follower}`, port: 2182 }, {})
      await joins(last, `${line};elsewhere:2183`)
      await world.sleep(1_000)
      expect(await moved()).toBe(true)
    },
    { config: 'reconfigEnabled=true\nskipACL=yes' },
  ))
