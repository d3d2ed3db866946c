#!/bin/sh
# Creates the accounts, directories and initial configuration that Baton needs on a host. The .deb
# and the .rpm run this script on every install and upgrade. After unpacking the .tar.gz, run it as
# root. It keeps anything that already exists, and starts no service.
set -e
# The daemons' accounts must read these files, whatever the umask of root is.
umask 022

setup=$(readlink -f "$0")
program=${setup%/setup.sh}
deploy=$program/deploy

add_group() {
  getent group "$1" >/dev/null || groupadd --system "$1"
}
add_user() { # Arguments: name, primary group, home, shell, further options
  name=$1 group=$2 home=$3 shell=$4
  shift 4
  getent passwd "$name" >/dev/null ||
    useradd --system --gid "$group" --home-dir "$home" --no-create-home --shell "$shell" "$@" "$name"
}
# A link counts even if its target is missing, for example on a disk that is not mounted.
exists() { [ -e "$1" ] || [ -L "$1" ]; }
copy_missing() { # Arguments: target directory, files to copy
  directory=$1
  shift
  [ -d "$directory" ] || install -d -m 755 "$directory"
  for file; do
    exists "$directory/${file##*/}" || cp "$file" "$directory/"
  done
}

add_group baton
add_user baton baton /var/lib/baton-server /usr/sbin/nologin
# Create hdfs, the account that runs the NameNodes. Its primary group is hadoop, so that a NameNode
# has the same group as its controller, whether or not the NameNode's unit says Group=hadoop.
add_group hadoop
getent passwd hdfs >/dev/null || add_group hdfs
add_user hdfs hadoop /var/lib/hadoop-hdfs /bin/bash --groups hdfs,hadoop

# The controller needs the group of its NameNode, and by default gets the primary group of hdfs.
# If the NameNode of this host runs with another group, give the controller that group.
drop_in=/etc/systemd/system/baton-zkfc.service.d/00-namenode-group.conf
for file in $(grep -lsxz -e -Dproc_namenode -e reference-namenode /proc/[0-9]*/cmdline); do
  owner=$(stat -c %u:%g "${file%/*}" 2>/dev/null) || continue
  [ "${owner%:*}" = "$(id -u hdfs)" ] && [ "${owner#*:}" != "$(id -g hdfs)" ] || continue
  ! exists "$drop_in" || break
  group=$(getent group "${owner#*:}") || continue
  mkdir -p "${drop_in%/*}"
  printf '# The group of the NameNode when baton-ha was installed.\n[Service]\nGroup=%s\n' \
    "${owner#*:}" >"$drop_in"
  echo "baton-ha: the NameNode runs with the group ${group%%:*}, so the controller will too: $drop_in"
done

exists /var/lib/baton-server || install -d -o baton -g baton -m 700 /var/lib/baton-server
exists /var/log/baton || install -d -m 755 /var/log/baton
if ! exists /etc/baton/zoo.cfg; then
  copy_missing /etc/baton
  cp "$deploy/conf/zoo-ensemble.cfg" /etc/baton/zoo.cfg
fi
copy_missing /etc/baton/fencing "$deploy"/fencing/*.sh
# needrestart may be installed later.
copy_missing /etc/needrestart/conf.d "$deploy/needrestart/baton-ha.conf"

# Warn about files from an earlier manual installation. They come first in the search paths, so they
# are used instead of this package's files.
for unit in "$deploy"/systemd/*.service; do
  name=${unit##*/}
  if [ -e "/etc/systemd/system/$name" ]; then
    echo "baton-ha: /etc/systemd/system/$name is used instead of the unit of this package." \
      "To use the package's, move your own settings to 'systemctl edit $name'," \
      "delete that file and run 'systemctl daemon-reload'"
  fi
done
other=/usr/local/bin/baton
if [ -e "$other" ] && [ "$(readlink -f "$other")" != "$program/bin/baton" ]; then
  echo "baton-ha: $other is used instead of the program of this package, by the units, too." \
    "To use the package's, remove it ('npm uninstall -g baton-ha' if npm installed it)" \
    "and restart the units"
fi
# Warn about an earlier installation by npm. It may have put its commands into /usr/bin, as this
# package does, so uninstalling it with npm would delete this package's command.
npm_copy=${program%/*}/node_modules/baton-ha
if [ -d "$npm_copy" ]; then
  echo "baton-ha: $npm_copy is not used any more: delete it." \
    "Do not use 'npm uninstall -g' for that: it would delete the command of this package"
fi
