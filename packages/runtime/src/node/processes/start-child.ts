/**
 * Starts the child processes of daemons. A child that cannot be started is an ordinary result here.
 * execa is not used, because it ends a process that has no free file descriptor.
 */
// oxlint-disable-next-line no-restricted-imports
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { fail, succeed, type Failure, type Result } from '../../values/result.ts'

const CAUSES: Readonly<Record<string, string>> = {
  ENOENT: 'the program was not found',
  EACCES: 'the program may not be executed',
  EMFILE: 'this process has reached its limit of open files',
  ENFILE: 'this host has reached its limit of open files',
  EAGAIN: 'a limit of processes has been reached',
  ENOMEM: 'there is not enough memory',
  E2BIG: 'the arguments and variables are too long',
}

export type StartedChild = ChildProcess & { readonly pid: number }

export interface StartFailure extends Failure {
  /** The name of the system's error, such as `EMFILE`. */
  readonly code?: string
}

export function startFailure(code: string): StartFailure {
  const cause = CAUSES[code]
  return { ...fail(cause === undefined ? `error ${code}` : `${cause} (${code})`), code }
}

/** Starts a program as Node's `spawn` does. The promise never rejects. */
export async function startChild(
  program: string,
  args: readonly string[],
  options: Omit<SpawnOptions, 'signal' | 'timeout'> & { readonly stdio: readonly unknown[] },
): Promise<{ readonly ok: true; readonly value: StartedChild } | StartFailure> {
  // oxlint-disable-next-line no-restricted-imports -- most commands never need this module
  const { spawn } = await import('node:child_process')
  try {
    requireDescriptors(2 * options.stdio.filter(one => one === 'pipe').length + 2)
    // Node throws some errors, such as ENOMEM, and emits the others.
    const child = spawn(program, args, options)
    await once(child, 'spawn')
    return { ok: true, value: child as StartedChild }
  } catch (error) {
    // The error's message is left out, because it may quote an argument or a variable.
    return startFailure((error as NodeJS.ErrnoException).code ?? 'UNKNOWN')
  }
}

/**
 * Throws unless `count` descriptors are free. Node needs two for each pipe, and two more for the start.
 * If it lacks only these last ones, it never closes the others.
 */
function requireDescriptors(count: number): void {
  const opened: number[] = []
  try {
    while (opened.length < count) opened.push(openSync('/dev/null', 'r'))
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EMFILE' || code === 'ENFILE') throw error
  } finally {
    for (const fd of opened) closeSync(fd)
  }
}

/**
 * Runs a helper program, and returns what it has printed. The program is killed when `signal` aborts.
 * Unlike `Exec`, this function starts no launcher, and waits for the exit even if the kill has no effect.
 */
export async function outputOf(
  program: string,
  args: readonly string[],
  { signal, ...options }: Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid' | 'signal'>,
): Promise<Result<string>> {
  const started = await startChild(program, args, {
    ...options,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  if (!started.ok) return started
  const child = started.value
  const kill = (): void => void child.kill('SIGKILL')
  signal?.addEventListener('abort', kill)
  if (signal?.aborted === true) kill()
  const parts: Buffer[] = []
  child.stdout?.on('data', (part: Buffer) => parts.push(part))
  await new Promise(resolve => {
    child.once('close', resolve)
  })
  signal?.removeEventListener('abort', kill)
  if (child.exitCode === 0) return succeed(Buffer.concat(parts).toString('utf8'))
  return fail(child.signalCode ?? `exit code ${child.exitCode}`)
}

/** Runs JavaScript in a process of its own, as `outputOf` does. */
export function runInNode(
  code: string,
  args: readonly string[],
  { timeoutMs, ...account }: { readonly timeoutMs: number } & Pick<SpawnOptions, 'uid' | 'gid'>,
): Promise<Result<string>> {
  const options = { ...account, cwd: '/', env: {}, signal: AbortSignal.timeout(timeoutMs) }
  return outputOf(process.execPath, ['-e', code, ...args], options)
}
