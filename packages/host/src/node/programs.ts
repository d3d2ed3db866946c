/** Runs programs on this host, also with the account and the environment of a daemon. */
import { createInterface } from 'node:readline'
import { fail, shellWord, succeed, type Result } from '@baton/runtime'
import { execa } from 'execa'
import type { Account, Ran, RunOptions } from '../access/host-reader.ts'
import { withAttributes } from './give-attributes.ts'
import { decodeText, encodeText } from './raw-text.ts'

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const RUN_WITHIN_MS = 300_000
/** A JVM prints the variables with flags at its start, and they may hold a password. */
const PICKED_UP = /^(?:NOTE: )?Picked up \w*JAVA_\w*OPTIONS: .*\n?/gm
export const APART = {
  env: { PATH },
  extendEnv: false,
  cwd: '/',
  detached: true,
  reject: false,
} as const

/**
 * The environment of another account may have variables such as LD_PRELOAD, which no process of
 * root may get, and secrets, which no command line may show. So a shell of that account reads the
 * variables from its standard input, as part of `script`.
 */
function throughShell(command: readonly string[], options: RunOptions) {
  const { as, env = { PATH, LC_ALL: 'C' }, cwd = '/', attributes } = options
  const exports = Object.entries(env)
    .filter(([name, value]) => value !== undefined && /^[A-Za-z_]\w*$/.test(name))
    .map(([name, value = '']) => `export ${name}=${shellWord(value)}`)
  const script = [
    `cd ${shellWord(cwd)} 2>/dev/null`,
    'unset OLDPWD',
    // The modes of new files must not depend on the operator's shell.
    ...(attributes?.umask ? [] : ['umask 022']),
    ...exports.filter(line => !/^export (?:SHELLOPTS|BASHOPTS|E?UID|PPID|PWD)=/.test(line)),
    `exec ${command.map(shellWord).join(' ')}`,
  ].join('\n')
  const [program = '', ...args] = [
    ...(attributes ? withAttributes(attributes) : []),
    ...withAccount(as, attributes?.groups),
    '/bin/sh',
  ]
  return { program, args, script }
}

function withAccount(as: Account | undefined, groups?: readonly number[]): readonly string[] {
  if (as === undefined) return []
  const isOther = as.uid !== process.getuid?.() || as.gid !== process.getgid?.()
  const setsGroups = groups !== undefined && process.getuid?.() === 0
  if (!isOther && !setsGroups) return []
  const option = setsGroups ? `--groups=${groups.join()}` : '--init-groups'
  return ['setpriv', `--reuid=${as.uid}`, `--regid=${as.gid}`, option]
}

export async function run(command: readonly string[], options: RunOptions = {}): Promise<Ran> {
  const { program, args, script } = throughShell(command, options)
  const ran = await execa(program, args, {
    ...APART,
    input: encodeText(`${script} </dev/null\n`),
    encoding: 'buffer',
    timeout: options.timeoutMs ?? RUN_WITHIN_MS,
    stripFinalNewline: false,
  })
  const [stdout = '', said = ''] = [ran.stdout, ran.stderr].map(bytes => bytes && decodeText(bytes))
  const stderr = ran.exitCode === undefined ? `${said}${ran.shortMessage}` : said
  return { code: ran.exitCode ?? -1, stdout, stderr: stderr.replace(PICKED_UP, '') }
}

export interface Dialog {
  /** Returns the answer, or why the program has ended. The next question then starts it again. */
  ask(question: string): Promise<Result<string>>
  close(): void
}

/**
 * Talks to a program that prints one line at its start, and then one line for each line of its
 * input. The program is killed if an answer takes longer than `timeoutMs`.
 */
export function openDialog(command: readonly string[], options: RunOptions): Dialog {
  const { program, args, script } = throughShell(command, options)
  const { timeoutMs = RUN_WITHIN_MS } = options
  const start = () => {
    const child = execa(program, args, { ...APART, buffer: { stdout: false } })
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    child.stdin.write(encodeText(`${script}\n`))
    return { child, lines, started: lines.next() }
  }
  let running: ReturnType<typeof start> | undefined
  let last: Promise<Result<string>> = Promise.resolve(succeed(''))

  async function ask(question: string): Promise<Result<string>> {
    const { child, lines, started } = (running ??= start())
    const limit = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
    // Until the program has started, the shell would read the question.
    if (!(await started).done) child.stdin.write(`${question}\n`)
    const answer = await lines.next()
    clearTimeout(limit)
    if (!answer.done) return succeed(answer.value)
    running = undefined
    if (child.killed) return fail(`no answer has come within ${timeoutMs / 1000} s`)
    const { stderr, shortMessage = 'the program has exited without an answer' } = await child
    return fail(stderr || shortMessage)
  }

  return {
    ask: question => (last = last.then(() => ask(question))),
    close: () => void running?.child.stdin.end(),
  }
}
