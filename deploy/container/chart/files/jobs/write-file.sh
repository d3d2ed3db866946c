#!/bin/bash
# Writes a file, reads it back, and deletes it.
set -euo pipefail

file=/.helm-test-$RANDOM$RANDOM
hdfs dfs -put /etc/hostname $file
content=$(hdfs dfs -cat $file)
hdfs dfs -rm -skipTrash $file
[[ $content == "$(</etc/hostname)" ]]
echo 'HDFS has stored a file, and has returned its content'
