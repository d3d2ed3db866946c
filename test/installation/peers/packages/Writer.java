import java.io.File;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/**
 * Writer DIRECTORY PAUSE_MS
 *
 * Writes small files with Hadoop's default client until the file /tmp/stop exists. Then it reads
 * them all, and prints their number, the number of wrong ones, and the longest write in ms.
 */
public class Writer {
  public static void main(String[] args) throws Exception {
    FileSystem fs = FileSystem.get(new Configuration());
    int count = 0;
    long longestMs = 0;
    for (; !new File("/tmp/stop").exists(); count++) {
      long began = System.nanoTime();
      try (FSDataOutputStream out = fs.create(new Path(args[0] + "/" + count))) {
        out.writeInt(count);
      }
      // The first write also loads the client's classes.
      if (count == 0) System.out.println("writing");
      else longestMs = Math.max(longestMs, (System.nanoTime() - began) / 1_000_000);
      Thread.sleep(Long.parseLong(args[1]));
    }
    int wrong = 0;
    for (int at = 0; at < count; at++) {
      try (var in = fs.open(new Path(args[0] + "/" + at))) {
        if (in.readInt() != at) wrong++;
      }
    }
    System.out.println("done " + count + " " + wrong + " " + longestMs);
  }
}
