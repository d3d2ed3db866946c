import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { dumpJavaThreads } from './java-attach.ts'

const newPath = () => join(mkdtempSync(join(tmpdir(), 'attach-')), 'socket')

/** Stands in for the attach listener of a JVM, and returns the path of its socket. */
async function listen(onRequest) {
  const path = newPath()
  const server = createServer(socket => socket.once('data', () => onRequest(socket))).listen(path)
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return path
}

test('a JVM without an attach socket counts as not asked', async () => {
  expect(await dumpJavaThreads(newPath())).toBeUndefined()
})

test.each([
  ['0\nthe dump', { text: '0\nthe dump' }],
  ['', { problem: 'the JVM refused the request' }],
])('the answer %j gives %j', async (answer, expected) => {
  const path = await listen(socket => socket.end(answer))
  expect(await dumpJavaThreads(path)).toEqual(expected)
})

test("root asks again as the socket's owner if the JVM refuses it, as Java 8 does", async () => {
  const asRoot = vi.spyOn(process, 'geteuid').mockReturnValue(0)
  onTestFinished(() => asRoot.mockRestore())
  const answers = ['', '0\nthe dump']
  const path = await listen(socket => socket.end(answers.shift()))
  expect(await dumpJavaThreads(path)).toEqual({ text: '0\nthe dump' })
})
