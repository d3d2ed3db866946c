import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;

/**
 * Prints the default values of Hadoop's core and HDFS keys, and the deprecated keys, as Hadoop's
 * Configuration class reports them without site files. Each row is one line of tab-separated
 * fields.
 */
public class HadoopTables {
  public static void main(String[] arguments) {
    HdfsConfiguration.init();
    for (String part : new String[] {"CORE", "HDFS"}) {
      Configuration conf = new Configuration(false);
      conf.addResource(part.toLowerCase() + "-default.xml");
      for (Map.Entry<String, String> entry : conf) print(part, entry.getKey(), entry.getValue());
    }
    PrintStream out = System.out;
    ByteArrayOutputStream names = new ByteArrayOutputStream();
    System.setOut(new PrintStream(names, true));
    Configuration.dumpDeprecatedKeys();
    System.setOut(out);
    for (String line : names.toString().split("\n")) {
      String[] row = line.split("\t");
      print("OLD_NAMES", row[0], row[1]);
    }
  }

  private static void print(String table, String key, String value) {
    String escaped = value.replace("\\", "\\\\").replace("\n", "\\n").replace("\t", "\\t");
    System.out.println(table + "\t" + key + "\t" + escaped);
  }
}
