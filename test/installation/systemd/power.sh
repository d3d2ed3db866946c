# power.sh CGROUP FOLDER ROOT NAME: boots a host under systemd-nspawn, in the current network
# namespace, and exits when the host is off. The host keeps its changes to ROOT in FOLDER/disk. It
# loses power when standard input ends, which also happens if the tests are killed.
set -e
cgroup=$1 folder=$2 root=$3 name=$4

boot='
  echo 0 >"$0/cgroup.procs"
  mount -t tmpfs tmpfs /run
  mount --bind "$(findmnt -nft cgroup2 -o TARGET)" /sys/fs/cgroup
  mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/disk,workdir=$1/work" "$1/root"
  exec systemd-nspawn --directory="$1/root" --machine="$3" --boot --register=no --keep-unit \
    --console=pipe --resolv-conf=off --timezone=off --link-journal=no --capability=CAP_NET_ADMIN'

# The mounts of the host disappear with its last process. Only then can its cgroups be removed.
clean_up() {
  echo 1 >"$cgroup/cgroup.kill"
  until find "$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
}

mkdir "$cgroup"
exec 3<&0
{
  cat <&3
  # Repeat the kill, in case the host was between two boots.
  while kill -0 $$; do
    echo 1 >"$cgroup/cgroup.kill" || true
    sleep 0.1
  done
} >/dev/null 2>&1 &

while :; do
  code=0
  # Only the host opens its log, because clean-up.sh kills every process that has a test file open.
  sh -c 'exec "$@" </dev/null >>"$0" 2>&1' "$folder/console.log" \
    unshare -m sh -ec "$boot" "$cgroup" "$folder" "$root" "$name" 3<&- || code=$?
  clean_up
  # systemd-nspawn exits with 133 when the host reboots.
  [ "$code" = 133 ] || break
  mkdir "$cgroup"
done
