import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import javax.security.auth.kerberos.KerberosPrincipal;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.server.common.Util;
import org.apache.hadoop.security.SecurityUtil;

/**
 * Prints what a NameNode makes of each name of a JournalNode, first with use_ip=true and then with
 * false. A line has the addresses, the principals of the RPC port and of the web port, and the
 * principal with which a daemon of that name logs in. A name that begins with + stands for several
 * JournalNodes.
 */
public class HostNames {
  public static void main(String[] names) throws Exception {
    for (boolean usesIp : new boolean[] {true, false}) {
      Configuration conf = new Configuration(false);
      conf.setBoolean("hadoop.security.token.service.use_ip", usesIp);
      SecurityUtil.setConfiguration(conf);
      for (String name : names) {
        conf.setBoolean("dfs.namenode.edits.qjournals.resolution-enabled", name.startsWith("+"));
        System.out.println(describe(name.replace("+", ""), conf));
      }
    }
  }

  static String describe(String name, Configuration conf) throws Exception {
    List<InetSocketAddress> addresses;
    try {
      addresses = Util.getAddressesList(new URI("qjournal://" + name + ":8485/j"), conf);
    } catch (UnknownHostException e) {
      return "unresolved";
    }
    List<String> lines = new ArrayList<>();
    for (InetSocketAddress address : addresses) {
      if (address.isUnresolved()) return "unresolved";
      String host = address.getHostName();
      List<String> words = new ArrayList<>();
      words.add(address.getAddress().getHostAddress());
      words.add(SecurityUtil.getServerPrincipal("jn/_HOST@R", address.getAddress()));
      // The JDK's HTTP client names the service in this way.
      words.add(new KerberosPrincipal("HTTP/" + host, KerberosPrincipal.KRB_NT_SRV_HST).getName());
      words.add(SecurityUtil.getServerPrincipal("own/_HOST@R", host));
      lines.add(String.join(" ", words));
    }
    lines.sort(null);
    return String.join(", ", lines);
  }
}
