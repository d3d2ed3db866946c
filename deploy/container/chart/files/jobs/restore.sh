#!/bin/bash
# Puts the backup $1 into the empty volume of the first NameNode, and formats empty JournalNodes.
# JournalNodes that have data stay as they are, and the NameNode then replays their edits.
set -euo pipefail
backup=/backups/$1
name=/var/lib/hadoop/name # dfs.namenode.name.dir
part=/var/lib/hadoop/restoring

if [[ ! -e $backup/VERSION ]]; then
  echo "there is no backup $1. Set backup.restore to one of these folders:" >&2
  cd /backups
  grep -H ^namespaceID= [0-9]*Z/VERSION >&2
  exit 1
fi
if [[ -e $name ]] && ! rmdir $name; then
  echo "the volume of $POD_NAME is not empty, so nothing is restored. If you do not need its data," \
    'delete its claim and this Job. If the restore is over, remove the value backup.restore' >&2
  exit 1
fi

rm -rf $part
mkdir -p $part/current
cp "$backup"/VERSION "$backup"/fsimage_[0-9]* $part/current
(cd $part/current && md5sum -c fsimage_*.md5)
hdfs namenode -D dfs.namenode.name.dir=file://$part -initializeSharedEdits -nonInteractive 2>&1 |
  tee /tmp/log || grep -q 'data appears to exist in QJM' /tmp/log
sync $part/current/*
mv $part $name
echo "restored the backup $1"
