# shellcheck shell=sh
# Runs in the NameNode's container at the same time as switch-over.sh, and so delays the SIGTERM.
until [ -e /var/lib/hadoop/may-stop ]; do sleep 0.1; done
