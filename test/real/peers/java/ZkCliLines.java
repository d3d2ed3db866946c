import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Base64;
import org.apache.zookeeper.ZooKeeperMain;

/**
 * Runs ZooKeeper's own shell with the arguments of zkCli.sh, and separates the output of its
 * commands. For each input line it prints one line with the exit code (-1 if the shell would have
 * crashed), and with standard output and standard error in base64.
 */
public class ZkCliLines {
  private static class Shell extends ZooKeeperMain {
    Shell(String[] arguments) throws IOException, InterruptedException {
      super(arguments);
    }

    int run(String line) throws IOException, InterruptedException {
      executeLine(line);
      return exitCode;
    }
  }

  public static void main(String[] arguments) throws Exception {
    PrintStream answers = System.out;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    // Redirect the output before the shell's classes are loaded, because the shell's commands keep
    // references to the streams that are set at that time.
    System.setOut(new PrintStream(out, true, "UTF-8"));
    System.setErr(new PrintStream(err, true, "UTF-8"));
    Shell shell = new Shell(arguments);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      int code;
      try {
        code = shell.run(line);
      } catch (RuntimeException error) {
        System.err.println(error);
        code = -1;
      }
      answers.println(code + " " + text(out) + " " + text(err));
    }
    System.exit(0);
  }

  private static String text(ByteArrayOutputStream stream) {
    // Another thread prints the watch events. Without the lock, the reset could drop one of them.
    synchronized (stream) {
      String text = Base64.getEncoder().encodeToString(stream.toByteArray());
      stream.reset();
      return text;
    }
  }
}
