/** Runs a fence agent as ClusterLabs' `FenceAgentAPI.md` describes: `name=value` lines on standard input. */
import { childDirectory } from '@baton/runtime/node'
import { execa } from 'execa'
import type { Agent } from './agent-file.ts'

export interface AgentResult {
  /** Undefined if the time has run out. */
  readonly exitCode: number | undefined
  /** Both output streams, without secrets. */
  readonly output: string
  /** The answer to `status`. Undefined if the agent has given none. */
  readonly power?: 'on' | 'off' | undefined
}

/**
 * Kills the agent and its children as soon as descriptor 3 closes. That also happens if a controller
 * ends this program with SIGKILL, so no agent stays behind and cuts the power later.
 */
const WITH_LIFELINE = /* sh */ '(read _ <&3; kill -9 0) >/dev/null 2>&1 & exec "$0" 3<&-'
const OUTPUT_LENGTH_MAX = 64 * 1024
const EXIT_KILLED = 137

export function runAgent(
  { program, parameters, secrets }: Agent,
  action: 'off' | 'status',
  { env, deadline }: { readonly env: Readonly<NodeJS.ProcessEnv>; readonly deadline: AbortSignal },
): Promise<AgentResult> {
  return new Promise((resolve, reject) => {
    if (deadline.aborted) return resolve({ exitCode: undefined, output: '' })
    const child = execa('/bin/sh', ['-c', WITH_LIFELINE, program], {
      cwd: childDirectory(),
      detached: true,
      extendEnv: false,
      buffer: false,
      reject: false,
      stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
      env: { ...env, PATH: `${env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin` },
    })
    let output = ''
    let exitCode: number | undefined
    const end = (): void => {
      for (const stream of child.stdio) stream?.destroy()
      child.unref()
      resolve({
        exitCode,
        power: powerOf(exitCode, output),
        output: withoutSecrets(output, secrets).trim(),
      })
    }
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        output = (output + text).slice(-OUTPUT_LENGTH_MAX)
      })
    }
    child.once('error', reject).once('close', end)
    child.once('exit', code => {
      exitCode = code ?? EXIT_KILLED
      child.stdio[3]?.destroy()
    })
    deadline.addEventListener('abort', end, { once: true })
    // The action comes first, so that no part of the input can mean the default action, a reboot.
    child.stdin.end([`action=${action}`, ...parameters, ''].join('\n'))
  })
}

/** The exit code 2 means "off", but also stands for wrong arguments. So the text must agree. */
function powerOf(exitCode: number | undefined, output: string): AgentResult['power'] {
  if (exitCode === 2 && /Status: OFF/i.test(output)) return 'off'
  return exitCode === 0 && /Status: ON/i.test(output) ? 'on' : undefined
}

/** An agent repeats a line whose key it does not know, such as that of a misspelled password. */
function withoutSecrets(output: string, secrets: readonly string[]): string {
  return secrets.reduce(
    (text, secret) => text.replaceAll(secret, '***'),
    output.replaceAll(/(unknown option '[^=\n]*)=.*/g, "$1'"),
  )
}
