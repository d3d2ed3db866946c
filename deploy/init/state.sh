# shellcheck shell=bash disable=SC2094
# Part of `step`: its messages, and its record of what it has done to this host.

STATE=/var/lib/baton-init
LOG=/var/log/baton-init.log
# The function that cleans up if the step fails now.
ON_FAILURE=
OBSTACLES=()

say() { echo "- $1"; }

fail() {
  echo "step: $1" >&2
  exit 1
}

# Notes a reason not to begin. `end_checks` fails with all of them.
refuse() { OBSTACLES+=("$1"); }

end_checks() {
  ((${#OBSTACLES[@]} == 0)) || fail "Correct the following first:$(printf '\n* %s' "${OBSTACLES[@]}")"
}

# Runs a command with its output in the log, and shows the end of that output if it fails.
logged() {
  echo "$(date -Is) $*" >>"$LOG"
  local start
  start=$(stat -c %s "$LOG")
  if ("$@") >>"$LOG" 2>&1; then return; fi
  tail -c "+$((start + 1))" "$LOG" | grep -v $'^\tat ' | tail -n 20 | cut -c -400 >&2
  fail "This command failed: $*. Its whole output is in $LOG.${REMEDY:+ $REMEDY}"
}

await() { # SECONDS MESSAGE COMMAND...
  local end=$((SECONDS + $1))
  until "${@:3}"; do
    ((SECONDS < end)) || fail "$2"
    sleep 1
  done
}

is_done() { [[ -e $STATE/done/$1 ]]; }

mark() {
  touch "$STATE/done/$1"
  sync "$STATE/done"
}

once() { # MARK FUNCTION
  if is_done "$1"; then return; fi
  "$2"
  mark "$1"
}

open_state() {
  (umask 077 && mkdir -p "$STATE/done" && touch "$LOG")
  exec 9>>"$LOG"
  flock -n 9 || fail "Another step is running on this host."
  if [[ -e $STATE/replaced && $(<"$STATE/plan") != "$PLAN" ]]; then
    fail "This host was set up by another run of baton init. Use its steps, also to undo them: $STATE/folder/step"
  fi
  TICKETS=$(runuser -u "$ACCOUNT" -- mktemp -d -p /tmp)
  SCRATCH=$(mktemp -d -p /tmp)
  trap 'finish $?' EXIT
  trap 'exit 130' HUP INT TERM PIPE
}

finish() { # EXIT_CODE
  # The clean-up must reach its end even if the terminal is gone.
  trap : HUP INT PIPE
  set +e
  if (($1 != 0)); then
    if [[ -n $ON_FAILURE ]]; then (set -e; "$ON_FAILURE") 2>&1 | tee -p -a "$LOG"; fi
    echo "step: \"$STEP\" is not done. Remove the cause, and repeat it before you go on." >&2
  fi
  rm -rf "$TICKETS" "$SCRATCH"
}

archive_state() {
  local archive
  archive=$STATE.undone-$(date +%Y%m%d-%H%M%S)
  mv -T "$STATE" "$archive"
  say "The files and data that are no longer used are in $archive"
}

# Moves a file or directory that is no longer used into $STATE/unused.
set_aside() {
  [[ -e $1 ]] || return 0
  mkdir -p "$STATE/unused${1%/*}"
  mv -T --backup=numbered "$1" "$STATE/unused$1"
}

# Replaces a file with standard input, and keeps the original for `restore_files`.
put() { # PATH MODE OWNER[:GROUP]
  local path
  path=$(readlink -m "$1")
  mkdir -p "${path%/*}" "$STATE/before"
  if ! grep -qsxF "$path" "$STATE/replaced"; then
    if [[ -e $path ]]; then cp -p --parents "$path" "$STATE/before"; fi
    echo "$path" >>"$STATE/replaced"
  fi
  replace "$path" "$2" "$3"
}

replace() { # PATH MODE OWNER[:GROUP]
  local new
  new=$(mktemp "$1.XXXXXX")
  cat >"$new"
  chmod "$2" "$new"
  chown "$3" "$new"
  sync "$new"
  mv -T "$new" "$1"
}

restore_files() {
  [[ -e $STATE/replaced ]] || return 0
  say "Restoring the earlier files"
  local path old
  while read -r path; do
    old=$STATE/before$path
    if [[ -e $old ]]; then
      replace "$path" "$(stat -c %a "$old")" "$(stat -c %u:%g "$old")" <"$old"
      touch -r "$old" "$path"
    else
      set_aside "$path"
    fi
  done <"$STATE/replaced"
  rm "$STATE/replaced"
  rm -r "$STATE/before"
  if [[ $ROLE != other ]]; then systemctl daemon-reload; fi
}
