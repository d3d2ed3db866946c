import java.lang.reflect.Method;
import java.util.ArrayList;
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
 * JVM, which saves memory and time. Each line of input is the address of a NameNode, to which all
 * DataNodes then send a full block report.
 */
public class DataNodes {
  public static void main(String[] args) throws Exception {
    // Allows several DataNodes to register metrics with the same name.
    DefaultMetricsSystem.setMiniClusterMode(true);
    List<DataNode> nodes = new ArrayList<>();
    for (int at = 1; at < args.length; at++) {
      Configuration conf = new HdfsConfiguration();
      conf.set("dfs.datanode.data.dir", args[at]);
      conf.set("dfs.datanode.hostname", args[0]);
      for (String key : new String[] {"address", "http.address", "ipc.address"}) {
        conf.set("dfs.datanode." + key, args[0] + ":0");
      }
      nodes.add(at == 1 ? DataNode.createDataNode(new String[0], conf) : startWithoutLogin(conf));
    }
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      BlockReportOptions.Factory report = new BlockReportOptions.Factory();
      report.setNamenodeAddr(NetUtils.createSocketAddr(input.nextLine()));
      for (DataNode node : nodes) node.triggerBlockReport(report.build());
    }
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
