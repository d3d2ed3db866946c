import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test("the demo ends at once if a daemon does not start, and shows the daemon's error", async () => {
  const log = JSON.stringify({ level: 50, msg: 'no room', err: { message: 'port 1 is taken' } })
  const program = ['/bin/sh', '-c', `echo '${log}'; exit 1`]
  const { rc, stderr } = await run(['demo'], { io: { program } })
  expect(rc).toBe(1)
  expect(stderr).toMatch(/^baton demo: \w+ did not start:\n {2}no room: port 1 is taken\n$/)
})

test('outside Linux, the demo refuses in one sentence', async () => {
  const { platform } = process
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }))
  Object.defineProperty(process, 'platform', { value: 'darwin' })
  const stderr = expect.stringMatching(/^.*the demo runs only on Linux.*\n$/)
  expect(await run(['demo'])).toEqual({ rc: 1, stdout: '', stderr })
})
