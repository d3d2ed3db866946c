import java.io.File;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.tools.NNHAServiceTarget;

/**
 * Fences the NameNode nn1 of the nameservice mycluster with Hadoop's own code. The fencing methods
 * are read from the core-site.xml in the given directory.
 */
public class FencingEnvironment {
  public static void main(String[] arguments) throws Exception {
    Configuration conf = new HdfsConfiguration();
    conf.addResource(new File(arguments[0], "core-site.xml").toURI().toURL());
    NNHAServiceTarget target = new NNHAServiceTarget(conf, "mycluster", "nn1");
    System.exit(target.getFencer().fence(target) ? 0 : 1);
  }
}
