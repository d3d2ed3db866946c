import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.io.FileOutputStream;
import java.nio.ByteBuffer;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.util.Optional;
import javax.net.ssl.*;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.ssl.SSLFactory;
import org.apache.zookeeper.common.ClientX509Util;
import org.apache.zookeeper.common.QuorumX509Util;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.util.PemReader;

/**
 * Shakes hands with the TLS settings of Hadoop's web ports, ZooKeeper's quorum and its client port.
 * Each argument is a folder with judge.pem, trusted.pem and peer.pem. For each folder and port, the
 * program prints the sides of a connection as which the peer is accepted.
 */
public class JavaTrust {
  static final String PASSWORD = "storepass";

  interface Judge {
    SSLEngine engine(boolean isClient) throws Exception;
  }

  public static void main(String[] folders) throws Exception {
    for (String folder : folders) {
      writeStores(folder);
      SSLContext peer = SSLContext.getInstance("TLS");
      peer.init(new KeyManager[] {new Presenter(folder)}, new TrustManager[] {new Lax()}, null);
      report("web", peer, isClient -> web(folder, isClient));
      report("quorum", peer, isClient -> quorum(folder, isClient));
      report("clientPort", peer, isClient -> clientPort(folder, isClient));
    }
  }

  static void report(String port, SSLContext peer, Judge judge) throws Exception {
    String client = shakesHands(peer.createSSLEngine(), judge.engine(false)) ? " client" : "";
    String server = shakesHands(judge.engine(true), peer.createSSLEngine()) ? " server" : "";
    System.out.println("answer " + port + client + server);
  }

  static SSLEngine web(String folder, boolean isClient) throws Exception {
    Configuration conf = new Configuration(false);
    conf.setBoolean(SSLFactory.SSL_REQUIRE_CLIENT_CERT_KEY, true);
    for (String store : new String[] {"keystore", "truststore"}) {
      String prefix = (isClient ? "ssl.client." : "ssl.server.") + store;
      conf.set(prefix + ".location", folder + "/" + store + ".jks");
      conf.set(prefix + ".password", PASSWORD);
    }
    SSLFactory factory = new SSLFactory(isClient ? SSLFactory.Mode.CLIENT : SSLFactory.Mode.SERVER, conf);
    factory.init();
    SSLEngine engine = factory.createSSLEngine();
    factory.destroy();
    return engine;
  }

  static SSLEngine quorum(String folder, boolean isClient) throws Exception {
    try (QuorumX509Util util = new QuorumX509Util()) {
      return util.createSSLContext(config(folder, "zookeeper.ssl.quorum.")).createSSLEngine("localhost", 1);
    }
  }

  static SSLEngine clientPort(String folder, boolean isClient) throws Exception {
    ZKConfig config = config(folder, "zookeeper.ssl.");
    try (ClientX509Util util = new ClientX509Util()) {
      return (isClient ? util.createNettySslContextForClient(config) : util.createNettySslContextForServer(config))
          .newEngine(ByteBufAllocator.DEFAULT, "localhost", 1);
    }
  }

  static ZKConfig config(String folder, String prefix) {
    ZKConfig config = new ZKConfig();
    for (String store : new String[] {"keyStore", "trustStore"}) {
      config.setProperty(prefix + store + ".location", folder + "/" + store.toLowerCase() + ".jks");
      config.setProperty(prefix + store + ".password", PASSWORD);
    }
    return config;
  }

  static boolean shakesHands(SSLEngine client, SSLEngine server) throws Exception {
    client.setUseClientMode(true);
    server.setUseClientMode(false);
    server.setNeedClientAuth(true);
    ByteBuffer toServer = ByteBuffer.allocate(1 << 16), toClient = ByteBuffer.allocate(1 << 16);
    try {
      client.beginHandshake();
      server.beginHandshake();
      for (int step = 0; step < 40; step++) {
        step(client, toClient, toServer);
        step(server, toServer, toClient);
      }
    } catch (SSLException refusal) {
      return false;
    }
    // This throws unless the handshake has ended on both sides.
    client.getSession().getPeerCertificates();
    server.getSession().getPeerCertificates();
    return true;
  }

  static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    engine.wrap(ByteBuffer.allocate(0), out);
    engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 16));
    in.compact();
    for (Runnable task; (task = engine.getDelegatedTask()) != null; ) task.run();
  }

  static void writeStores(String folder) throws Exception {
    KeyStore keys = emptyStore(), trusted = emptyStore();
    keys.setKeyEntry("own", key(folder, "judge"), PASSWORD.toCharArray(), certificates(folder, "judge"));
    for (Certificate one : certificates(folder, "trusted")) trusted.setCertificateEntry("a" + trusted.size(), one);
    save(keys, folder + "/keystore.jks");
    save(trusted, folder + "/truststore.jks");
  }

  static KeyStore emptyStore() throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  static void save(KeyStore store, String path) throws Exception {
    try (FileOutputStream out = new FileOutputStream(path)) {
      store.store(out, PASSWORD.toCharArray());
    }
  }

  static PrivateKey key(String folder, String name) throws Exception {
    return PemReader.loadPrivateKey(new File(folder, name + ".pem"), Optional.empty());
  }

  static X509Certificate[] certificates(String folder, String name) throws Exception {
    return PemReader.readCertificateChain(new File(folder, name + ".pem")).toArray(new X509Certificate[0]);
  }

  /** Presents the peer's chain, whichever authorities the other side asks for. */
  static class Presenter extends X509ExtendedKeyManager {
    final PrivateKey key;
    final X509Certificate[] chain;

    Presenter(String folder) throws Exception {
      key = key(folder, "peer");
      chain = certificates(folder, "peer");
    }

    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) { return "peer"; }
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) { return "peer"; }
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) { return null; }
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) { return null; }
    public String[] getClientAliases(String type, Principal[] issuers) { return null; }
    public String[] getServerAliases(String type, Principal[] issuers) { return null; }
    public X509Certificate[] getCertificateChain(String alias) { return chain; }
    public PrivateKey getPrivateKey(String alias) { return key; }
  }

  /** The peer trusts everybody, so that only the judge can refuse. */
  static class Lax implements X509TrustManager {
    public void checkClientTrusted(X509Certificate[] chain, String type) {}
    public void checkServerTrusted(X509Certificate[] chain, String type) {}
    public X509Certificate[] getAcceptedIssuers() { return new X509Certificate[0]; }
  }
}
