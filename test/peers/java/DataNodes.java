import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;

/**
 * DataNodes ADDRESS DIRECTORY...: runs one of Hadoop's DataNodes for each directory. They share one
 * JVM, which saves memory and time.
 */
public class DataNodes {
  public static void main(String[] args) throws Exception {
    // Allows several DataNodes to register metrics with the same name.
    DefaultMetricsSystem.setMiniClusterMode(true);
    for (int at = 1; at < args.length; at++) {
      Configuration conf = new HdfsConfiguration();
      conf.set("dfs.datanode.data.dir", args[at]);
      conf.set("dfs.datanode.hostname", args[0]);
      for (String key : new String[] {"address", "http.address", "ipc.address"}) {
        conf.set("dfs.datanode." + key, args[0] + ":0");
      }
      DataNode.createDataNode(new String[0], conf);
    }
  }
}
