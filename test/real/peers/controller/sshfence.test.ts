import { afterEach, beforeEach, expect, test } from 'vitest'
import { BY_SIGNAL, Teardown } from '../../../support/child.ts'
import { SshHost } from './ssh-host.ts'

/** Tests sshfence against a real sshd. */
const teardown = new Teardown()
let host: SshHost

beforeEach(async () => {
  host = await SshHost.create(teardown)
})
afterEach(() => teardown.run())

test("sshfence kills the process that listens on the target's port, and reports success only once that process is gone", async () => {
  await host.startSshd()
  const { child, port } = await host.startListener()
  const attempt = await host.fence(port)
  expect(attempt.cause).toContain(`were killed and have exited (${child.pid}:`)
  expect(attempt.ok).toBe(true)
  expect(await child.exited).toBe(BY_SIGNAL)
  const again = await host.fence(port)
  expect(again.ok).toBe(true)
  expect(again.cause).toContain('no process holds the port')
})

test('sshfence fails and kills nothing if the ssh account lacks the permission to kill the process', async () => {
  const command = 'setpriv --reuid=65534 --regid=65534 --clear-groups'
  await host.startSshd([`ForceCommand ${command} sh -c "$SSH_ORIGINAL_COMMAND"`])
  const { child, port } = await host.startListener()
  const attempt = await host.fence(port)
  expect(attempt.ok).toBe(false)
  // The first message appears if the test runs as root. For other users, ssh cannot even log in to
  // the other account.
  expect(attempt.cause).toMatch(/cannot see which|did not run the fencing commands/)
  expect(child.exitCode).toBeUndefined()
})
