import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.hadoop.hdfs.server.namenode.FSEditLogLoader;
import org.apache.hadoop.hdfs.server.namenode.FSNamesystem;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.io.compress.CompressionOutputStream;
import org.apache.hadoop.io.compress.DefaultCodec;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;
import org.apache.log4j.spi.LoggingEvent;
import org.apache.log4j.varia.NullAppender;

/**
 * A NameNode that gets into trouble when told to: by a file `trouble-<its id>` in the folder of its logs,
 * which holds what to do and for how many seconds (`replay`: milliseconds for each edit). It is deleted
 * once that has begun.
 */
public class TroubledNameNode {
  private static final Object OTHER_LOCK = new Object();

  public static void main(String[] arguments) throws Exception {
    // The harness names it first: -D dfs.ha.namenode.id=nn1
    String id = arguments[1].split("=")[1];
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
        case "save" -> SlowCodec.endNanos = endNanos;
        case "replay" -> replaySlowly(Long.parseLong(told[1]));
        default -> throw new IllegalArgumentException(told[0]);
      }
      Files.delete(file);
    }
  }

  /** Each of two threads has the lock that the other needs. */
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

  /** One long operation, as the deletion of many files is. */
  private static void work(FSNamesystem namesystem, long endNanos) {
    namesystem.writeLock();
    try {
      while (System.nanoTime() < endNanos) Thread.onSpinWait();
    } finally {
      namesystem.writeUnlock();
    }
  }

  /** A heap that is nearly full: all threads stand still most of the time. */
  private static void collect(long endNanos) {
    List<byte[]> kept = new ArrayList<>();
    Runtime runtime = Runtime.getRuntime();
    while (runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory() > 60_000_000) {
      kept.add(new byte[100_000]);
    }
    while (System.nanoTime() < endNanos) System.gc();
    kept.clear();
  }

  /** Makes a few hundred edits take as long as a million. The loader traces each edit that it applies. */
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

  /** Uses a fifth of a processor, because other clusters run on the same machine. */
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

/** As `dfs.image.compression.codec`, makes `saveNamespace` last as it does for a large namespace. */
class SlowCodec extends DefaultCodec {
  static volatile long endNanos = System.nanoTime();

  @Override
  public CompressionOutputStream createOutputStream(OutputStream out) throws IOException {
    TroubledNameNode.computeUntil(endNanos);
    return super.createOutputStream(out);
  }
}
