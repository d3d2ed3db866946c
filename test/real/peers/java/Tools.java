import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.util.Arrays;
import java.util.Base64;
import java.util.Scanner;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.tools.DFSAdmin;
import org.apache.hadoop.hdfs.tools.DFSHAAdmin;
import org.apache.hadoop.hdfs.tools.DebugAdmin;
import org.apache.hadoop.util.ToolRunner;
import org.slf4j.LoggerFactory;

/**
 * Runs Hadoop's command-line tools in one JVM, which saves a start for each command. A line of input
 * is a number and what would follow `hdfs`, such as "7 dfsadmin -safemode enter". The answer is
 * "answer 7 EXIT_CODE OUTPUT .", with the output in Base64.
 *
 * <p>"open PATH TEXT" stands for an application. It writes and syncs a file, and leaves it open.
 */
public class Tools {
  public static void main(String[] args) {
    // The log must get the real standard error, and not the output of the first command.
    LoggerFactory.getLogger(Tools.class).info("Waiting for commands");
    PrintStream answers = System.out;
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ");
      ByteArrayOutputStream output = new ByteArrayOutputStream();
      System.setOut(new PrintStream(output, true));
      System.setErr(System.out);
      int exitCode = 1;
      try {
        exitCode = run(words[1], Arrays.copyOfRange(words, 2, words.length));
      } catch (Exception error) {
        System.out.println(error);
      }
      String text = Base64.getEncoder().encodeToString(output.toByteArray());
      answers.println("answer " + words[0] + " " + exitCode + " " + text + " .");
    }
  }

  private static int run(String tool, String[] args) throws Exception {
    Configuration conf = new HdfsConfiguration();
    // Like a new process, each command has a client of its own. The caller repeats a failed command.
    conf.setBoolean("fs.hdfs.impl.disable.cache", true);
    conf.setInt("dfs.client.failover.max.attempts", 3);
    conf.setInt("ipc.client.connect.timeout", 2000);
    conf.setInt("ipc.client.connect.max.retries", 1);
    conf.setInt("ipc.client.connect.max.retries.on.timeouts", 1);
    conf.setInt("ipc.client.rpc-timeout.ms", 60000);
    switch (tool) {
      case "dfs":
        return ToolRunner.run(conf, new FsShell(), args);
      case "dfsadmin":
        return ToolRunner.run(conf, new DFSAdmin(), args);
      case "haadmin":
        return ToolRunner.run(conf, new DFSHAAdmin(), args);
      case "debug":
        return ToolRunner.run(conf, new DebugAdmin(conf), args);
      case "open":
        URI cluster = FileSystem.getDefaultUri(conf);
        FSDataOutputStream file = FileSystem.get(cluster, conf).create(new Path(args[0]));
        file.writeBytes(args[1]);
        file.hsync();
        return 0;
      default:
        throw new IllegalArgumentException("There is no tool " + tool);
    }
  }
}
