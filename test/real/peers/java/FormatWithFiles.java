package org.apache.hadoop.hdfs.server.namenode;

import java.net.URI;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.fs.permission.PermissionStatus;
import org.apache.hadoop.hdfs.DFSUtil;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.blockmanagement.BlockInfo;
import org.apache.hadoop.util.GenericOptionsParser;

/**
 * Replaces `hdfs namenode -format`. The first image that it writes has a thousand directories with
 * a thousand empty files each. That takes seconds, while creating them by RPC takes minutes.
 */
public class FormatWithFiles {
  private static final int WIDTH = 1000;
  private static final long BLOCK_BYTES = 128 << 20;
  private static final PermissionStatus OWNER =
      new PermissionStatus("hdfs", "hadoop", new FsPermission((short) 0755));

  public static void main(String[] args) throws Exception {
    Configuration conf = new GenericOptionsParser(new HdfsConfiguration(), args).getConfiguration();
    NameNode.initializeGenericKeys(
        conf, DFSUtil.getNamenodeNameServiceId(conf), conf.get("dfs.ha.namenode.id"));
    List<URI> edits = FSNamesystem.getNamespaceEditsDirs(conf);
    FSImage image = new FSImage(conf, FSNamesystem.getNamespaceDirs(conf), edits);
    FSNamesystem namesystem = new FSNamesystem(conf, image);
    image.getEditLog().initJournalsForWrite();
    image.format(namesystem, "c1", true);
    namesystem.writeLock();
    fill(namesystem.getFSDirectory());
    image.saveFSImageInAllDirs(namesystem, 0);
    // The threads of the edit log would keep the JVM running.
    System.exit(0);
  }

  private static void fill(FSDirectory tree) {
    for (int outer = 0; outer < WIDTH; outer++) {
      INodeDirectory directory = new INodeDirectory(tree.allocateNewInodeId(), name(outer), OWNER, 0);
      add(tree, tree.getRoot(), directory);
      for (int inner = 0; inner < WIDTH; inner++) {
        long id = tree.allocateNewInodeId();
        add(tree, directory,
            new INodeFile(id, name(inner), OWNER, 0, 0, BlockInfo.EMPTY_ARRAY, (short) 3, BLOCK_BYTES));
      }
    }
  }

  private static void add(FSDirectory tree, INodeDirectory parent, INode child) {
    parent.addChild(child);
    tree.addToInodeMap(child);
  }

  private static byte[] name(int number) {
    return DFSUtil.string2Bytes("part-" + (WIDTH + number));
  }
}
