import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test('baton drill refuses to simulate a power loss on a real cluster', async () => {
  const { rc, stderr } = await run(['drill', 'power-off', '-ns', 'mycluster'])
  expect(rc).toBe(2)
  expect(stderr).toContain('switch the host off yourself')
})

test("baton drill asks the playground that the environment names, and a pause's reason is no remedy", async () => {
  const { path, remove } = temporaryDirectory('drill')
  onTestFinished(remove)
  const directories = [1, 2].map(() => mkdtempSync(join(path, 'baton-demo-')))
  const pauseIn = directory => `it is paused: run \`fsck ${directory}\` first.`
  for (const directory of directories) {
    const reply = `${JSON.stringify({ refused: '', pause: pauseIn(directory) })}\n`
    const server = createServer(socket => socket.once('data', () => socket.end(reply)))
    await once(server.listen(join(directory, 'drill.sock')), 'listening')
    onTestFinished(() => void server.close())
  }
  for (const directory of directories) {
    const env = { HADOOP_CONF_DIR: join(directory, 'conf') }
    const { error } = JSON.parse((await run(['drill', 'kill', '--json'], { env })).stdout)
    expect(error.message).toContain(pauseIn(directory))
    expect(error.remedy).toMatch(/^End the pause with baton --conf .* resume$/)
  }
})
