import java.io.File;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import org.apache.hadoop.hdfs.server.namenode.INodeAttributeProvider;
import org.apache.hadoop.hdfs.server.namenode.INodeAttributes;

/**
 * A plug-in for `dfs.namenode.inode.attributes.provider.class` that makes a small NameNode behave
 * like a large one. It obeys files in the log directory, and compiles with Java 8.
 *
 * An operation on `/large` keeps the namespace lock while the file `lock` exists. One on `/costly`
 * takes a moment. The heap is nearly full while `heap` exists, and with `gc` the JVM also has to
 * collect it all the time. The names of the last two end with the process id, as in `gc-123`.
 */
public class StallingAttributes extends INodeAttributeProvider {
  private static final String PID =
      java.lang.management.ManagementFactory.getRuntimeMXBean().getName().split("@")[0];
  private static Object[] ballast;

  @Override
  public INodeAttributes getAttributes(String[] path, INodeAttributes attributes) {
    if (Arrays.asList(path).contains("costly")) LockSupport.parkNanos(200_000_000);
    while (Arrays.asList(path).contains("large") && exists("lock")) rest();
    return attributes;
  }

  @Override
  public void start() {
    Thread thread = new Thread(() -> {
      for (;; rest()) if (exists("heap-" + PID)) keepHeapFull();
    });
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void stop() {}

  private static void keepHeapFull() {
    Runtime heap = Runtime.getRuntime();
    for (int round = 0; round < 3; round++) {
      System.gc();
      while (heap.totalMemory() - heap.freeMemory() < 0.92 * heap.maxMemory()) {
        for (int i = 0; i < 1000; i++) ballast = new Object[] {ballast, new byte[40]};
      }
    }
    for (int turn = 0; exists("heap-" + PID); turn++) {
      boolean collects = exists("gc-" + PID);
      if (collects || turn % 100 == 0) System.gc();
      if (!collects) rest();
    }
    ballast = null;
    System.gc();
  }

  private static boolean exists(String name) {
    return new File(System.getProperty("hadoop.log.dir"), name).exists();
  }

  private static void rest() {
    LockSupport.parkNanos(100_000_000);
  }
}
