import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Prints the settings found in ZooKeeper's jars, one per line, with duplicates: the strings that
 * `QuorumPeerConfig` compares keys with, the keys of TLS, those of Prometheus' provider, and every
 * string that names a system property. The class path must have ZooKeeper's libraries.
 */
public class KeyNames {
  private static final Pattern COMPARED =
      Pattern.compile("// String (\\S+)\\n.*String\\.(?:equals|startsWith):");
  /** The key is the first argument, which a default value may follow. */
  private static final Pattern LOOKED_UP =
      Pattern.compile("// String (\\S+)\\n(?:.*// String.*\\n)?.*Properties\\.getProperty:");
  private static final Pattern PROPERTY =
      Pattern.compile("(?:zookeeper|znode|jute|fsync|readonlymode)\\.[\\w.-]+");

  public static void main(String[] jars) throws Exception {
    for (String jar : jars) {
      if (jar.contains("prometheus")) {
        printMatches(jar, "metrics.prometheus.PrometheusMetricsProvider", LOOKED_UP, "metricsProvider.");
        continue;
      }
      printMatches(jar, "server.quorum.QuorumPeerConfig", COMPARED, "");
      printTlsKeys(jar);
      try (ZipFile zip = new ZipFile(jar)) {
        for (ZipEntry entry : Collections.list(zip.entries())) {
          if (!entry.getName().endsWith(".class")) continue;
          for (String text : constants(new DataInputStream(new BufferedInputStream(zip.getInputStream(entry))))) {
            if (PROPERTY.matcher(text).matches()) System.out.println(text);
          }
        }
      }
    }
  }

  private static void printMatches(String jar, String type, Pattern pattern, String prefix) {
    StringWriter code = new StringWriter();
    PrintWriter out = new PrintWriter(code);
    String name = "org.apache.zookeeper." + type;
    ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-c", "-p", "-cp", jar, name);
    Matcher found = pattern.matcher(code.toString());
    while (found.find()) System.out.println(prefix + found.group(1));
  }

  /** These keys are composed at run time, so they are read from the fields of real objects. */
  private static void printTlsKeys(String jar) throws Exception {
    List<URL> urls = new ArrayList<>(List.of(new File(jar).toURI().toURL()));
    for (String library : System.getProperty("java.class.path").split(":")) {
      if (!new File(library).getName().startsWith("zookeeper")) urls.add(new File(library).toURI().toURL());
    }
    ClassLoader loader = new URLClassLoader(urls.toArray(new URL[0]), ClassLoader.getPlatformClassLoader());
    // Release 3.4 has no TLS.
    if (loader.getResource("org/apache/zookeeper/common/X509Util.class") == null) return;
    for (String name : List.of("ClientX509Util", "QuorumX509Util")) {
      Object util = loader.loadClass("org.apache.zookeeper.common." + name).getConstructor().newInstance();
      for (Class<?> type = util.getClass(); type != null; type = type.getSuperclass()) {
        for (Field field : type.getDeclaredFields()) {
          if (field.getType() != String.class) continue;
          field.setAccessible(true);
          String text = String.valueOf(field.get(util));
          if (PROPERTY.matcher(text).matches()) System.out.println(text);
        }
      }
    }
  }

  /** Returns the strings in a class file's constant pool (JVM specification, section 4.4). */
  private static List<String> constants(DataInputStream file) throws IOException {
    file.skipBytes(8);
    int count = file.readUnsignedShort();
    Map<Integer, String> texts = new HashMap<>();
    List<Integer> strings = new ArrayList<>();
    for (int at = 1; at < count; at++) {
      int tag = file.readUnsignedByte();
      if (tag == 1) texts.put(at, file.readUTF());
      else if (tag == 8) strings.add(file.readUnsignedShort());
      else if (tag == 7 || tag == 16 || tag == 19 || tag == 20) file.skipBytes(2);
      else if (tag == 15) file.skipBytes(3);
      else file.skipBytes(tag == 5 || tag == 6 ? 8 : 4);
      // A long or a double takes two slots in the constant pool, so skip the second slot.
      if (tag == 5 || tag == 6) at++;
    }
    List<String> found = new ArrayList<>();
    for (int at : strings) found.add(texts.get(at));
    return found;
  }
}
