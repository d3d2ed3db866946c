# shellcheck shell=sh
# Creates the principals, and writes their keytabs into the new folder keytabs. Run it with sh on
# the host of an MIT KDC. It stops at a principal that exists, so it never replaces a key in use.
set -e
umask 077
mkdir keytabs

# keytab NAME PRINCIPAL...: commands log in as the first principal.
keytab() {
  file=keytabs/$1.keytab
  shift
  for principal; do kadmin.local addprinc -randkey "$principal"; done
  kadmin.local ktadd -k "$file" "$@"
}

keytab server zookeeper/baton-server-1
keytab journalnode jn/baton-journalnode HTTP/baton-journalnode-0 HTTP/baton-journalnode-1 HTTP/baton-journalnode-2
keytab namenode nn/namenode HTTP/namenode-0 HTTP/namenode-1
keytab datanode dn/datanode HTTP/datanode
