import { createNodeRuntime } from '@baton/runtime/node'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseZooCfg, startServer } from '@baton/server'
import { expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { ZkSession } from './session.ts'

test('zkcli reports when its connection is lost and restored, and a command waits for the reconnection unless it is interrupted', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-session-'))
  const [port] = await freePorts(1)
  const config = parseZooCfg(`dataDir=${directory}\nclientPort=${port}\n`, 'zoo.cfg')
  const start = () => startServer({ runtime: createNodeRuntime(), config })
  let server = await start()

  const told: string[] = []
  const options = { server: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000, readOnly: false }
  const session = new ZkSession(createNodeRuntime(), options, text => told.push(text))
  await session.open()
  await session.zk.create('/kept', null)
  expect(told).toEqual([])
  expect(session.summary).toBe(`127.0.0.1:${port}(CONNECTED)`)

  await server.stop()
  await expect.poll(() => told).toEqual([expect.stringContaining('is lost')])
  expect(session.live).toBeUndefined()
  const interrupt = new AbortController()
  const givenUp = session.reach(interrupt.signal)
  interrupt.abort(new Error('interrupted'))
  await expect(givenUp).rejects.toThrow('interrupted')

  const reached = session.reach(new AbortController().signal)
  server = await start()
  await reached
  expect(told.at(-1)).toBe(`Connected again, to 127.0.0.1:${port}.`)
  expect(await session.zk.exists('/kept')).toBeDefined()

  await session.close()
  expect(() => session.zk).toThrow('Not connected (try: connect)')
  await server.stop()
  rmSync(directory, { recursive: true })
})
