import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.namenode.FSEditLogLoader;
import org.apache.hadoop.hdfs.server.namenode.FSNamesystem;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.io.compress.CompressionOutputStream;
import org.apache.hadoop.io.compress.DefaultCodec;
import org.apache.hadoop.util.GenericOptionsParser;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;
import org.apache.log4j.spi.LoggingEvent;
import org.apache.log4j.varia.NullAppender;

/**
 * A NameNode that deadlocks or becomes slow when a test tells it to. The test writes the file
 * `trouble-<NameNode id>` into the log directory. The file contains the name of a fault and its
 * duration in seconds (for `replay`, the delay per edit in milliseconds, and for `pause`, one
 * duration per pause). The NameNode deletes the file once it has started the fault.
 */
public class TroubledNameNode {
  private static final Object OTHER_LOCK = new Object();

  public static void main(String[] arguments) throws Exception {
    String id = new GenericOptionsParser(new HdfsConfiguration(), arguments)
        .getConfiguration().get("dfs.ha.namenode.id");
    NameNode nameNode = NameNode.createNameNode(arguments, null);
    if (nameNode == null) return;
    Path file = Path.of(System.getProperty("hadoop.log.dir"), "trouble-" + id);
    start(() -> obey(file, nameNode.getNamesystem()));
    nameNode.join();
  }

  private static void obey(Path file, FSNamesystem namesystem) throws Exception {
    for (;; Thread.sleep(20)) {
      if (!Files.exists(file)) continue;
      String[] told = Files.readString(file).trim().split(" ");
      if (told.length < 2) continue;
      long endNanos = System.nanoTime() + Long.parseLong(told[1]) * 1_000_000_000L;
      switch (told[0]) {
        case "deadlock" -> deadlock(namesystem);
        case "work" -> start(() -> work(namesystem, endNanos));
        case "collect" -> start(() -> collect(endNanos));
        case "pause" -> start(() -> pause(file, List.of(told).subList(1, told.length)));
        case "save" -> SlowCodec.endNanos = endNanos;
        case "replay" -> replaySlowly(Long.parseLong(told[1]));
        default -> throw new IllegalArgumentException(told[0]);
      }
      Files.delete(file);
    }
  }

  /** Deadlocks two threads, one of which holds the write lock of the namesystem. */
  private static void deadlock(FSNamesystem namesystem) throws Exception {
    start(() -> {
      namesystem.writeLock();
      Thread.sleep(500);
      synchronized (OTHER_LOCK) {
        namesystem.writeUnlock();
      }
    });
    start(() -> {
      synchronized (OTHER_LOCK) {
        Thread.sleep(500);
        namesystem.writeLock();
        namesystem.writeUnlock();
      }
    });
  }

  /** Simulates a long operation, such as deleting many files, which holds the write lock. */
  private static void work(FSNamesystem namesystem, long endNanos) {
    namesystem.writeLock();
    try {
      while (System.nanoTime() < endNanos) Thread.onSpinWait();
    } finally {
      namesystem.writeUnlock();
    }
  }

  /**
   * Fills most of the heap and then runs the garbage collector in a loop, so that all threads are
   * paused most of the time.
   */
  private static void collect(long endNanos) {
    List<byte[]> kept = new ArrayList<>();
    Runtime runtime = Runtime.getRuntime();
    while (runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory() > 60_000_000) {
      kept.add(new byte[100_000]);
    }
    while (System.nanoTime() < endNanos) System.gc();
    kept.clear();
  }

  /** Runs a garbage collection of each of these lengths: the first at once, the others 2 s apart. */
  private static void pause(Path order, List<String> lengthsInSeconds) throws InterruptedException {
    // A collection would also halt the thread that deletes the order, for which the test waits.
    while (Files.exists(order)) Thread.sleep(1);
    for (String seconds : lengthsInSeconds) {
      prolongNextCollection(Integer.parseInt(seconds));
      System.gc();
      Thread.sleep(2_000);
    }
  }

  /** The JVM must have the agent `long-collections.c`, which implements this method. */
  private static native void prolongNextCollection(int seconds);

  /**
   * Makes replaying a few hundred edits take as long as replaying a million. The edit log loader
   * logs a TRACE line for each edit, and this method adds a log appender that delays each such
   * line.
   */
  private static void replaySlowly(long millisPerEdit) {
    Logger logger = Logger.getLogger(FSEditLogLoader.class);
    logger.setLevel(Level.TRACE);
    logger.addAppender(new NullAppender() {
      @Override
      public void doAppend(LoggingEvent event) {
        if (!event.getRenderedMessage().startsWith("replaying edit log")) return;
        computeUntil(System.nanoTime() + millisPerEdit * 1_000_000L);
      }
    });
  }

  /**
   * Keeps the thread busy until `endNanos`. It uses only a fifth of a processor, because other test
   * clusters run on the same machine.
   */
  static void computeUntil(long endNanos) {
    while (System.nanoTime() < endNanos) {
      long restNanos = System.nanoTime() + 2_000_000L;
      while (System.nanoTime() < restNanos) Thread.onSpinWait();
      LockSupport.parkNanos(8_000_000L);
    }
  }

  private interface Act {
    void run() throws Exception;
  }

  private static void start(Act act) {
    Thread thread = new Thread(() -> {
      try {
        act.run();
      } catch (Exception error) {
        throw new RuntimeException(error);
      }
    });
    thread.setDaemon(true);
    thread.start();
  }
}

/**
 * A codec that delays writing the image until `endNanos`. If it is set as
 * `dfs.image.compression.codec`, `saveNamespace` takes as long as it does for a large namespace.
 */
class SlowCodec extends DefaultCodec {
  static volatile long endNanos = System.nanoTime();

  @Override
  public CompressionOutputStream createOutputStream(OutputStream out) throws IOException {
    TroubledNameNode.computeUntil(endNanos);
    return super.createOutputStream(out);
  }
}
