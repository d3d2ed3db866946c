import java.io.File;
import java.io.PrintStream;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;

/**
 * Prints what Hadoop reads from the core-site.xml of each given directory: a line with the
 * directory, and then either `refused` or one line `key=value` for each property, with line ends as
 * `\n`.
 */
public class SiteFiles {
  public static void main(String[] directories) throws Exception {
    PrintStream out = new PrintStream(System.out, true, "UTF-8");
    for (String directory : directories) {
      out.println(directory);
      Map<String, String> found = new TreeMap<>();
      try {
        Configuration conf = new Configuration(false);
        conf.addResource(new File(directory, "core-site.xml").toURI().toURL());
        for (Map.Entry<String, String> entry : conf) found.put(entry.getKey(), entry.getValue());
      } catch (RuntimeException e) {
        out.println("refused");
        continue;
      }
      for (Map.Entry<String, String> entry : found.entrySet()) {
        out.println(entry.getKey() + "=" + entry.getValue().replace("\n", "\\n"));
      }
    }
  }
}
