package org.apache.hadoop.hdfs.server.namenode;

import java.net.URI;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.fs.permission.PermissionStatus;
import org.apache.hadoop.hdfs.DFSUtil;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.protocol.Block;
import org.apache.hadoop.hdfs.server.blockmanagement.BlockIdManager;
import org.apache.hadoop.hdfs.server.blockmanagement.BlockInfo;
import org.apache.hadoop.hdfs.server.blockmanagement.BlockInfoContiguous;
import org.apache.hadoop.util.GenericOptionsParser;

/**
 * Replaces `hdfs namenode -format`. The first image that it writes has a million empty files, a
 * thousand in each directory. That takes seconds, while creating them by RPC takes minutes.
 * `-Dfiles=N` changes their number, and `-Dblocks=true` gives each file one block.
 */
public class FormatWithFiles {
  private static final int FILES = Integer.getInteger("files", 1_000_000);
  private static final boolean HAS_BLOCKS = Boolean.getBoolean("blocks");
  private static final long FIRST_BLOCK_ID = (1 << 30) + 1;
  private static final long GENERATION_STAMP = 1001;
  private static final short REPLICAS = 3;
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
    BlockIdManager ids = namesystem.getBlockManager().getBlockIdManager();
    ids.setLastAllocatedContiguousBlockId(FIRST_BLOCK_ID + FILES);
    ids.setGenerationStamp(GENERATION_STAMP);
    image.saveFSImageInAllDirs(namesystem, 0);
    // The threads of the edit log would keep the JVM running.
    System.exit(0);
  }

  private static void fill(FSDirectory tree) {
    for (int outer = 0; outer * WIDTH < FILES; outer++) {
      INodeDirectory directory = new INodeDirectory(tree.allocateNewInodeId(), name(outer), OWNER, 0);
      add(tree, tree.getRoot(), directory);
      for (int inner = 0; inner < Math.min(WIDTH, FILES - outer * WIDTH); inner++) {
        long id = tree.allocateNewInodeId();
        BlockInfo[] blocks = blocksOf(outer * WIDTH + inner);
        add(tree, directory, new INodeFile(id, name(inner), OWNER, 0, 0, blocks, REPLICAS, BLOCK_BYTES));
      }
    }
  }

  private static BlockInfo[] blocksOf(int file) {
    if (!HAS_BLOCKS) return BlockInfo.EMPTY_ARRAY;
    Block block = new Block(FIRST_BLOCK_ID + file, BLOCK_BYTES, GENERATION_STAMP);
    return new BlockInfo[] {new BlockInfoContiguous(block, REPLICAS)};
  }

  private static void add(FSDirectory tree, INodeDirectory parent, INode child) {
    parent.addChild(child);
    tree.addToInodeMap(child);
  }

  private static byte[] name(int number) {
    return DFSUtil.string2Bytes("part-" + (WIDTH + number));
  }
}
