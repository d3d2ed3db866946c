import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeNetwork } from '@baton/runtime/node'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

const FILE = 'agent = fence_test\npassword = p#ss=1\n\n[host1]\nip = bmc1\n[host2]\nip = bmc2\n'
const AUTOMATIC = 'dfs_ha_automatic-failover_enabled'
const OF_CONTROLLER = { target_host: 'host1', target_nameserviceid: 'c', [AUTOMATIC]: 'true' }
const IS_OFF = 'case $input in action=status*) echo Status: OFF; exit 2;; esac'
const callFor = (action, ip = 'bmc1') => `action=${action} password=p#ss=1 ip=${ip}`

let directory
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'baton-agent-'))))
afterEach(() => rmSync(directory, { recursive: true }))

/** Runs `baton fence` with an agent that records its arguments and input, and then runs `script`. */
async function fence(args, { text = FILE, env = OF_CONTROLLER, script = IS_OFF } = {}) {
  const [file, log] = [join(directory, 'agents.conf'), join(directory, 'calls')]
  const agent = `#!/bin/sh\ninput=$(cat)\necho "$@" $input >>${log}\n${script}\n`
  writeFileSync(join(directory, 'fence_test'), agent, { mode: 0o755 })
  writeFileSync(file, text, { mode: 0o600 })
  const ran = await run(['fence', ...args, '--file', file], {
    env: { ...env, PATH: `${directory}:/usr/bin:/bin` },
  })
  expect(ran.stdout + ran.stderr).not.toContain('p#ss')
  return { ...ran, calls: existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [] }
}

test.each([
  ['a plain file', {}],
  [
    'a file from Windows',
    { text: Buffer.from(`\ufeff${FILE.replaceAll('\n', ' \r\n')}`, 'utf16le') },
  ],
  [
    'capitals and quotes',
    { text: FILE.replace('[host1]\nip = bmc1', '[ HOST1. ] # a\nIP="bmc1"') },
  ],
  [
    'a section named by the address',
    {
      text: FILE.replace('host1', '127.0.0.9'),
      env: { ...OF_CONTROLLER, target_address: 'host1/127.0.0.9:8020' },
    },
  ],
  [
    'the variables of Hadoop 3.5',
    { env: { target_host: 'host1', dfs_ha_automatic_failover_enabled: 'true' } },
  ],
  ['the old NameNode of haadmin -failover', { env: { source_host: 'host1' } }],
])('the agent switches the host off and confirms it, given %s', async (_what, given) => {
  const { rc, calls, stdout } = await fence(['agent'], given)
  expect([rc, calls]).toEqual([0, [`${callFor('off')} power_timeout=25`, callFor('status')]])
  expect(stdout).toMatch(/^BATON_FENCING_LIMIT_SECONDS=25\n/)
})

test.each([
  ['no target', { env: {} }, 'target_host is not set'],
  [
    'the new NameNode of haadmin -failover',
    { env: { ...OF_CONTROLLER, [`${AUTOMATIC}_c`]: 'false' } },
    'shell(/bin/true, baton fence agent)',
  ],
  [
    'a lost configuration',
    { env: { target_host: 'host1' } },
    'may be the NameNode that takes over',
  ],
  ['a rehearsal', { env: { ...OF_CONTROLLER, BATON_FENCING_REHEARSAL: 'true' } }, 'is no check'],
  ['an unknown host', { text: FILE.replace('host1', 'host10') }, 'has no section'],
  ['an action in the file', { text: `Action = reboot\n${FILE}` }, 'line 1: remove "action"'],
  ['an agent with arguments', { text: FILE.replace('_test', '_test -v') }, 'without arguments'],
  ['two hosts with one device', { text: FILE.replace('bmc2', 'bmc1') }, 'the same machine'],
  ['a missing heading', { text: FILE.replace('[host2]', '') }, 'line 7: "ip" is repeated'],
  ['a comment after a value', { text: FILE.replace('=1', '=1 # old') }, 'line 2: move the comment'],
])('no agent runs for %s', async (_what, given, message) => {
  const stderr = expect.stringContaining(message)
  expect(await fence(['agent'], given)).toMatchObject({ rc: 2, calls: [], stderr })
})

test.each([
  ['leaves the power on', 'echo Status: ON', 'does not confirm'],
  ['exits with 2 for another reason', IS_OFF.replace('Status: OFF', 'usage'), 'does not confirm'],
  ['fails and prints its input', 'echo $input; exit 1', 'password=*** ip=bmc1'],
])('fencing fails if the agent %s', async (_what, script, message) => {
  const stderr = expect.stringContaining(message)
  expect(await fence(['agent'], { script })).toMatchObject({ rc: 1, stderr })
})

test('at the time limit, the programs that the agent has started are killed too', async () => {
  const { rc, stderr } = await fence(['agent', '--timeout', '2'], {
    script: 'sleep 99 & echo $!; wait',
  })
  const [, pid] = /no result within 2 s.* (\d+)$/m.exec(stderr)
  expect(rc).toBe(1)
  await expect.poll(() => existsSync(`/proc/${pid}/cwd`), { timeout: 10_000 }).toBe(false)
})

test('a missing agent is reported with the package to install', async () => {
  const ran = await fence(['agent'], { text: FILE.replace('fence_test', 'fence_missing') })
  expect(ran).toMatchObject({ rc: 1, stderr: expect.stringContaining('package fence-agents') })
})

test("the file's power_timeout takes precedence over --timeout", async () => {
  const { calls } = await fence(['agent'], { text: `power_timeout = 7\n${FILE}` })
  expect(calls[0].match(/power_timeout=\d+/g)).toEqual(['power_timeout=7'])
})

test('as a check, agent-status says that it proves only part', async () => {
  const env = { ...OF_CONTROLLER, BATON_FENCING_REHEARSAL: 'true' }
  expect((await fence(['agent-status'], { env })).stdout).toMatch(/^BATON_FENCING_PROOF=partly\n/)
})

test('agent-status runs only the status action', async () => {
  const ran = await fence(['agent-status', 'host2'], { script: 'echo Status: ON' })
  expect(ran).toMatchObject({ rc: 0, calls: [callFor('status', 'bmc2')] })
})

test('agent-status fails if the agent ignores a line', async () => {
  const script = `echo "Ignoring unknown option 'pasword=p#ss=1'"; echo Status: ON`
  const ran = await fence(['agent-status'], { script, text: FILE.replace('password', 'pasword') })
  expect(ran).toMatchObject({ rc: 1, stderr: expect.stringContaining('ignores "pasword"') })
})

test.each(['agent', 'agent-status'])(
  '%s fails if the device is off while the NameNode runs',
  async command => {
    const listener = await new NodeNetwork().listen({ host: '127.0.0.1', port: 0 }, link =>
      link.destroy(),
    )
    const env = { source_host: '127.0.0.1', source_port: String(listener.address.port) }
    const check = () => fence([command], { env, text: FILE.replace('host1', '127.0.0.1') })
    const whileRunning = await check()
    await listener.close()
    expect(whileRunning).toMatchObject({
      rc: 1,
      stderr: expect.stringContaining('another machine'),
    })
    expect((await check()).rc).toBe(0)
  },
)
