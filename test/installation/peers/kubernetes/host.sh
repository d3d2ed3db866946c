# A host of the test cluster. It shares the programs of this machine, but has its own network,
# processes, cgroups, /var and /run. FOLDER holds its disk and its logs.
#
#   host.sh on FOLDER              runs the host until its first process is killed
#   host.sh run FOLDER COMMAND...  runs a command on it
#   host.sh off FOLDER             kills all its processes at once
set -e
action=$1 folder=$2
shift 2

first_process() {
  parent=$(cat "$folder/pid")
  cut -d' ' -f1 "/proc/$parent/task/$parent/children"
}

new_cgroup() {
  mkdir "$1"
  case $1 in
  /sys/fs/cgroup/cpuset/*)
    cat "$1/../cpuset.cpus" >"$1/cpuset.cpus"
    cat "$1/../cpuset.mems" >"$1/cpuset.mems"
    ;;
  # On a busy machine, a whole host would otherwise get the processor time of one process.
  /sys/fs/cgroup/cpu[,/]*) echo 4096 >"$1/cpu.shares" ;;
  esac
}

# enter_cgroups SUFFIX
enter_cgroups() {
  while read -r cgroup; do echo 0 >"$cgroup$1/cgroup.procs"; done <"$folder/cgroups"
}

case $action in
on)
  cgroups=$(sed -E "s/^0::/0:unified:/; s/^[0-9]+:(name=)?([^:]+):(.*)/\/sys\/fs\/cgroup\/\2\3\/baton-host-$$/" /proc/self/cgroup | tr -s /)
  echo "$cgroups" >"$folder/cgroups"
  for cgroup in $cgroups; do
    new_cgroup "$cgroup"
    new_cgroup "$cgroup/system"
  done
  # Only the host opens its log. clean-up.sh kills it for that, and spares this shell.
  sh "$0" unshare "$folder" || true
  for cgroup in $cgroups; do
    until find "$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
  done
  rm -f "$folder/pid" "$folder/ready"
  ;;
unshare)
  enter_cgroups ''
  echo $$ >"$folder/pid"
  exec unshare --cgroup --ipc --mount --net --pid --uts --kill-child --mount-proc \
    sh "$0" boot "$folder" >>"$folder/boot.log" 2>&1
  ;;
boot)
  hostname "$(basename "$folder")"
  ip link set lo up
  mkdir -p "$folder/var/lib" "$folder/var/log" "$folder/var/tmp"
  ln -sfT /run "$folder/var/run"
  mount --bind "$folder/var" /var
  for path in /run /dev/shm; do mount -t tmpfs tmpfs $path; done
  for file in hosts resolv.conf; do mount --bind "$folder/$file" /etc/$file; done

  umount --recursive --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for hierarchy in $(cut -d: -f2 /proc/self/cgroup); do
    mkdir "/sys/fs/cgroup/${hierarchy#name=}"
    case $hierarchy in name=*) options=none,$hierarchy ;; *) options=$hierarchy ;; esac
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/${hierarchy#name=}"
  done

  # These sysctls belong to the whole machine, and a kubelet changes them unless they have the
  # values that it wants. The host therefore gets copies.
  for path in /proc/sys/fs /proc/sys/kernel /proc/sys/vm; do mount --bind -o ro $path $path; done
  while read -r name value; do
    copy=/run/sysctl-${name##*/}
    echo "$value" >"$copy"
    mount --bind "$copy" "/proc/sys/$name"
  done <<END
kernel/keys/root_maxbytes 25000000
kernel/keys/root_maxkeys 1000000
kernel/panic 10
kernel/panic_on_oops 1
vm/overcommit_memory 1
vm/panic_on_oom 0
END
  mount --make-rshared /
  touch "$folder/ready"
  exec catatonit -P
  ;;
run)
  enter_cgroups /system
  exec nsenter --all --target "$(first_process)" --wdns="$PWD" "$@"
  ;;
off)
  kill -9 "$(first_process)"
  ;;
esac
