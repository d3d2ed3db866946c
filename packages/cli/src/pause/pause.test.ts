import { ControlClient } from '@baton/zkfc'
import { afterEach, expect, test, vi } from 'vitest'
import { run } from '../../test/test-io.ts'

const CONFIGURATION = [
  'dfs.nameservices=mycluster',
  'dfs.ha.namenodes.mycluster=nn1,nn2',
  'dfs.ha.automatic-failover.enabled=true',
  'dfs.namenode.rpc-address.mycluster.nn1=127.0.0.1:1',
  'dfs.namenode.rpc-address.mycluster.nn2=127.0.0.1:2',
].flatMap(entry => ['-D', entry])
const BY_HAND = { namenodeId: 'nn1', reason: 'blocks are at risk' }
const BY_GUARD = { ...BY_HAND, cause: 'safeMode' }

const reporting = (...pauses) => ({ kind: 'answered', value: { pauses, problems: [] } })
afterEach(() => void vi.restoreAllMocks())

/** Runs `baton resume` against stand-ins for two controllers, which give `status` as their status. */
async function resume(status, ...args) {
  vi.spyOn(ControlClient.prototype, 'getControllerStatus').mockResolvedValue(status)
  const sent = vi.spyOn(ControlClient.prototype, 'resume').mockResolvedValue(reporting())
  return {
    ...(await run([...CONFIGURATION, 'resume', ...args])),
    sentCount: sent.mock.calls.length,
  }
}

test('baton resume does not advise to start a controller if the pause keeps newer blocks', async () => {
  const status = reporting(BY_GUARD, { ...BY_GUARD, hasFutureBlocks: true })
  expect(await resume(status)).toMatchObject({
    rc: 1,
    sentCount: 0,
    stdout: expect.stringMatching(/^(?![^]*Start the controller)[^]*ends by itself/),
  })
  expect((await resume(status, '--force')).stdout).toContain('pause failovers again')
})

test.each([[[]], [['nn1']], [['--json']]])(
  'baton resume %j refuses to end a pause that protects safe mode, and says why',
  async args => {
    const result = await resume(reporting(BY_GUARD), ...args)
    expect(result).toMatchObject({ rc: 1, sentCount: 0 })
    expect(result.stdout).toMatch(
      /because blocks are at risk.*the controller of nn1 runs again.*--force/s,
    )
  },
)

test.each([
  ['a pause that protects safe mode, with --force', BY_GUARD, ['--force']],
  ['the pause of another NameNode', BY_GUARD, ['nn2']],
  ["an operator's pause", BY_HAND, []],
])('baton resume ends %s', async (_, pause, args) => {
  expect(await resume(reporting(pause), ...args)).toMatchObject({ rc: 0, sentCount: 2 })
})

test('baton resume sends no request to a controller that has not reported its pauses', async () => {
  expect(await resume({ kind: 'silent', why: 'no answer' })).toMatchObject({ rc: 1, sentCount: 0 })
})

test('--force does not extend baton resume to the pauses of other NameNodes', async () => {
  await resume(reporting(BY_GUARD), 'nn2', '--force')
  const requests = ControlClient.prototype.resume.mock.calls.map(([, request]) => request)
  expect(requests).toMatchObject([{ namenodeId: 'nn2' }, { namenodeId: 'nn2' }])
})

test.each([
  ['standby', 1],
  ['active', 0],
])(
  'with missing edits and a NameNode that is %s, baton resume exits with %i',
  async (state, rc) => {
    const status = reporting()
    const failure = { kind: 'missingEdits', reason: 'edits 5 to 9 are missing' }
    Object.assign(status.value, { failure, nameNode: { reported: state } })
    const result = await resume(status)
    expect(result.rc).toBe(rc)
    expect(result.stdout.includes(failure.reason)).toBe(rc === 1)
  },
)

test.each([
  ['a stopped controller', 1, 0, 'These edits are given up'],
  ['the only controller that waits', 0, 1, 'These edits are NOT given up'],
])('if %s misses baton resume --force, it speaks only of the edits', async (_, at, rc, text) => {
  const silent = { kind: 'silent', why: 'connection refused' }
  const waiting = reporting()
  const failure = { kind: 'missingEdits', reason: 'edits 5 to 9 are missing' }
  Object.assign(waiting.value, { failure, nameNode: { reported: 'standby' } })
  const idle = reporting()
  Object.assign(idle.value, { nameNode: { reported: 'standby' } })
  vi.spyOn(ControlClient.prototype, 'getControllerStatus')
    .mockResolvedValueOnce(waiting)
    .mockResolvedValueOnce(at === 1 ? silent : idle)
  vi.spyOn(ControlClient.prototype, 'resume')
    .mockResolvedValueOnce(at === 0 ? silent : idle)
    .mockResolvedValueOnce(at === 1 ? silent : idle)
  const result = await run([...CONFIGURATION, 'resume', '--force'])
  expect(result).toMatchObject({ rc, stdout: expect.stringContaining(text) })
  expect(result.stdout).not.toMatch(rc === 0 ? /pause/ : /end of the pause/)
})

test('baton pause shortens a long reason with a warning, and keeps its line breaks', async () => {
  const answer = reporting()
  Object.assign(answer.value, { nameNode: { reported: 'active' } })
  const sent = vi.spyOn(ControlClient.prototype, 'pause').mockResolvedValue(answer)
  const result = await run([...CONFIGURATION, 'pause', '--reason', `disks\n${'x'.repeat(600)}`])
  expect(result).toMatchObject({ rc: 0, stderr: expect.stringContaining('longer than 500') })
  expect(sent.mock.calls[0][1].reason).toBe(`disks\n${'x'.repeat(493)}…`)
})

test.each([
  [[], 'Until then there is no failover'],
  [['nn2'], 'Until then nn2 does not take over'],
])('baton pause %j says what the pause prevents', async (args, effect) => {
  const answer = reporting()
  answer.value.nameNode = { reported: 'active' }
  vi.spyOn(ControlClient.prototype, 'pause').mockResolvedValue(answer)
  const { stdout } = await run([...CONFIGURATION, 'pause', ...args, '--reason', 'disks'])
  expect(stdout).toContain(effect)
})
