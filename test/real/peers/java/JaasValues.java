import com.sun.security.auth.login.ConfigFile;
import java.io.File;

/**
 * Reads each given JAAS file with the JDK's class, and prints one line for it: the value of the
 * option user_bob in brackets, or "error".
 */
public class JaasValues {
  public static void main(String[] files) {
    for (String file : files) {
      try {
        ConfigFile parsed = new ConfigFile(new File(file).toURI());
        Object value = parsed.getAppConfigurationEntry("Server")[0].getOptions().get("user_bob");
        System.out.println("[" + value + "]");
      } catch (SecurityException | IllegalArgumentException refused) {
        System.out.println("error");
      }
    }
  }
}
