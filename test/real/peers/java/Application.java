import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.security.PrivilegedExceptionAction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.CannotObtainBlockLengthException;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.protocol.HdfsFileStatus;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.security.UserGroupInformation;

/**
 * Application ROOT WORK:REST_MS,... [KEY=VALUE]...: uses HDFS through Hadoop's own client, and never
 * repeats a call itself. Each kind of work has a thread, which rests between its steps.
 *
 * On standard input, the line "verify" makes the program read back everything that HDFS has
 * acknowledged, and "verify URI" does so at one NameNode. The line "rest" suspends the threads after
 * their current step, and "work" makes them all begin a step at once. While they rest,
 * "begin ROOT WORK:REST_MS,..." replaces them with new threads.
 *
 * It prints these lines, with times in milliseconds since 1970:
 *
 *   done WORK START END
 *   failed WORK START END MESSAGE
 *   rests WORK
 *   saw START COUNT
 *   lost WORK NUMBER MESSAGE
 *   verified COUNT
 */
public class Application {
  private static final int RECORD_BYTES = 4096;
  private static final Object ORDERS = new Object();
  private static boolean isResting;
  private static FileSystem secondClient;

  private interface Step {
    void run(int number) throws IOException;
  }

  private interface Check {
    void run(FileSystem reader, int number) throws IOException;
  }

  /**
   * One kind of work. `prepare` creates what a step needs. It runs at the end of the step before,
   * so that `write` is the call that meets a failure which began while the thread rested. Work that
   * changes nothing has no `check`.
   */
  private record Work(Step prepare, Step write, Check check) {
    Work(Step write, Check check) {
      this(number -> {}, write, check);
    }
  }

  /** A thread that repeats one kind of work, and remembers the steps that succeeded. */
  private static final class Worker extends Thread {
    private final List<Integer> acknowledged = new CopyOnWriteArrayList<>();
    private final int restMs;
    private final Work work;

    Worker(String name, int restMs, Work work) throws IOException {
      super(name);
      this.restMs = restMs;
      this.work = work;
      work.prepare.run(0);
      setDaemon(true);
    }

    @Override
    public void run() {
      for (int number = 0; ; number++) {
        long start = System.currentTimeMillis();
        try {
          step(number);
          print("done", getName(), start, System.currentTimeMillis());
        } catch (IOException | RuntimeException error) {
          print("failed", getName(), start, System.currentTimeMillis(), error);
        }
        try {
          rest();
        } catch (InterruptedException interrupted) {
          return;
        }
      }
    }

    private void step(int number) throws IOException {
      try {
        work.write.run(number);
        acknowledged.add(number);
      } finally {
        work.prepare.run(number + 1);
      }
    }

    private void rest() throws InterruptedException {
      synchronized (ORDERS) {
        if (!isResting) ORDERS.wait(restMs);
        while (isResting) {
          print("rests", getName());
          ORDERS.wait();
        }
      }
    }

    /** Checks every acknowledged step, and returns their number. */
    int verify(FileSystem reader) {
      if (work.check == null) return 0;
      List<Integer> numbers = List.copyOf(acknowledged);
      for (int number : numbers) {
        try {
          readBack(reader, number);
        } catch (IOException error) {
          print("lost", getName(), number, error);
        }
      }
      return numbers.size();
    }

    /** Reads again after an error, because the NameNode may have closed an old connection. */
    private void readBack(FileSystem reader, int number) throws IOException {
      try {
        work.check.run(reader, number);
      } catch (IOException first) {
        work.check.run(reader, number);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    Configuration conf = new HdfsConfiguration();
    for (int at = 2; at < args.length; at++) {
      String[] pair = args[at].split("=", 2);
      conf.set(pair[0], pair[1]);
    }
    FileSystem fs = FileSystem.get(conf);
    List<Worker> workers = start(fs, new Path(args[0]), args[1]);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      if (words[0].equals("verify")) {
        FileSystem reader = words.length == 1 ? fs : FileSystem.get(URI.create(words[1]), conf);
        print("verified", workers.stream().mapToInt(worker -> worker.verify(reader)).sum());
      } else if (words[0].equals("begin")) {
        workers.forEach(Thread::interrupt);
        for (Worker worker : workers) worker.join();
        isResting = false;
        workers = start(fs, new Path(words[1]), words[2]);
      } else {
        synchronized (ORDERS) {
          isResting = line.equals("rest");
          ORDERS.notifyAll();
        }
      }
    }
  }

  private static List<Worker> start(FileSystem fs, Path root, String works) throws IOException {
    List<Worker> workers = new ArrayList<>();
    for (String each : works.split(",")) {
      String[] pair = each.split(":");
      workers.add(new Worker(pair[0], Integer.parseInt(pair[1]), work(pair[0], fs, root)));
    }
    workers.forEach(Thread::start);
    return workers;
  }

  private static Work work(String name, FileSystem fs, Path root) throws IOException {
    IntFunction<Path> path = number -> new Path(root, name + "-" + number);
    IntFunction<Path> source = number -> new Path(root, "source-" + number);
    Path marks = new Path(root.getParent(), "marks");
    IntFunction<Path> mark = number -> new Path(marks, root.getName() + "-" + number);
    Check exists = (reader, number) -> reader.getFileStatus(path.apply(number));
    return switch (name) {
      case "directories" -> new Work(number -> mkdirs(fs, path.apply(number)), exists);
      case "creates" -> new Work(number -> fs.create(path.apply(number)).close(), exists);
      case "renames" -> new Work(
          number -> mkdirs(fs, source.apply(number)),
          number -> require(fs.rename(source.apply(number), path.apply(number)), "rename failed"),
          exists);
      case "deletes" -> new Work(
          number -> mkdirs(fs, path.apply(number)),
          number -> require(fs.delete(path.apply(number), true), "delete failed"),
          (reader, number) -> require(!reader.exists(path.apply(number)), "it is not deleted"));
      case "marks" -> new Work(
          number -> mkdirs(fs, mark.apply(number)),
          (reader, number) -> reader.getFileStatus(mark.apply(number)));
      case "reads" -> reads(fs, marks);
      case "appends" -> new Appender(fs, path).work();
      case "files" -> files(fs, path);
      case "log" -> log(fs, new Path(root, "log"));
      default -> throw new IllegalArgumentException("there is no work named " + name);
    };
  }

  /**
   * The reads have their own connection. On that of the writes, their answers would keep every call
   * from timing out, and they would follow the writes to a new active NameNode.
   */
  private static Work reads(FileSystem fs, Path directory) throws IOException {
    mkdirs(fs, directory);
    if (secondClient == null) secondClient = openSecondClient(fs);
    Step read = number -> {
      long start = System.currentTimeMillis();
      try {
        HdfsFileStatus status = (HdfsFileStatus) secondClient.getFileStatus(directory);
        print("saw", start, status.getChildrenNum());
      } catch (RemoteException refusal) {
        // Hadoop replaces a rejected ticket only for the first user of a JVM.
        if (refusal.getClassName().endsWith("SaslException")) secondClient = openSecondClient(fs);
        throw refusal;
      }
    };
    return new Work(read, null);
  }

  /** Hadoop shares a connection only between calls of the same user object. */
  private static FileSystem openSecondClient(FileSystem fs) throws IOException {
    UserGroupInformation user = UserGroupInformation.isSecurityEnabled()
        ? UserGroupInformation.getUGIFromTicketCache(null, null)
        : UserGroupInformation.createRemoteUser(System.getProperty("user.name"));
    PrivilegedExceptionAction<FileSystem> open = () -> FileSystem.get(fs.getUri(), fs.getConf());
    try {
      return user.doAs(open);
    } catch (InterruptedException interrupted) {
      throw new IOException(interrupted);
    }
  }

  /** Appends records to a file. It goes on to a new file after ten records, or after a failure. */
  private static final class Appender {
    private final Map<Integer, Integer> firstOfFile = new ConcurrentHashMap<>();
    private final FileSystem fs;
    private final IntFunction<Path> path;
    private FSDataOutputStream out;
    private int first;

    Appender(FileSystem fs, IntFunction<Path> path) {
      this.fs = fs;
      this.path = path;
    }

    Work work() {
      return new Work(this::write, this::check);
    }

    private void write(int number) throws IOException {
      FSDataOutputStream stream = out;
      out = null;
      if (stream == null) {
        first = number;
        fs.create(path.apply(first)).close();
        stream = fs.append(path.apply(first));
      }
      firstOfFile.put(number, first);
      stream.write(record(number));
      stream.hflush();
      if (number - first == 9) stream.close();
      else out = stream;
    }

    private void check(FileSystem reader, int number) throws IOException {
      int start = firstOfFile.get(number);
      Path file = path.apply(start);
      long offset = (long) (number - start) * RECORD_BYTES;
      try {
        expectRecord(reader, file, offset, number);
      } catch (CannotObtainBlockLengthException unrecovered) {
        // After a restart of its DataNodes, an open file can be read only once it is recovered.
        DistributedFileSystem hdfs = (DistributedFileSystem) reader;
        hdfs.recoverLease(file);
        for (int tries = 0; tries < 60 && !hdfs.isFileClosed(file); tries++) {
          LockSupport.parkNanos(1_000_000_000L);
        }
        expectRecord(reader, file, offset, number);
      } catch (IOException error) {
        // A new active NameNode may learn of the newest block only with the next heartbeat.
        // Hadoop's client then waits for 12 s, but does not ask the NameNode again.
        if (!"Could not obtain the last block locations.".equals(error.getMessage())) throw error;
        expectRecord(reader, file, offset, number);
      }
    }
  }

  private static Work files(FileSystem fs, IntFunction<Path> path) {
    Step write = number -> {
      try (FSDataOutputStream out = fs.create(path.apply(number))) {
        out.write(record(number));
        out.hflush();
      }
    };
    return new Work(write, (reader, number) -> expectRecord(reader, path.apply(number), 0, number));
  }

  /** The log stays open, like the write-ahead log of a database. */
  private static Work log(FileSystem fs, Path path) throws IOException {
    FSDataOutputStream out = fs.create(path);
    Step write = number -> {
      out.write(record(number));
      out.hflush();
    };
    return new Work(
        write, (reader, number) -> expectRecord(reader, path, (long) number * RECORD_BYTES, number));
  }

  private static void mkdirs(FileSystem fs, Path path) throws IOException {
    require(fs.mkdirs(path), "mkdirs failed");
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
