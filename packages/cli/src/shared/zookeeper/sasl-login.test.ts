import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../../../test/running-server.ts'
import { run } from '../../../test/test-io.ts'

const directory = mkdtempSync(join(tmpdir(), 'baton-sasl-'))
const jaas = join(directory, 'jaas.conf')
let server
beforeAll(async () => {
  writeFileSync(jaas, 'Client { x.DigestLoginModule required username=bob password="${pw}"; };')
  server = await startServer({ kind: 'digest', passwords: new Map([['bob', 'secret']]) })
})
afterAll(async () => {
  await server.stop()
  rmSync(directory, { recursive: true })
})

function logIn(words, password) {
  const env = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas} -Dpw=${password}` }
  return run(words.replace('SERVER', server.address).split(' '), { env })
}

test('a command takes the value of a placeholder in its JAAS file from the JVM flags', async () => {
  expect(await logIn('zkcli -server SERVER ls /', 'secret')).toMatchObject({ rc: 0, stderr: '' })
})

test.each([
  'zkcli -server SERVER ls /',
  'zkcli -server SERVER',
  'ensemble --server SERVER',
  'ensemble remove 1 --server SERVER',
])('baton %s explains a wrong password in two lines', async words => {
  const { rc, stderr } = await logIn(words, 'typo')
  expect(stderr).toMatch(/^.*Authentication to .* failed: .*\nCheck the section Client .*\n$/)
  expect(rc).toBe(1)
})
