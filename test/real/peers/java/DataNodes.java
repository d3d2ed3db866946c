import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Scanner;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.client.BlockReportOptions;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.datanode.SecureDataNodeStarter.SecureResources;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.net.NetUtils;

/**
 * DataNodes ADDRESS DIRECTORY...: runs one of Hadoop's DataNodes for each directory. They share one
 * JVM, which saves memory and time. Each line of input is one of these orders:
 *
 * <pre>
 * HOST:PORT             all DataNodes send a full block report to this NameNode
 * stop N                stops the Nth DataNode, counted from 1
 * start N [-rollback]   starts it again on the same ports
 * </pre>
 */
public class DataNodes {
  private static final List<Configuration> confs = new ArrayList<>();
  private static final List<DataNode> nodes = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    // Allows several DataNodes to register metrics with the same name.
    DefaultMetricsSystem.setMiniClusterMode(true);
    for (int at = 1; at < args.length; at++) {
      Configuration conf = new HdfsConfiguration();
      conf.set("dfs.datanode.data.dir", args[at]);
      conf.set("dfs.datanode.hostname", args[0]);
      // A stop would otherwise wait 15 minutes for a silent NameNode, where a site kills the JVM.
      // A running DataNode still tries again for ever.
      conf.setInt("ipc.client.connect.max.retries.on.timeouts", 0);
      for (String key : new String[] {"address", "http.address", "ipc.address"}) {
        conf.set("dfs.datanode." + key, args[0] + ":0");
      }
      Configuration later = new Configuration(conf);
      DataNode node =
          at == 1 ? DataNode.createDataNode(new String[0], conf) : startWithoutLogin(conf);
      String data = args[0] + ":" + node.getXferPort();
      String ipc = args[0] + ":" + node.getIpcPort();
      later.set("dfs.datanode.address", data);
      later.set("dfs.datanode.ipc.address", ipc);
      confs.add(later);
      nodes.add(node);
      System.out.println("dn" + at + " has the addresses " + data + " " + ipc);
    }
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String line = input.nextLine();
      obey(line.split(" "));
      System.out.println("done: " + line);
    }
  }

  private static void obey(String[] words) throws Exception {
    if (words.length == 1) {
      BlockReportOptions.Factory report = new BlockReportOptions.Factory();
      report.setNamenodeAddr(NetUtils.createSocketAddr(words[0]));
      for (DataNode node : nodes) node.triggerBlockReport(report.build());
      return;
    }
    int at = Integer.parseInt(words[1]) - 1;
    if (words[0].equals("start")) {
      String[] options = Arrays.copyOfRange(words, 2, words.length);
      nodes.set(at, DataNode.createDataNode(options, new Configuration(confs.get(at))));
      return;
    }
    // After `dfsadmin -shutdownDatanode`, this thread is already stopping the DataNode.
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("Async datanode shutdown thread")) thread.join();
    }
    nodes.get(at).shutdown();
  }

  /** Hadoop replaces a rejected ticket only for a JVM's latest login, so the DataNodes share one. */
  private static DataNode startWithoutLogin(Configuration conf) throws Exception {
    Method make =
        DataNode.class.getDeclaredMethod(
            "makeInstance", Collection.class, Configuration.class, SecureResources.class);
    make.setAccessible(true);
    DataNode node = (DataNode) make.invoke(null, DataNode.getStorageLocations(conf), conf, null);
    node.runDatanodeDaemon();
    return node;
  }
}
