import java.io.IOException;
import java.net.URI;
import javax.net.ssl.HttpsURLConnection;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.ssl.SSLFactory;

/**
 * Requests URLs as Hadoop's web clients do, without a trust store in ssl-client.xml. The arguments
 * are pairs of a hostname verifier and a URL. It prints "accepted" or "rejected" for each pair.
 */
public class WebCertificates {
  public static void main(String[] args) throws Exception {
    for (int at = 0; at < args.length; at += 2) {
      Configuration conf = new Configuration(false);
      conf.set(SSLFactory.SSL_HOSTNAME_VERIFIER_KEY, args[at]);
      SSLFactory factory = new SSLFactory(SSLFactory.Mode.CLIENT, conf);
      factory.init();
      try {
        factory.configure((HttpsURLConnection) URI.create(args[at + 1]).toURL().openConnection())
            .getResponseCode();
        System.out.println("accepted");
      } catch (IOException e) {
        System.out.println("rejected");
      }
      factory.destroy();
    }
  }
}
