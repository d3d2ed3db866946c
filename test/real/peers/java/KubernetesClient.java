import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * KubernetesClient QUORUM: writes to HDFS and to the
 * coordination service, several times a second. It answers each line of input with a line of JSON.
 * "wait" waits for the next write, and "roll" begins a new log. "check" also reports the errors and
 * the longest pauses since the previous check, and looks for every write that HDFS has ever
 * acknowledged.
 */
public class KubernetesClient {
  interface Step {
    void run(int number) throws Exception;
  }

  /** Repeats a step, and records which ones have succeeded. */
  static class Loop extends Thread {
    final Step step;
    final List<Integer> done = new ArrayList<>();
    long lastMs, pauseMs;
    int errors;

    Loop(Step step) {
      this.step = step;
      setDaemon(true);
      start();
    }

    public void run() {
      for (int number = 0; ; number++) {
        try {
          Thread.sleep(250);
          step.run(number);
          record(number);
        } catch (Exception error) {
          error.printStackTrace();
          synchronized (this) {
            errors++;
          }
        }
      }
    }

    synchronized void record(int number) {
      long nowMs = System.nanoTime() / 1_000_000;
      if (!done.isEmpty()) pauseMs = Math.max(pauseMs, nowMs - lastMs);
      lastMs = nowMs;
      done.add(number);
      notifyAll();
    }

    /** Waits for one more success, so that a pause that is under way counts. */
    synchronized List<Integer> awaitSuccess() throws InterruptedException {
      wait();
      return new ArrayList<>(done);
    }

    synchronized String report() {
      String json = String.format("{\"errors\":%d,\"pauseMs\":%d}", errors, pauseMs);
      pauseMs = errors = 0;
      return json;
    }
  }

  static FileSystem fs;
  static ZooKeeper zooKeeper;
  /** This file stays open, like the log of a database. */
  static FSDataOutputStream log;
  static final List<Path> logs = new ArrayList<>();
  static final Path ROOT = new Path("/written-" + System.nanoTime());

  static boolean isFile(int number) {
    return number % 8 == 0;
  }

  static boolean isInLog(int number) {
    return number % 8 == 4;
  }

  static void write(int number) throws IOException {
    Path path = new Path(ROOT, Integer.toString(number));
    if (isInLog(number)) addToLog(number);
    else if (isFile(number)) {
      try (OutputStream out = fs.create(path)) {
        out.write(path.toString().getBytes());
      }
    } else if (!fs.mkdirs(path)) throw new IOException("mkdirs has refused " + path);
  }

  static synchronized void addToLog(int number) throws IOException {
    log.writeBytes(number + "\n");
    log.hflush();
  }

  static synchronized void beginLog() throws IOException {
    if (log != null) log.close();
    Path path = new Path(ROOT, "log-" + logs.size());
    log = fs.create(path);
    logs.add(path);
  }

  static boolean hasContent(Path path) throws IOException {
    try (var in = fs.open(path)) {
      return new String(in.readAllBytes()).equals(path.toString());
    }
  }

  static int countLost(List<Integer> acknowledged) throws IOException {
    Set<String> names = new HashSet<>();
    for (FileStatus status : fs.listStatus(ROOT)) names.add(status.getPath().getName());
    for (Path path : logs) {
      try (var in = fs.open(path)) {
        new String(in.readAllBytes()).lines().forEach(names::add);
      }
    }
    int lost = 0;
    for (int number : acknowledged) {
      String name = Integer.toString(number);
      if (!names.contains(name) || isFile(number) && !hasContent(new Path(ROOT, name))) lost++;
    }
    return lost;
  }

  /** Only a server with a quorum answers a write. An expired session counts as an error. */
  static void coordinate(String quorum) throws Exception {
    while (true) {
      if (zooKeeper == null || !zooKeeper.getState().isAlive()) {
        zooKeeper = new ZooKeeper(quorum, 10_000, event -> {});
      }
      try {
        zooKeeper.setData("/", new byte[0], -1);
        return;
      } catch (KeeperException.ConnectionLossException movesToAnotherServer) {
        Thread.sleep(100);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    fs = FileSystem.get(new Configuration());
    beginLog();
    Loop hdfs = new Loop(KubernetesClient::write);
    Loop coordination = new Loop(number -> coordinate(args[0]));
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      if (line.equals("roll")) beginLog();
      List<Integer> acknowledged = hdfs.awaitSuccess();
      if (!line.equals("check")) {
        System.out.println("{}");
        continue;
      }
      coordination.awaitSuccess();
      System.out.printf(
          "{\"acknowledged\":%d,\"hdfs\":%s,\"coordination\":%s,\"lost\":%d}%n",
          acknowledged.size(), hdfs.report(), coordination.report(), countLost(acknowledged));
    }
    System.exit(0);
  }
}
