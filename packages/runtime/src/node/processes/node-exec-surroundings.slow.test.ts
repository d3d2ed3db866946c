import { existsSync, writeFileSync } from 'node:fs'
import { execa, execaSync } from 'execa'
import { afterAll, expect, test, vi } from 'vitest'
import { temporaryDirectory } from '../../../../../test/support/paths.ts'
import { NodeExec } from './node-exec.ts'

const { path: directory, remove } = temporaryDirectory('exec-surroundings')
afterAll(remove)

const PATH = '/usr/bin:/bin'
const mayMount = !execaSync('unshare', ['-m', 'true'], { reject: false }).failed

function runScript(script: string, options = {}) {
  const command = ['bash', '-e', '-c', script]
  return new NodeExec().run(command, { timeoutMs: 60_000, env: { PATH }, ...options })
}

/** Runs `code` in a process that `shell` starts as "$@", and returns the JSON that it has printed. */
async function inOwnProcess(shell: string, code: string) {
  const program = `
    const { NodeExec } = await import('${new URL('node-exec.ts', import.meta.url)}')
    const fs = await import('node:fs')
    const run = (script, options) => new NodeExec().run(['bash', '-e', '-c', script], {
      timeoutMs: 60_000, env: { PATH: '${PATH}' }, ...options,
    })
    const print = value => fs.writeSync(1, JSON.stringify(value))
    ${code}`
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', program]
  return JSON.parse((await execa('bash', ['-c', shell, 'bash', ...node])).stdout)
}

const BY_NAME = 'cat /dev/stdin >/dev/stdout; echo err >/dev/stderr'

test.each([[undefined], ['in'], ['x'.repeat(200_000)]])(
  'a script can open its three streams by name (input %#)',
  async stdin => {
    const script = 'test -p /dev/stdin; wc -c </dev/stdin >/dev/stdout; echo err >/dev/stderr'
    const stdout = `${stdin?.length ?? 0}\n`
    expect(await runScript(script, { stdin })).toMatchObject({
      exitCode: 0,
      stdout,
      stderr: 'err\n',
    })
  },
)

test('a script with input does not run .bashrc', async () => {
  writeFileSync(`${directory}/.bashrc`, 'echo from bashrc')
  const result = await runScript('cat', { stdin: 'in', env: { PATH, HOME: directory } })
  expect(result.stdout).toBe('in')
})

test.each([
  ['itself', 'kill -34 $$', 162],
  ['its group', 'kill -64 0', 192],
  ['its parent', 'kill -34 $PPID; sleep 1000', 137],
])('a script that sends a real-time signal to %s has failed', async (_, script, exitCode) => {
  expect(await runScript(script)).toMatchObject({ exitCode, timedOut: false })
})

test.each([
  ['ends its own group', 'trap "" TERM; kill 0; exit 3'],
  ['runs in a new session', 'setsid sh -c "sleep 0.1; exit 3"'],
  [
    'is stopped for a while',
    '(sleep 0.1; while kill -CONT $$; do sleep 0.1; done) & kill -STOP $$; exit 3',
  ],
])('a script that %s gives its own exit code', async (_, script) => {
  expect((await runScript(script)).exitCode).toBe(3)
})

test('a script finds no other process with its arguments', async () => {
  const { stdout } = await runScript(
    `grep -l 'text of ${process.pid}' /proc/$PPID/cmdline || echo none`,
  )
  expect(stdout).toBe('none\n')
})

test.each(['timeout 1000', 'setsid'])('a kill reaches a script below `%s`', async wrapper => {
  const abort = new AbortController()
  const result = await runScript(`${wrapper} sh -c 'sleep 1000 & echo $!; wait'`, {
    signal: abort.signal,
    onLine: () => abort.abort(),
  })
  expect(result).toMatchObject({ exitCode: 137, stderr: '' })
  const stat = `/proc/${Number(result.stdout)}/stat`
  const read = () => execaSync('cat', [stat], { reject: false }).stdout
  await vi.waitFor(() => expect(read()).toMatch(/ Z |^$/), 30_000)
})

test('a script gets the variables that it would get without the launcher', async () => {
  writeFileSync(`${directory}/startup`, 'echo startup')
  const env = {
    PATH,
    'dfs_namenode_rpc-address': "it's\nä",
    SHLVL: '3',
    SHELLOPTS: 'nounset:pipefail',
    POSIXLY_CORRECT: '1',
    'BASH_FUNC_read%%': '() { exit 9; }',
  }
  for (const one of [env, { PATH, BASH_ENV: `${directory}/startup` }]) {
    const options = {
      env: one,
      extendEnv: false,
      stdin: 'ignore',
      stripFinalNewline: false,
    } as const
    const direct = await execa('bash', ['-e', '-c', 'env | sort'], options)
    expect((await runScript('env | sort', { env: one })).stdout).toBe(direct.stdout)
  }
})

test('a script inherits neither a descriptor nor an ignored signal', async () => {
  const script = 'ls /proc/$$/fd; grep -E "Sig(Blk|Ign)" /proc/self/status'
  const shell = 'trap "" HUP INT; exec "$@" 200</dev/null'
  expect(await inOwnProcess(shell, `print((await run('${script}')).stdout)`)).toMatch(
    /^0\n1\n2\nSigBlk:\s0+\nSigIgn:\s0+\n$/,
  )
})

test('a script gets the bytes of an inherited variable that is not UTF-8', async () => {
  const code = `print((await run('printenv CITY | od -An -tx1', { env: process.env })).stdout)`
  expect(await inOwnProcess(`CITY=$'M\\xfc' exec "$@"`, code)).toBe(' 4d fc 0a\n')
})

test('a script runs in the working directory after a rename, and in / after its removal', async () => {
  const code = `
    fs.mkdirSync('${directory}/old')
    process.chdir('${directory}/old')
    process.cwd()
    fs.renameSync('${directory}/old', '${directory}/new')
    const renamed = await run('pwd -P')
    fs.rmdirSync('${directory}/new')
    print(renamed.stdout + (await run('pwd -P')).stdout)`
  expect(await inOwnProcess('exec "$@"', code)).toMatch(/\/new\n\/\n$/)
})

test('a background process of a script survives its own output after the script has ended', async () => {
  const [go, done] = [`${directory}/go`, `${directory}/done`]
  await runScript(`(until [ -e ${go} ]; do sleep 0.02; done; echo late; touch ${done}) &`)
  writeFileSync(go, '')
  await vi.waitFor(() => expect(existsSync(done)).toBe(true), 30_000)
})

test('a program runs on a host without bash', async () => {
  const options = { timeoutMs: 60_000, env: { PATH: directory }, stdin: 'in' }
  expect(await new NodeExec().run(['/bin/cat'], options)).toMatchObject({
    exitCode: 0,
    stdout: 'in',
  })
})

test.runIf(mayMount)('a script gets pipes although no file system can be written', async () => {
  const code = `
    const { execSync } = await import('node:child_process')
    execSync('findmnt -rno TARGET | xargs -n 1 mount -o remount,bind,ro || :')
    print(await run('! touch /tmp/x 2>&-; ${BY_NAME}', { stdin: 'in' }))`
  const result = await inOwnProcess('exec unshare -m "$@"', code)
  expect(result).toMatchObject({ exitCode: 0, stdout: 'in', stderr: 'err\n' })
})

test.runIf(mayMount)('a script runs without /proc, and the log says what it lacks', async () => {
  const code = `
    const { execSync } = await import('node:child_process')
    execSync('mount -t tmpfs none /proc')
    const lines = []
    const { exitCode } = await run('cat; exit 3', { stdin: 'in', onLine: line => lines.push(line) })
    print({ exitCode, lines })`
  const { exitCode, lines } = await inOwnProcess('exec unshare -m "$@"', code)
  expect(exitCode).toBe(3)
  expect(lines).toEqual(expect.arrayContaining(['in', expect.stringMatching(/proc is unusable/)]))
})

test.runIf(mayMount)("without /proc, a killed script's output has no report by bash", async () => {
  const code = `
    const { execSync } = await import('node:child_process')
    execSync('mount -t tmpfs none /proc')
    print(await run('kill -KILL $$'))`
  const { exitCode, stderr } = await inOwnProcess('exec unshare -m "$@"', code)
  expect(exitCode).toBe(137)
  expect(stderr).not.toContain('baton_answer')
})

test('with any number of free descriptors, a script runs with pipes or fails and says why', async () => {
  const code = `
    await run('true')
    const countOpen = () => fs.readdirSync('/proc/self/fd').length
    const openBefore = countOpen()
    const outcomes = new Set()
    for (let freeCount = 0; freeCount < 16; freeCount++) {
      const held = []
      try { for (;;) held.push(fs.openSync('/dev/null')) } catch {}
      for (const fd of held.splice(0, freeCount)) fs.closeSync(fd)
      const { exitCode, stdout, whyNotStarted } = await run('${BY_NAME}', { stdin: 'in' })
      outcomes.add(exitCode + ' ' + (whyNotStarted ?? stdout))
      for (const fd of held) fs.closeSync(fd)
    }
    print({ outcomes: [...outcomes], leakedCount: countOpen() - openBefore })`
  expect(await inOwnProcess('ulimit -n 512; exec "$@"', code)).toEqual({
    outcomes: ['126 this process has reached its limit of open files (EMFILE)', '0 in'],
    leakedCount: 0,
  })
})

test.each([0, 1])('with %i free processes, a script fails at once and says why', async free => {
  // The limit does not apply to root. Any other account has used it up with its other processes.
  const code = `
    const { execFileSync } = await import('node:child_process')
    await run('true')
    const limit = fs.readdirSync('/proc/self/task').length + ${free}
    execFileSync('prlimit', ['--nproc=' + limit + ':', '--pid=' + process.pid])
    if (process.getuid() === 0) process.setuid(100_000 + process.pid)
    print(await run('sleep 0 | sleep 0', { timeoutMs: 10_000 }))`
  expect(await inOwnProcess('exec "$@"', code)).toMatchObject({
    exitCode: 126,
    whyNotStarted: 'a limit of processes has been reached (EAGAIN)',
  })
})

test('a start that Node refuses by throwing is a failure too', async () => {
  const { whyNotStarted } = await runScript('true', { env: { PATH, A: 'x'.repeat(3_000_000) } })
  expect(whyNotStarted).toBe('the arguments and variables are too long (E2BIG)')
})
