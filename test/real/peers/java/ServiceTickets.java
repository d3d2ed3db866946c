import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URL;
import java.security.PrivilegedExceptionAction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.NameNodeProxiesClient;
import org.apache.hadoop.hdfs.qjournal.protocolPB.QJournalProtocolPB;
import org.apache.hadoop.hdfs.qjournal.protocolPB.QJournalProtocolTranslatorPB;
import org.apache.hadoop.hdfs.web.URLConnectionFactory;
import org.apache.hadoop.ipc.ProtobufRpcEngine2;
import org.apache.hadoop.ipc.RPC;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.authentication.client.AuthenticationException;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.quorum.auth.SaslQuorumAuthLearner;

/**
 * Begins each kind of login with the clients of Hadoop and ZooKeeper. The KDC's log then shows which
 * tickets they have asked for, so it does not matter that the calls fail.
 * Arguments: principal, keytab, host, and the ports for HTTP, journal, NameNode, session and quorum.
 */
public class ServiceTickets {
  public static void main(String[] args) throws Exception {
    Configuration conf = new HdfsConfiguration();
    conf.set("hadoop.security.authentication", "kerberos");
    conf.set("hadoop.security.auth_to_local", "RULE:[1:$1]");
    conf.set("dfs.journalnode.kerberos.principal.pattern", "*");
    conf.set("ipc.client.connect.max.retries.on.sasl", "0");
    UserGroupInformation.setConfiguration(conf);
    UserGroupInformation.loginUserFromKeytab(args[0], args[1]);
    UserGroupInformation user = UserGroupInformation.getLoginUser();
    String host = args[2];

    attempt(() -> URLConnectionFactory.newDefaultURLConnectionFactory(conf)
        .openConnection(new URL("http://" + host + ":" + args[3]), true));
    RPC.setProtocolEngine(conf, QJournalProtocolPB.class, ProtobufRpcEngine2.class);
    attempt(() -> new QJournalProtocolTranslatorPB(
        RPC.getProxy(QJournalProtocolPB.class, 1, address(host, args[4]), conf)).isFormatted("a", "a"));
    attempt(() -> NameNodeProxiesClient
        .createNonHAProxyWithClientProtocol(address(host, args[5]), conf, user, false, null)
        .getHAServiceState());
    attempt(() -> new ZooKeeper(host + ":" + args[6], 30000, event -> {}).exists("/", false));
    attempt(() -> {
      new SaslQuorumAuthLearner(true, "quorum/_HOST", "Client")
          .authenticate(new Socket(host, Integer.parseInt(args[7])), host);
      return null;
    });
    Runtime.getRuntime().halt(0);
  }

  private static InetSocketAddress address(String host, String port) {
    return new InetSocketAddress(host, Integer.parseInt(port));
  }

  private static void attempt(PrivilegedExceptionAction<?> login) throws Exception {
    UserGroupInformation.getLoginUser().doAs((PrivilegedExceptionAction<?>) () -> {
      try {
        return login.run();
      } catch (IOException | AuthenticationException | KeeperException failure) {
        System.out.println(failure);
        return null;
      }
    });
  }
}
