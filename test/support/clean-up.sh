# clean-up.sh FOLDER...: waits for the end of standard input. Then it kills every process whose
# TMPDIR is the first folder, or that has a file open below it, and removes all the folders. The
# tests' mounts and network namespaces disappear with their last process.
cat >/dev/null

processes() {
  {
    grep -ls "TMPDIR=$1" /proc/[0-9]*/environ
    find /proc/[0-9]*/fd -lname "$1/*" 2>/dev/null
  } | cut -d/ -f3 | sort -u
}

while pids=$(processes "$1") && [ -n "$pids" ]; do
  kill -9 $pids 2>/dev/null
  sleep 0.1
done
[ -n "$BATON_KEEP_FILES" ] || rm -rf "$@"
