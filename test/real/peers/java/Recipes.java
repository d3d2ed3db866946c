import java.io.FileOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/** Does the same work as `recipes-contender.mjs`, with Curator. */
public class Recipes {
  static FileOutputStream file;
  static String name;

  interface Step {
    void run() throws Exception;
  }

  static void say(String text) throws Exception {
    file.write((text + " " + name + "\n").getBytes(StandardCharsets.UTF_8));
  }

  static void hold(String what) throws Exception {
    say(what + " enter");
    Thread.sleep(5);
    say(what + " leave");
  }

  static void repeat(Step step) {
    new Thread(() -> {
      try {
        while (true) step.run();
      } catch (Exception e) {
        e.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
    }).start();
  }

  static void repeat(String what, InterProcessLock lock) {
    repeat(() -> {
      lock.acquire();
      hold(what);
      lock.release();
    });
  }

  public static void main(String[] words) throws Exception {
    file = new FileOutputStream(words[1], true);
    name = words[2];
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(words[0], 4000, 15000, new RetryOneTime(100));
    client.start();
    client.blockUntilConnected();

    repeat("mutex", new InterProcessMutex(client, "/peers/mutex"));
    InterProcessReadWriteLock both = new InterProcessReadWriteLock(client, "/peers/both");
    repeat("read", both.readLock());
    repeat("write", both.writeLock());
    InterProcessSemaphoreV2 semaphore = new InterProcessSemaphoreV2(client, "/peers/semaphore", 2);
    for (int i = 0; i < 2; i++) {
      repeat(() -> {
        Lease lease = semaphore.acquire();
        hold("semaphore");
        semaphore.returnLease(lease);
      });
    }
    repeat(() -> {
      LeaderLatch latch = new LeaderLatch(client, "/peers/latch", name);
      latch.start();
      latch.await();
      hold("latch");
      latch.close();
    });
    DistributedAtomicLong counter =
        new DistributedAtomicLong(client, "/peers/mutex", new RetryOneTime(10));
    repeat(() -> {
      say("count try");
      AtomicValue<Long> value = counter.increment();
      say(value.succeeded() ? "count done" : "count failed");
      Thread.sleep(20);
    });
    SimpleDistributedQueue queue = new SimpleDistributedQueue(client, "/peers/queue");
    int[] item = {0};
    repeat(() -> {
      queue.offer((name + "-" + item[0]++).getBytes(StandardCharsets.UTF_8));
      byte[] taken = queue.poll(1, TimeUnit.SECONDS);
      if (taken != null) say("queue " + new String(taken, StandardCharsets.UTF_8));
      Thread.sleep(20);
    });
    int[] rounds = {name.endsWith("0") ? 0 : 5};
    repeat(() -> {
      if (rounds[0] == 5) Thread.sleep(Long.MAX_VALUE);
      String round = "round" + rounds[0]++;
      DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(client, "/peers/" + round, 2);
      say(round + " comes");
      barrier.enter();
      say(round + " works");
      barrier.leave();
      say(round + " goes");
    });
    ServiceInstance<String> own =
        ServiceInstance.<String>builder().name("peer").id(name).port(1).payload("of " + name).build();
    ServiceDiscovery<String> discovery = ServiceDiscoveryBuilder.builder(String.class)
        .client(client).basePath("/peers/services").thisInstance(own).build();
    discovery.start();
    repeat(() -> {
      TreeSet<String> seen = new TreeSet<>();
      Collection<ServiceInstance<String>> found = discovery.queryForInstances("peer");
      for (ServiceInstance<String> one : found) seen.add(one.getId() + "=" + one.getPayload());
      say("sees " + String.join(",", seen).replace(' ', '_'));
      Thread.sleep(200);
    });
  }
}
