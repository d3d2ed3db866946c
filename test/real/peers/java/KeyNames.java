import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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
 * Prints the settings found in ZooKeeper's jars, one per line, with duplicates. First come the
 * strings that `QuorumPeerConfig` compares keys with, then every string that names a system
 * property.
 */
public class KeyNames {
  private static final Pattern COMPARED =
      Pattern.compile("// String (\\S+)\\n.*String\\.(?:equals|startsWith):");
  private static final Pattern PROPERTY =
      Pattern.compile("(?:zookeeper|znode|jute|fsync|readonlymode)\\.[\\w.-]+");

  public static void main(String[] jars) throws IOException {
    for (String jar : jars) {
      StringWriter code = new StringWriter();
      PrintWriter out = new PrintWriter(code);
      String config = "org.apache.zookeeper.server.quorum.QuorumPeerConfig";
      ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-c", "-p", "-cp", jar, config);
      Matcher compared = COMPARED.matcher(code.toString());
      while (compared.find()) System.out.println(compared.group(1));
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
