/**
 * Runs the scripts beside zoo.cfg in bash, as `zkEnv.sh` does, and returns the variables that they
 * leave behind.
 *
 * Flags may contain passwords, and bash repeats commands in its error messages. So no output of the
 * scripts is passed on: a message names only the file, the line and the kind of error.
 */
import type { Exec } from '@baton/runtime'
import { ConfigError } from './config-error.ts'
import type { Variables } from './shell-assignments.ts'

interface Position {
  readonly file: string
  readonly line: number
}

export interface FlagFileRun {
  readonly directory: string
  readonly configName: string
  /** The name of Debian's script, which runs first, if it exists. */
  readonly debianFile: string | undefined
  readonly environment: Variables
  /**
   * The position of the first script line that is more than a plain assignment, and so needs bash.
   */
  readonly needsShell: Position
  /** The names of the variables to return. */
  readonly shellVariables: readonly string[]
  /** The names of further variables to return if they are exported. */
  readonly exportedVariables: readonly string[]
}

const TIMEOUT_MS = 20_000
const PROGRAM_NAME = 'zkServer.sh'
const PROGRAM_MISSING = 127

/**
 * Matches the errors after which bash continues the script, although some JVM flags may then be
 * missing. Baton treats these errors as fatal.
 */
const FATAL_ERROR = /syntax error|unexpected EOF|No such file or directory$|Permission denied$/

/**
 * Returns the bash program that runs the scripts. It reports on file descriptor 87, which the
 * scripts do not use: `at LINE FILE` before each command, then `value NAME TEXT.` for each piece of
 * a variable, and finally `done`. The pieces are short enough for the line limit of `Exec`. The
 * final period keeps a trailing carriage return from being taken as part of the line break.
 */
function program({ debianFile, shellVariables, exportedVariables }: FlagFileRun): string {
  return /* bash */ `# shellcheck disable=SC2034,SC2043 # The scripts read the variables.
exec 87>&1 >/dev/null
readonly baton_dir=$ZOOCFGDIR baton_name=$1
set -T -- start-foreground
trap 'echo "at $LINENO \${BASH_SOURCE-}" >&87' DEBUG
${debianFile === undefined ? '' : `${source(`$baton_dir/${debianFile}`)}; ZOOCFGDIR=$baton_dir`}
if [ -f "$ZOOCFGDIR/zookeeper-env.sh" ]; then ${source('$ZOOCFGDIR/zookeeper-env.sh')}; fi
ZOOCFG=$ZOOCFGDIR/$baton_name
if [ -f "$ZOOCFGDIR/java.env" ]; then ${source('$ZOOCFGDIR/java.env')}; fi
trap - DEBUG
set +eu
baton_report() {
  local text=\${!1//$'\\n'/ } at
  for ((at = 0; at < \${#text}; at += 1000)); do echo "value $1 \${text:at:1000}." >&87; done
}
for baton_key in ${shellVariables.join(' ')}; do baton_report "$baton_key"; done
for baton_key in ${exportedVariables.join(' ')}; do
  [[ $(declare -p "$baton_key" 2>&1) == 'declare -x'* ]] && baton_report "$baton_key"
done
echo 'done' >&87`
}

/**
 * Returns the commands that run one script. Anybody can put a file beside a zoo.cfg in a shared
 * directory such as /tmp, which has the sticky bit. There, the program runs only the user's own
 * scripts, and reports `foreign FILE` for any other.
 */
function source(path: string): string {
  const isForeign = `[[ -k \${baton_file%/*} && ! -O $baton_file ]]`
  const refuse = `echo "foreign $baton_file" >&87; exit`
  return /* bash */ `baton_file=${path}; if ${isForeign}; then ${refuse}; fi; . "$baton_file"`
}

/**
 * Runs the scripts in bash and returns the variables that they set. Throws `ConfigError` with the
 * file and the line if a script does not run to its end.
 */
export async function runFlagFiles(
  exec: Exec,
  run: FlagFileRun,
): Promise<{ readonly variables: Variables; readonly warnings: readonly string[] }> {
  const report = new Report()
  const env: Record<string, string> = {}
  for (const [name, value] of Object.entries(run.environment)) {
    if (value !== undefined) env[name] = value
  }
  // Make bash print its errors in English, because this file matches their text.
  env['LANGUAGE'] = 'en'
  const command = ['bash', '--norc', '-c', program(run), PROGRAM_NAME, run.configName]
  const { exitCode, timedOut, stderr } = await exec.run(command, {
    env,
    timeoutMs: TIMEOUT_MS,
    onLine: (line, stream) => stream === 'stdout' && report.onLine(line),
  })
  if (report.foreignFile !== undefined) {
    throw new ConfigError(report.foreignFile, [
      'this script belongs to another user and is in a shared directory, so it was not run.' +
        ' Move zoo.cfg to a directory of its own',
    ])
  }
  const errors = [...stderr.matchAll(/^(.+?): line (\d+): (.*)$/gm)].flatMap(
    ([, file = '', line, text = '']) => {
      // If a script cannot be opened, bash names the main program as the place of the error.
      const position = file === PROGRAM_NAME ? run.needsShell : { file, line: Number(line) }
      const isScript =
        file === PROGRAM_NAME || report.files.has(file) || file.startsWith(run.directory)
      return isScript || /syntax error|unexpected EOF/.test(text)
        ? [{ position, fatal: FATAL_ERROR.exec(text)?.[0] }]
        : []
    },
  )
  const failed = errors.find(({ fatal }) => fatal !== undefined)
  if (failed !== undefined) throw refusal(failed.position, `bash reports "${failed.fatal}"`)
  const last = report.position ?? run.needsShell
  if (timedOut) throw refusal(last, `this command did not end within ${TIMEOUT_MS / 1000} s`)
  if (report.position === undefined && exitCode === PROGRAM_MISSING) {
    throw refusal(last, 'this line is not a plain assignment, and bash is not installed')
  }
  if (!report.isDone) throw refusal(last, `the script exited here with code ${exitCode}`)
  const locations = errors.map(({ position }) => `${position.file} line ${position.line}`)
  if (locations.length === 0 && stderr !== '') locations.push(run.needsShell.file)
  const warnings = [...new Set(locations)].map(
    location =>
      `${location}: the script wrote to standard error; run it with bash to see the message`,
  )
  return { variables: report.variables, warnings }
}

function refusal({ file, line }: Position, reason: string): ConfigError {
  const remedy = 'JVM flags may be missing, so correct the script or use only NAME=value lines'
  return new ConfigError(file, [{ text: `line ${line}: ${reason}. ${remedy}`, remedy }])
}

/** Parses the lines in which the bash program reports its progress and the variables. */
class Report {
  readonly variables: Record<string, string> = {}
  /** The scripts in which a command has run. */
  readonly files = new Set<string>()
  /** The file and line of the last command that bash started in one of the scripts. */
  position: Position | undefined
  /** The script that was skipped because it is in a shared directory and another user owns it. */
  foreignFile: string | undefined
  isDone = false

  onLine(text: string): void {
    const [, line, file] = /^at (\d+) (.+)$/.exec(text) ?? []
    const [, name, piece] = /^value (\w+) (.*)\.$/s.exec(text) ?? []
    if (file !== undefined) {
      this.position = { file, line: Number(line) }
      this.files.add(file)
    }
    if (name !== undefined) this.variables[name] = (this.variables[name] ?? '') + piece
    if (text.startsWith('foreign ')) this.foreignFile = text.slice('foreign '.length)
    if (text === 'done') this.isDone = true
  }
}
