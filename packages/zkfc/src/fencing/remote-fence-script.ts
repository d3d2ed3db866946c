/*
 * The POSIX shell script that `sshfence` runs on the old active NameNode's host. It is sent to
 * `sh -s` on standard input, so it needs no quoting and works with any login shell, such as csh.
 * Only its last line calls `main`, so a script that is cut off by a broken connection does nothing.
 *
 * Its last line of output is `baton-fence <verdict> <detail>`. The exit code alone is not trusted,
 * because a forced command or a restricted shell may exit with 0 without doing anything.
 *
 * The script finds the processes that hold the port, with fuser or else through /proc, and records
 * their start times. It sends SIGKILL, then checks for up to 5 s that these processes have exited
 * and nothing listens on the port. A zombie counts as exited, because it holds no socket and cannot
 * write. The search also runs if nothing listens, because a NameNode that is shutting down may have
 * closed its listener and still serve open connections.
 *
 * The remote `timeout` command kills the script's process group at the time limit. Otherwise a
 * script that outlives the local ssh could kill a NameNode that was restarted in the meantime. On a
 * host without `timeout`, a watchdog in the script does the same.
 */

import type { Address } from '@baton/runtime'

export const VERDICT_MARK = 'baton-fence'

/**
 * The results that the remote fencing script can print. Those with `ok` mean that fencing has
 * succeeded. `able` is printed only in a dry run.
 */
export const VERDICTS = {
  fenced: { ok: true, text: 'the processes on the port were killed and have exited' },
  ending: {
    ok: true,
    text: 'the process was killed and cannot run again, but still frees its memory or waits for a disk',
  },
  idle: { ok: true, text: 'logged in, and no process holds the port' },
  unseen: {
    ok: false,
    text:
      'a process holds the port, but this account cannot see which: ' +
      'use the account of the NameNode, or root',
  },
  denied: { ok: false, text: 'this account may not kill the process on the port' },
  listening: { ok: false, text: 'after the kill something still listens on the port' },
  survived: { ok: false, text: 'the killed process has not exited (is it waiting for a disk?)' },
  unverifiable: {
    ok: false,
    text: '/proc/net/tcp cannot be read there, so the result cannot be verified',
  },
  broken: { ok: false, text: 'fuser failed there' },
  able: { ok: false, text: 'this account may kill the process that holds the port' },
} as const

export type VerdictName = keyof typeof VERDICTS

export function isVerdictName(name: string): name is VerdictName {
  return Object.hasOwn(VERDICTS, name)
}

/** Builds the remote command line. Its syntax works in every login shell. */
export function remoteCommand(port: number, limitSeconds: number): string {
  const plain = `sh -s ${port} ${limitSeconds}`
  const limited = `timeout -s KILL ${limitSeconds} sh -s ${port} 0`
  const found = 'command -v timeout >/dev/null 2>&1'
  return `sh -c 'if ${found}; then exec ${limited}; else exec ${plain}; fi'`
}

/** The commands of Hadoop's `sshfence`, to the letter, because an account may be restricted to them. */
export function hadoopCommands({ host, port }: Address): {
  readonly kill: string
  readonly connect: string
} {
  return {
    kill: `PATH=$PATH:/sbin:/usr/sbin fuser -v -k -n tcp ${port}`,
    connect: `nc -z ${host.replaceAll(/[^\w.:-]/g, '')} ${port}`,
  }
}

const FUNCTIONS = `
say() { echo "${VERDICT_MARK} $1 $2"; }

# Sockets of this network namespace whose local port is $hex, as "<state> <inode>".
sockets() {
  for table in /proc/net/tcp /proc/net/tcp6; do
    [ -r "$table" ] || continue
    # The shell reads byte by byte, which is too slow for the table of a large NameNode.
    grep -F ":$hex " "$table" |
    while read -r _slot here _there state _queue _timer _retrans _user _timeout inode _rest; do
      case $here in *:"$hex") echo "$state $inode" ;; esac
    done
  done
}

# A socket without an inode belongs to nobody any more (TIME_WAIT).
held() { sockets | grep -qv ' 0$'; }
listening() { sockets | grep -q '^0A '; }

# Field 22 of stat, counted after the ")" that ends the program's name; empty for an ended process.
started() {
  pid=$1
  line=$(cat "/proc/$pid/stat" 2>/dev/null) || return 0
  # shellcheck disable=SC2086 # The line is split into its fields.
  set -- \${line##*) }
  state=$1
  start=\${20}
  case $state in
    Z | X)
      set -- /proc/"$pid"/task/*
      [ $# -gt 1 ] || return 0 ;;
  esac
  echo "$start"
}

# What fuser does, where there is no fuser: every socket on the port, then who has it open.
holders_by_hand() {
  inodes=$(sockets | while read -r state inode; do
    [ "$inode" = 0 ] || echo "socket:[$inode]"
  done)
  [ -n "$inodes" ] || return 0
  for dir in /proc/[0-9]*; do
    # shellcheck disable=SC2010 # Only the targets of the links are searched.
    if ls -l "$dir/fd" 2>/dev/null | grep -qF -e "$inodes"; then echo "\${dir#/proc/}"; fi
  done
}

holders() {
  if [ -n "$fuser" ]; then fuser "$port/tcp" 2>/dev/null | tr -cs '0-9' '\\n'
  else holders_by_hand; fi
}
`

/**
 * Shell code that finds the processes that hold the port, and stores them in `$found` as
 * `<pid>:<start time>`. It exits the script if there are none.
 */
const FIND_HOLDERS = `
  port=$1
  limit=$2
  PATH=$PATH:/sbin:/usr/sbin
  LC_ALL=C
  export PATH LC_ALL
  cd / || exit 1
  if [ "$limit" -gt 0 ]; then
    ( sleep "$limit"; kill -9 -$$ $$ ) >/dev/null 2>&1 &
    watchdog=$!
    trap 'kill $watchdog 2>/dev/null' EXIT
  fi
  [ -r /proc/net/tcp ] || [ -r /proc/net/tcp6 ] || { say unverifiable; exit 1; }
  hex=$(printf '%04X' "$port")
  fuser=$(command -v fuser)
  found=
  for pid in $(holders); do
    since=$(started "$pid")
    [ -z "$since" ] || found="$found $pid:$since"
  done
  if [ -z "$found" ]; then
    if held; then say unseen; exit 1; fi
    say idle
    exit 0
  fi
`

export const REMOTE_SCRIPT = /* sh */ `${FUNCTIONS}
kill_holders() {
  if [ -n "$fuser" ]; then
    fuser -k "$port/tcp" >/dev/null 2>&1
    code=$?
    # 1: none was there any more, or none could be killed; the read-back tells which.
    [ "$code" -le 1 ] || { say broken "exit code $code"; exit 1; }
    return 0
  fi
  for one in $found; do
    [ "$(started "\${one%%:*}")" != "\${one#*:}" ] || kill -9 "\${one%%:*}" 2>/dev/null
  done
  return 0
}

alive() {
  for one in $found; do
    if [ "$(started "\${one%%:*}")" = "\${one#*:}" ]; then echo "\${one%%:*}"; fi
  done
}

# Succeeds if SIGKILL is pending for all these processes, so that none runs its own code again.
ending() {
  for pid in "$@"; do
    grep -q '^ShdPnd:.*[13579bdf]..$' "/proc/$pid/status" || return 1
  done
}

pause() { sleep 0.1 2>/dev/null || sleep 1; }

main() {${FIND_HOLDERS}  kill_holders
  rounds=50
  while [ "$rounds" -gt 0 ]; do
    left=$(alive)
    if [ -z "$left" ] && ! listening; then say fenced "$found"; exit 0; fi
    # shellcheck disable=SC2086 # Each pid is an argument.
    if [ -n "$left" ] && [ "$rounds" -le 30 ] && ending $left; then say ending "$found"; exit 0; fi
    rounds=$((rounds - 1))
    pause
  done
  for pid in $left; do
    if ! kill -0 "$pid" 2>/dev/null; then say denied "$pid"; exit 1; fi
  done
  if [ -n "$left" ]; then say survived "$left"; else say listening; fi
  exit 1
}

main "$@" </dev/null
`

/**
 * The remote script for a dry run of `sshfence`. It finds the processes on the port, but kills
 * nothing. It only sends signal 0, which tests the permission to kill them.
 */
export const REMOTE_REHEARSAL = /* sh */ `${FUNCTIONS}
main() {${FIND_HOLDERS}
  names=
  for one in $found; do
    pid=\${one%%:*}
    kill -0 "$pid" 2>/dev/null || { say denied "$pid"; exit 1; }
    names="$names $pid $(cat "/proc/$pid/comm" 2>/dev/null)"
  done
  say able "$names\${fuser:+, found by $fuser}"
}

main "$@" </dev/null
`
