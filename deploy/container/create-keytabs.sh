# shellcheck shell=sh
# Usage: sh create-keytabs.sh NAMESPACE [NAME_PREFIX [HOST_OF_HTTPFS]]
#
# Creates the principals, and writes their keytabs into the new folder keytabs. Run it on the host of
# an MIT KDC. It stops at a principal that exists, so it never replaces a key in use.
set -e
namespace=${1:?name the namespace of the installation}
prefix=${2:-}
httpfs_host=${3:-${prefix}httpfs.$namespace.svc}
umask 077
mkdir keytabs

# keytab NAME PRINCIPAL...: commands log in as the first principal.
keytab() {
  file=keytabs/$1.keytab
  shift
  for principal; do kadmin.local addprinc -randkey "$principal"; done
  kadmin.local ktadd -k "$file" "$@"
}

keytab server "zookeeper/${prefix}baton-server-1"

set -- "jn/${prefix}baton-journalnode"
for number in 0 1 2 3 4; do set -- "$@" "HTTP/${prefix}baton-journalnode-$number"; done
keytab journalnode "$@"

# Clients in other namespaces use the longer names.
set -- "nn/${prefix}namenode"
for suffix in 0 1 2 3 4 active; do
  set -- "$@" "HTTP/${prefix}namenode-$suffix" "HTTP/${prefix}namenode-$suffix.$namespace.svc"
done
keytab namenode "$@"

keytab datanode "dn/${prefix}datanode" "HTTP/${prefix}datanode"
keytab httpfs "httpfs/${prefix}httpfs" "HTTP/$httpfs_host"
