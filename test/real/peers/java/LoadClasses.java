import java.io.InputStream;
import java.net.URL;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DFSUtilClient;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.namenode.NameNode;

/**
 * LoadClasses FOLDER: runs a NameNode and a client for a moment, so that the JVM can archive the
 * classes that they load.
 */
public class LoadClasses {
  public static void main(String[] args) throws Exception {
    Configuration conf = new HdfsConfiguration();
    conf.set("hadoop.tmp.dir", args[0]);
    conf.set("fs.defaultFS", "hdfs://127.0.0.1:0");
    conf.set("dfs.namenode.http-address", "127.0.0.1:0");
    NameNode.format(conf);
    NameNode nameNode = new NameNode(conf);
    FileSystem fs = FileSystem.get(DFSUtilClient.getNNUri(nameNode.getNameNodeAddress()), conf);
    fs.mkdirs(new Path("/directory"));
    fs.create(new Path("/file")).close();
    fs.rename(new Path("/file"), new Path("/directory"));
    fs.delete(new Path("/directory"), true);
    URL beans = new URL("http", "127.0.0.1", nameNode.getHttpAddress().getPort(), "/jmx");
    try (InputStream in = beans.openStream()) {
      in.readAllBytes();
    }
    System.exit(0);
  }
}
