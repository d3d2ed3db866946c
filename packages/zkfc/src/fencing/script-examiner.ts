/** Examines the files of a `shell` method without running any of them. */
import type { Exec } from '@baton/runtime'
import { findScriptCalls, type ScriptCall } from '../core/fencing/script-call.ts'
import { judgeScriptText, listInterpreters } from '../core/fencing/script-text.ts'
import type { ScriptRemark } from '../core/fencing/script-text.ts'
import { FALLBACK_ENVIRONMENT } from './shell-environment.ts'

/**
 * Exits with a code of `FILE_STATES`. It prints the time limit that the file declares, and the
 * beginning of the file. Unlike `test -e`, `stat` tells a missing file from a hidden one.
 */
const READ_FILE = /* bash */ `
mode=$(stat -L -c %A -- "$1" 2>&1) || case $mode in
  *'No such file or directory' | *'Not a directory') exit 3 ;;
  *'Permission denied') exit 5 ;;
  *) exit 1 ;;
esac
[ -f "$1" ] || exit 6
if [ -r "$1" ]; then
  head -c 1000000 "$1" | sed -nE '/^BATON_FENCING_LIMIT_SECONDS=[0-9]+[[:space:]]*$/p' | tail -n 1
  echo "head $(head -c 16384 "$1" | base64 | tr -d '\\n')"
else
  echo unreadable
fi
[[ $mode == *[xst]* ]] || exit 4
[ -x "$1" ] || exit 7`
const FIND_PROGRAM = /* bash */ `PATH=$2; type -P -- "$1" || exit 3`
const TIMEOUT_MS = 5000

type FileState = 'executable' | 'missing' | 'plain' | 'hidden' | 'noFile' | 'executableByOthers'

const FILE_STATES: Readonly<Record<number, FileState>> = {
  0: 'executable',
  3: 'missing',
  4: 'plain',
  5: 'hidden',
  6: 'noFile',
  7: 'executableByOthers',
}

const PROGRAM = /^\s*(\/[\w./+@%-]+)(?=[\s;&|]|$)/
/** Matches a single program with arguments. Only then does its declared limit cover the command. */
const SIMPLE_COMMAND = /^[^;&|<>()`\n]*$/
/** A script declares its time limit with this line, in its file or in its output. */
const DECLARATION = /^BATON_FENCING_LIMIT_SECONDS=(\d+)\s*$/m

interface ScriptFile {
  /** Undefined if the disk has failed or has not answered. */
  readonly state: FileState | undefined
  /** Undefined if this account may not read the file. */
  readonly head: string | undefined
  readonly declaredMs: number | undefined
  /** Says why no process could be started to examine the file. */
  readonly whyNotStarted: string | undefined
}

export interface ScriptQuery {
  readonly exec: Exec
  readonly signal: AbortSignal
  readonly command: string
  /** The PATH with which the command would run, if that is known. */
  readonly path: string | undefined
  /** The variables of the site's secret keys, which the command does not get. */
  readonly withheld?: readonly string[]
}

export interface Examination {
  readonly remark: ScriptRemark | undefined
  /** True if not even the first program of the command can be executed. */
  readonly cannotStart: boolean
  readonly declaredMs: number | undefined
}

export function declaredMsIn(text: string): number | undefined {
  const seconds = DECLARATION.exec(text)?.[1]
  return seconds === undefined ? undefined : Number(seconds) * 1000
}

/** Returns the time limit that the command's program declares in its file. */
export async function readDeclaredMs(query: ScriptQuery): Promise<number | undefined> {
  const file = PROGRAM.exec(query.command)?.[1]
  if (file === undefined || !SIMPLE_COMMAND.test(query.command)) return undefined
  return (await readScript(query, file)).declaredMs
}

export async function examineCommand(query: ScriptQuery): Promise<Examination> {
  const { command } = query
  let declaredMs: number | undefined
  let remark = judgeVariables(query, 'the command', command)
  if (remark !== undefined) return { remark, declaredMs, cannotStart: false }
  for (const call of findScriptCalls(command)) {
    const script = await readScript(query, call.file)
    if (script.whyNotStarted !== undefined) {
      const text = `no command can be started: ${script.whyNotStarted}`
      return { remark: broken(text), declaredMs, cannotStart: true }
    }
    const isProgram = call.file === PROGRAM.exec(command)?.[1]
    if (isProgram && SIMPLE_COMMAND.test(command)) declaredMs = script.declaredMs
    const access = judgeAccess(call, script)
    // The last remark wins, because it does not matter that a wrapper such as sudo is unreadable.
    remark = access ?? (await judgeContent(query, call, script))
    if (remark?.kind === 'broken')
      return { remark, declaredMs, cannotStart: isProgram && access !== undefined }
  }
  return { remark, declaredMs, cannotStart: false }
}

const broken = (text: string): ScriptRemark => ({ kind: 'broken', text })
const unknown = (text: string): ScriptRemark => ({ kind: 'unknown', text })

/** A variable with a default, as in `${name:-value}`, or with an assignment, is not missed. */
function judgeVariables(
  { withheld = [] }: ScriptQuery,
  subject: string,
  text: string,
): ScriptRemark | undefined {
  const code = text.replace(/^\s*#.*/gm, '')
  const used = [...code.matchAll(/\$(\w+)|\$\{(\w+)\}/g)].map(([, bare, braced]) => bare ?? braced)
  const name = withheld.find(one => used.includes(one) && !code.includes(`${one}=`))
  if (name === undefined) return undefined
  return broken(
    `${subject} uses the secret $${name}, which it gets only with baton.fencing.shell.pass-secrets=true`,
  )
}

function judgeAccess(
  { file, interpreter, isOtherUser }: ScriptCall,
  { state, head }: ScriptFile,
): ScriptRemark | undefined {
  if (state === undefined) return unknown(`${file} could not be examined`)
  if (state === 'missing') return broken(`${file} does not exist`)
  if (state === 'hidden') {
    const text = `it is unknown whether ${file} exists, because this account may not enter its directory`
    return isOtherUser ? unknown(text) : broken(`${text}. So this account cannot run it`)
  }
  if (interpreter !== undefined) {
    const mayRead = isOtherUser || head !== undefined
    return mayRead ? undefined : broken(`${file} is not a file that this account may read`)
  }
  if (state === 'executable' || (isOtherUser && state === 'executableByOthers')) return undefined
  return broken(`${file} is not a file that ${isOtherUser ? 'any' : 'this'} account may execute`)
}

async function judgeContent(
  query: ScriptQuery,
  call: ScriptCall,
  { head }: ScriptFile,
): Promise<ScriptRemark | undefined> {
  if (head === undefined)
    return unknown(`${call.file} was not examined, because this account may not read it`)
  const ofText = judgeVariables(query, call.file, head) ?? judgeScriptText(call, head)
  // An interpreter with a path has been examined as a file of its own, unless the path is relative.
  if (ofText?.kind === 'broken' || call.interpreter?.includes('/')) return ofText
  for (const program of call.interpreter ? [call.interpreter] : listInterpreters(head)) {
    const remark = program.startsWith('/')
      ? judgeAccess({ ...call, file: program }, await readScript(query, program))
      : await searchPath(query, call, program)
    if (remark !== undefined)
      return { ...remark, text: `${call.file} needs its interpreter, but ${remark.text}` }
  }
  return ofText
}

async function searchPath(
  query: ScriptQuery,
  { hasOtherPath }: ScriptCall,
  program: string,
): Promise<ScriptRemark | undefined> {
  const path = hasOtherPath ? undefined : query.path
  const searched = path ?? FALLBACK_ENVIRONMENT['PATH'] ?? ''
  const { exitCode } = await runBash(query, FIND_PROGRAM, [program, searched])
  if (FILE_STATES[exitCode] !== 'missing') return undefined
  return path === undefined
    ? unknown(`${program} is not in the usual directories, and the script's PATH is unknown`)
    : broken(`${program} is not in the PATH`)
}

async function readScript(query: ScriptQuery, file: string): Promise<ScriptFile> {
  const { exitCode, stdout, whyNotStarted } = await runBash(query, READ_FILE, [file])
  const head = Buffer.from(/^head (.*)$/m.exec(stdout)?.[1] ?? '', 'base64').toString('latin1')
  return {
    state: FILE_STATES[exitCode],
    head: stdout.startsWith('unreadable') ? undefined : head,
    declaredMs: declaredMsIn(stdout),
    whyNotStarted,
  }
}

function runBash({ exec, signal }: ScriptQuery, code: string, args: readonly string[]) {
  const options = { timeoutMs: TIMEOUT_MS, env: FALLBACK_ENVIRONMENT, signal }
  return exec.run(['bash', '-c', code, 'bash', ...args], options)
}
