# shellcheck shell=sh
# Copies another NameNode's image. If that fails, the first NameNode formats a new file system, which
# Hadoop refuses if the JournalNodes have one. Only an image shows that this is done, because a
# failed copy leaves the file VERSION behind. Only such remains are removed.
name=/var/lib/hadoop/name # dfs.namenode.name.dir
until ls $name/*/fsimage_??????????????????? 2>/dev/null; do
  ls $name/*/edits_* 2>/dev/null || [ ! -d $name/current ] || {
    (cd $name/current && rm -f VERSION seen_txid fsimage.ckpt_* fsimage_*.md5 \
      seen_txid.tmp fsimage_*.md5.tmp)
    rmdir $name/current
  }
  hdfs namenode -bootstrapStandby -nonInteractive ||
    { [ "${POD_NAME##*-}" = 0 ] && hdfs namenode -format -nonInteractive; } ||
    sleep 10
done
