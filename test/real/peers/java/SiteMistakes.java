import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URLDecoder;
import java.util.concurrent.Callable;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hdfs.DFSUtil;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HAUtil;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.qjournal.client.QuorumJournalManager;
import org.apache.hadoop.hdfs.server.namenode.FSEditLog;
import org.apache.hadoop.hdfs.server.namenode.FSNamesystem;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.hdfs.server.namenode.ha.RemoteNameNodeInfo;
import org.apache.hadoop.hdfs.server.protocol.NamespaceInfo;
import org.apache.hadoop.net.NetUtils;

/**
 * Reads one site per line, as URL-encoded words `key=value`. Prints for each whether the NameNodes
 * and a client accept it. They only parse their settings, and open no connection.
 */
public class SiteMistakes {
  public static void main(String[] arguments) throws Exception {
    Configuration defaults = new HdfsConfiguration();
    defaults.size();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      Configuration conf = new Configuration(defaults);
      for (String word : line.split(" ")) {
        String[] pair = URLDecoder.decode(word, "UTF-8").split("=", 2);
        conf.set(pair[0], pair[1]);
      }
      boolean starts = accepts(() -> readAsNameNode(conf, "nn1") && readAsNameNode(conf, "nn2"));
      System.out.println(starts + " " + accepts(() -> readAsClient(conf)));
    }
    System.exit(0);
  }

  private static boolean accepts(Callable<Boolean> read) {
    try {
      return read.call();
    } catch (Exception refusal) {
      return false;
    }
  }

  private static boolean readAsClient(Configuration conf) throws Exception {
    try (FileSystem files = FileSystem.newInstance(conf)) {
      return files instanceof DistributedFileSystem;
    }
  }

  private static boolean readAsNameNode(Configuration site, String id) throws Exception {
    Configuration conf = new Configuration(site);
    conf.set("dfs.ha.namenode.id", id);
    String nameservice = DFSUtil.getNamenodeNameServiceId(conf);
    if (!HAUtil.isHAEnabled(conf, nameservice)) return false;
    NameNode.initializeGenericKeys(conf, nameservice, id);
    DFSUtil.getHttpPolicy(conf);
    NameNode.getServiceAddress(conf, true);
    NameNode.getHttpAddress(conf);
    String lifeline = conf.getTrimmed("dfs.namenode.lifeline.rpc-address", "");
    if (!lifeline.isEmpty()) NetUtils.createSocketAddr(lifeline);
    RemoteNameNodeInfo.getRemoteNameNodes(conf, nameservice);
    FSNamesystem.getNamespaceEditsDirs(conf);
    Method journalClass =
        FSEditLog.class.getDeclaredMethod("getJournalClass", Configuration.class, String.class);
    journalClass.setAccessible(true);
    for (URI uri : FSNamesystem.getSharedEditsDirs(conf)) {
      // Hadoop takes a malformed URI for a relative path, where no shared directory is.
      if (uri.getScheme().equals("file")) return !uri.getPath().contains(":");
      journalClass.invoke(null, conf, uri.getScheme());
      new QuorumJournalManager(conf, uri, new NamespaceInfo(1, "cluster", "pool", 1)).close();
    }
    return true;
  }
}
