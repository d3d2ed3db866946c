import { NodeExec } from '@baton/runtime/node'
import { expect, test } from 'vitest'

const OPTIONS = { timeoutMs: 60_000, env: { PATH: '/usr/bin:/bin' } }

function alive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** Waits until a process is gone. init may take a while to reap a killed orphan. */
async function gone(pid: number): Promise<void> {
  while (alive(pid)) {
    await new Promise(resolve => {
      setImmediate(resolve)
    })
  }
}

test('killing a command also kills the processes that it started', async () => {
  const pids: number[] = []
  const abort = new AbortController()
  const result = await new NodeExec().run(['sh', '-c', 'sleep 1000 & echo $!; wait'], {
    ...OPTIONS,
    signal: abort.signal,
    onLine: line => {
      pids.push(Number(line))
      abort.abort()
    },
  })
  expect(result).toMatchObject({ exitCode: 137, timedOut: false })
  expect(pids).toHaveLength(1)
  await gone(pids[0] as number)
})

test('a command that leaves a child running in the background returns its result without delay', async () => {
  const pids: number[] = []
  const result = await new NodeExec().run(['sh', '-c', 'sleep 1000 & echo $!; exit 4'], {
    ...OPTIONS,
    onLine: line => pids.push(Number(line)),
  })
  expect(result).toMatchObject({ exitCode: 4, timedOut: false })
  process.kill(pids[0] as number, 'SIGKILL')
})

test('an empty command gives exit code 127, and a non-executable file gives 126', async () => {
  const exec = new NodeExec()
  expect((await exec.run([], OPTIONS)).exitCode).toBe(127)
  expect((await exec.run([import.meta.filename], OPTIONS)).exitCode).toBe(126)
})

test('a command that never reads its stdin still completes normally', async () => {
  const stdin = 'x'.repeat(1_000_000)
  const result = await new NodeExec().run(['true'], { ...OPTIONS, stdin })
  expect(result).toMatchObject({ exitCode: 0 })
})

test('a UTF-8 character in the output of a command is decoded even if it is split across two reads', async () => {
  const lines: string[] = []
  const script = `printf '\\303'; sleep 0.05; printf '\\244\\n'`
  const onLine = (line: string): void => void lines.push(line)
  await new NodeExec().run(['sh', '-c', script], { ...OPTIONS, onLine })
  expect(lines).toEqual(['ä'])
})
