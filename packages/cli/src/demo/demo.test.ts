import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test("the demo ends at once if a daemon does not start, and shows the daemon's error", async () => {
  const log = JSON.stringify({ level: 50, msg: 'no room', err: { message: 'port 1 is taken' } })
  const program = ['/bin/sh', '-c', `echo '${log}'; exit 1`]
  const { rc, stderr } = await run(['demo'], { io: { program } })
  expect(rc).toBe(1)
  expect(stderr).toMatch(/^\w+ did not start:\n {2}no room: port 1 is taken\n$/)
})
