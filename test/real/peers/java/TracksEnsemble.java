import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;

/**
 * Prints each server list that Curator's EnsembleTracker adopts. When the znode /ping appears, the
 * program creates the znode /pong, which shows that it is still connected.
 */
public class TracksEnsemble {
  public static void main(String[] args) throws Exception {
    FixedEnsembleProvider provider = new FixedEnsembleProvider(args[0]) {
      @Override
      public void setConnectionString(String servers) {
        super.setConnectionString(servers);
        System.out.println("servers " + servers + ".");
      }
    };
    CuratorFramework curator = CuratorFrameworkFactory.builder()
        .ensembleProvider(provider)
        .retryPolicy(new RetryForever(100))
        .build();
    curator.start();
    while (curator.checkExists().forPath("/ping") == null) Thread.sleep(50);
    curator.create().idempotent().forPath("/pong");
    Thread.currentThread().join();
  }
}
