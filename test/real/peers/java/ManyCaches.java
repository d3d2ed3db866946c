import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.TreeCache;
import org.apache.curator.framework.recipes.cache.TreeCacheEvent;
import org.apache.curator.retry.RetryOneTime;

/** Does the work of `test/bench/growth/many-caches.mjs` with Curator, with the same arguments. */
public class ManyCaches {
  @SuppressWarnings("deprecation")
  public static void main(String[] words) throws Exception {
    int count = Integer.parseInt(words[1]);
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(words[0], 40000, 40000, new RetryOneTime(100));
    client.start();
    CountDownLatch started = new CountDownLatch(count);
    AtomicLong cached = new AtomicLong();
    for (int at = 0; at < count; at++) {
      TreeCache cache = new TreeCache(client, "/" + at);
      cache.getListenable().addListener((unused, event) -> {
        if (event.getType() == TreeCacheEvent.Type.NODE_ADDED) cached.incrementAndGet();
        if (event.getType() == TreeCacheEvent.Type.INITIALIZED) started.countDown();
      });
      cache.start();
    }
    started.await();
    client.close();
    Runtime.getRuntime().halt(cached.get() == Long.parseLong(words[2]) ? 0 : 1);
  }
}
