import { existsSync, rmSync } from 'node:fs'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { JavaAttach } from './java-attach.ts'

/**
 * Stands in for a JVM. It counts each SIGQUIT. A message is answered with that count, and `attach`
 * makes it handle the signals as HotSpot does, which is late after a garbage collection.
 */
const JVM = `
let count = 0
process.on('SIGQUIT', () => count++)
process.on('message', message => {
  if (message !== 'attach' || !require('node:fs').existsSync('/tmp/.attach_pid' + process.pid)) {
    return setImmediate(() => process.send(count))
  }
  require('node:net')
    .createServer(socket => socket.once('data', () => socket.end('the dump')))
    .listen('/tmp/.java_pid' + process.pid, () => process.send(count))
})
process.send(count)
`

async function startJvm(flags = []) {
  const child = execa(process.execPath, ['-e', JVM, '--', ...flags], { ipc: true, reject: false })
  const [trigger, socket] = ['attach', 'java'].map(name => `/tmp/.${name}_pid${child.pid}`)
  onTestFinished(() => {
    child.kill('SIGKILL')
    for (const path of [trigger, socket]) rmSync(path, { force: true })
  })
  await child.getOneMessage()
  const attach = new JavaAttach(50)
  return {
    trigger,
    dump: () => attach.dumpThreads({ pid: child.pid, startTicks: '1', bootId: 'b' }, 60_000),
    tell: async message =>
      (await Promise.all([child.getOneMessage(), child.sendMessage(message)]))[0],
  }
}

test('a JVM that opens no attach socket gets one SIGQUIT only, and is asked again if it opens one later', async () => {
  const { dump, tell, trigger } = await startJvm()
  for (let count = 0; count < 3; count++) expect(await dump()).toBeUndefined()
  expect(await tell('attach')).toBe(1)
  expect(await dump()).toBe('the dump')
  expect(await tell('count')).toBe(1)
  expect(existsSync(trigger)).toBe(false)
})

test('a JVM whose command line disables attaching gets no signal', async () => {
  const { dump, tell } = await startJvm(['-XX:+DisableAttachMechanism'])
  expect(await dump()).toBeUndefined()
  expect(await tell('count')).toBe(0)
})
