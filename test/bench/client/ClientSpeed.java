import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.ZooKeeper;

/**
 * Does the work of `client-speed.mjs` with the Java client and Curator. Prints the operations per
 * second.
 */
public class ClientSpeed {
  static final AtomicLong done = new AtomicLong();

  public static void main(String[] words) throws Exception {
    if (words[0].equals("reads")) reads(words[1], Integer.parseInt(words[4]));
    else locks(words[1], Integer.parseInt(words[4]));
    Thread.sleep(Long.parseLong(words[2]));
    long before = done.get();
    long began = System.nanoTime();
    Thread.sleep(Long.parseLong(words[3]));
    System.out.println((done.get() - before) * 1e9 / (System.nanoTime() - began));
    Runtime.getRuntime().halt(0);
  }

  static void reads(String server, int inFlight) throws Exception {
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper zk = new ZooKeeper(server, 10000, event -> connected.countDown());
    connected.await();
    Semaphore window = new Semaphore(inFlight);
    new Thread(() -> {
      while (true) {
        window.acquireUninterruptibly();
        zk.getData("/value", false, (code, path, context, data, stat) -> {
          if (code != 0) Runtime.getRuntime().halt(1);
          done.incrementAndGet();
          window.release();
        }, null);
      }
    }).start();
  }

  static void locks(String server, int contenders) {
    for (int at = 0; at < contenders; at++) {
      CuratorFramework client =
          CuratorFrameworkFactory.newClient(server, 10000, 10000, new RetryOneTime(100));
      client.start();
      String path = "/locks/" + ProcessHandle.current().pid();
      InterProcessMutex mutex = new InterProcessMutex(client, path);
      new Thread(() -> {
        try {
          while (true) {
            mutex.acquire();
            done.incrementAndGet();
            mutex.release();
          }
        } catch (Exception e) {
          Runtime.getRuntime().halt(1);
        }
      }).start();
    }
  }
}
