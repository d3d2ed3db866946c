/*
 * The launcher is a bash process between a daemon and its child. It does what a JVM does for a child,
 * and Node cannot:
 *
 * - It creates real pipes. Node creates sockets, which cannot be opened as `/dev/stderr`.
 * - It reports the exit. Node reports the exit code 0 for a child that a real-time signal has killed.
 * - It closes the descriptors that the daemon has inherited.
 * - The child does not lead its process group, so `setsid COMMAND` does not return before COMMAND.
 *
 * The launcher uses only bash's builtins, and writes no file. It talks on descriptor 3:
 *
 * 1. The child says `ready GROUP PID ENTRY`. ENTRY is its directory in `/proc`, in which the daemon
 *    opens the other ends of the pipes. It is not the PID if `/proc` is of another PID namespace.
 * 2. The daemon answers `pipes`, or `sockets` if it cannot open them. Only now does the program
 *    start, so the daemon always knows which processes to kill.
 * 3. The launcher says `exited CODE`. It is outside the child's group, and so outlives a kill.
 */
import { readFileSync } from 'node:fs'
import { shellWord } from '../../processes/shell-word.ts'

type Environment = Readonly<Record<string, string>>

/** The descriptors under which the child holds its pipes while it waits for the answer. */
export const PIPE_DESCRIPTORS = { stdin: 0, stdout: 5, stderr: 6 } as const

const SCRIPT = /* bash */ `
unset BATON_LAUNCHER
exec 4<&0
exec 7< <(:) 8< <(:) 5>/dev/fd/7 6>/dev/fd/8
exec 7<&- 8<&-
set -m
{ echo "$BASHPID"; } | {
  read -r baton_group
  read -r baton_entry _ </proc/self/stat
  echo "ready $baton_group $BASHPID $baton_entry" >&3
  read -r -u 3 baton_answer || exit
  if [ "$baton_answer" = pipes ]; then exec >&5 2>&6; else exec <&4; fi
  exec 3>&- 4<&- 5>&- 6>&-
  for baton_file in /proc/self/fd/*; do
    case \${baton_file##*/} in 0 | 1 | 2 | '*') ;; *) eval "exec \${baton_file##*/}>&-" ;; esac
  done
  exec -- "$@"
} &
exec 2>&- # bash would print the lines above if a signal kills the child
set +m
wait $!
echo "exited $?" >&3`

/** These variables would change how the launcher runs, so only the child gets them. */
const SHELL_SETTINGS = new Set(['SHELLOPTS', 'BASHOPTS', 'POSIXLY_CORRECT', 'TMOUT'])

/** `--norc` and `-p` keep bash from reading `.bashrc` and `BASH_ENV`, and from importing functions. */
export const LAUNCHER_ARGUMENTS = ['--norc', '-p', '-c', 'eval "$BATON_LAUNCHER"']

/**
 * Returns the environment of a launcher. The command travels in it, because a script that looks for
 * processes with `pgrep -f` would find the launcher by its arguments.
 */
export function launcherEnvironment(command: readonly string[], env: Environment): Environment {
  const variables = Object.entries(env)
  const settings = variables
    .filter(([name]) => SHELL_SETTINGS.has(name))
    .map(([name, value]) => `${name}=${value}`)
  const words = settings.length === 0 ? command : ['/usr/bin/env', ...settings, ...command]
  return {
    ...Object.fromEntries(variables.filter(([name]) => !SHELL_SETTINGS.has(name))),
    BATON_LAUNCHER: `${restoreBytes(env)}set -- ${words.map(shellWord).join(' ')}${SCRIPT}`,
  }
}

/**
 * Returns commands that restore the inherited variables which are not UTF-8. Node has replaced their
 * bytes with U+FFFD, and cannot pass them on.
 */
function restoreBytes(env: Environment): string {
  const isDamaged = (name: string): boolean =>
    /^[A-Za-z_]\w*$/.test(name) &&
    env[name]?.includes('\uFFFD') === true &&
    env[name] === process.env[name]
  if (!Object.keys(env).some(isDamaged)) return ''
  try {
    return readFileSync('/proc/self/environ', 'latin1')
      .split('\0')
      .filter(entry => isDamaged(entry.split('=')[0] ?? ''))
      .map(
        entry =>
          `export $'${Buffer.from(entry, 'latin1').toString('hex').replace(/../g, '\\x$&')}'\n`,
      )
      .join('')
  } catch {
    return '' // Without /proc or a free descriptor, the values stay as Node has them.
  }
}
