import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;

/**
 * Application ROOT [KEY=VALUE]...: uses HDFS through Hadoop's own client, and never repeats a call
 * itself. Five threads create directories, rename, delete, write small files, and append to a log
 * with hflush. On standard input, the line "verify" makes the program read back everything that
 * HDFS has acknowledged. The line "rest" suspends the threads after their current step, until
 * "work".
 *
 * It prints these lines, with times in milliseconds since 1970:
 *
 *   done WORK START END
 *   failed WORK START END MESSAGE
 *   lost WORK NUMBER MESSAGE
 *   verified COUNT
 */
public class Application {
  private static final int RECORD_BYTES = 4096;
  private static volatile boolean isResting;

  private interface Step {
    void run(int number) throws IOException;
  }

  /** One kind of work: a thread that repeats `write`, and remembers the steps that succeeded. */
  private static final class Work extends Thread {
    private final List<Integer> acknowledged = new CopyOnWriteArrayList<>();
    private final int restMs;
    private final Step prepare;
    private final Step write;
    private final Step check;

    Work(String name, int restMs, Step write, Step check) throws IOException {
      this(name, restMs, number -> {}, write, check);
    }

    /**
     * `prepare` creates what a step needs. It runs at the end of the step before, so that `write`
     * is the call that meets a failure which began while the thread rested.
     */
    Work(String name, int restMs, Step prepare, Step write, Step check) throws IOException {
      super(name);
      prepare.run(0);
      this.restMs = restMs;
      this.prepare = prepare;
      this.write = write;
      this.check = check;
      setDaemon(true);
    }

    @Override
    public void run() {
      for (int number = 0; ; number++) {
        long start = System.currentTimeMillis();
        try {
          try {
            write.run(number);
            acknowledged.add(number);
          } finally {
            prepare.run(number + 1);
          }
          print("done", getName(), start, System.currentTimeMillis());
        } catch (IOException | RuntimeException error) {
          print("failed", getName(), start, System.currentTimeMillis(), error);
        }
        try {
          do Thread.sleep(restMs);
          while (isResting);
        } catch (InterruptedException interrupted) {
          return;
        }
      }
    }

    /** Checks every acknowledged step, and returns their number. */
    int verify() {
      List<Integer> numbers = List.copyOf(acknowledged);
      for (int number : numbers) {
        try {
          check.run(number);
        } catch (IOException error) {
          print("lost", getName(), number, error);
        }
      }
      return numbers.size();
    }
  }

  public static void main(String[] args) throws Exception {
    Configuration conf = new HdfsConfiguration();
    for (int at = 1; at < args.length; at++) {
      String[] pair = args[at].split("=", 2);
      conf.set(pair[0], pair[1]);
    }
    FileSystem fs = FileSystem.get(conf);
    Path root = new Path(args[0]);
    List<Work> works = List.of(
        directories(fs, root), renames(fs, root), deletes(fs, root), files(fs, root), log(fs, root));
    works.forEach(Thread::start);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      if (line.equals("verify")) print("verified", works.stream().mapToInt(Work::verify).sum());
      else isResting = line.equals("rest");
    }
  }

  private static Work directories(FileSystem fs, Path root) throws IOException {
    Step write = number -> mkdirs(fs, new Path(root, "directory-" + number));
    Step check = number -> fs.getFileStatus(new Path(root, "directory-" + number));
    return new Work("directories", 200, write, check);
  }

  private static Work renames(FileSystem fs, Path root) throws IOException {
    Step prepare = number -> mkdirs(fs, new Path(root, "old-" + number));
    Step write = number -> require(
        fs.rename(new Path(root, "old-" + number), new Path(root, "new-" + number)),
        "rename returned false");
    Step check = number -> fs.getFileStatus(new Path(root, "new-" + number));
    return new Work("renames", 1000, prepare, write, check);
  }

  private static Work deletes(FileSystem fs, Path root) throws IOException {
    Step prepare = number -> mkdirs(fs, new Path(root, "deleted-" + number));
    Step write = number ->
        require(fs.delete(new Path(root, "deleted-" + number), true), "delete returned false");
    Step check = number ->
        require(!fs.exists(new Path(root, "deleted-" + number)), "the deleted directory exists");
    return new Work("deletes", 1000, prepare, write, check);
  }

  private static Work files(FileSystem fs, Path root) throws IOException {
    Step check = number -> expectRecord(fs, new Path(root, "file-" + number), 0, number);
    Step write = number -> {
      try (FSDataOutputStream out = fs.create(new Path(root, "file-" + number))) {
        out.write(record(number));
        out.hflush();
      }
    };
    return new Work("files", 2000, write, check);
  }

  /** The log stays open, like the write-ahead log of a database. */
  private static Work log(FileSystem fs, Path root) throws IOException {
    Path path = new Path(root, "log");
    FSDataOutputStream out = fs.create(path);
    Step write = number -> {
      out.write(record(number));
      out.hflush();
    };
    Step check = number -> expectRecord(fs, path, (long) number * RECORD_BYTES, number);
    return new Work("log", 1000, write, check);
  }

  private static void mkdirs(FileSystem fs, Path path) throws IOException {
    require(fs.mkdirs(path), "mkdirs returned false");
  }

  private static void require(boolean isTrue, String problem) throws IOException {
    if (!isTrue) throw new IOException(problem);
  }

  private static byte[] record(int number) {
    byte[] bytes = new byte[RECORD_BYTES];
    new Random(number).nextBytes(bytes);
    return bytes;
  }

  private static void expectRecord(FileSystem fs, Path path, long offset, int number)
      throws IOException {
    byte[] found = new byte[RECORD_BYTES];
    try (FSDataInputStream in = fs.open(path)) {
      in.readFully(offset, found);
    }
    require(Arrays.equals(found, record(number)), path + " has wrong bytes");
  }

  private static void print(Object... words) {
    StringBuilder line = new StringBuilder();
    for (Object word : words) line.append(word.toString().split("\n")[0]).append(' ');
    System.out.println(line.toString().trim());
  }
}
