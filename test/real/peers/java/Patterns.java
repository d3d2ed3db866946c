import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.apache.hadoop.fs.GlobPattern;
import org.apache.hadoop.security.authentication.util.KerberosName;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Applies patterns with Java's and Hadoop's code. Each line of the given file has the kind of a
 * question and its arguments. One line is printed for each: the answer, or "error". All texts are
 * in Base64.
 */
public class Patterns {
  public static void main(String[] args) throws Exception {
    StringBuilder answers = new StringBuilder();
    for (String line : Files.readAllLines(Paths.get(args[0]))) {
      List<String> fields = new ArrayList<>();
      for (String field : line.split(" ", -1)) {
        fields.add(new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8));
      }
      String answer;
      try {
        answer = answer(fields.get(0), fields.get(1), fields.get(2), fields.get(3));
      } catch (Exception refused) {
        answer = "error";
      }
      answers.append(Base64.getEncoder().encodeToString(answer.getBytes(StandardCharsets.UTF_8)));
      answers.append('\n');
    }
    System.out.print(answers);
  }

  private static String answer(String kind, String pattern, String text, String replacement)
      throws Exception {
    switch (kind) {
      case "glob":
        return String.valueOf(new GlobPattern(pattern).matches(text));
      case "rules":
        KerberosName.setRules(pattern);
        KerberosName.setRuleMechanism("hadoop");
        return new KerberosName(text).getShortName();
      case "suites":
        SslContextFactory jetty = new SslContextFactory.Server();
        jetty.setIncludeCipherSuites(pattern);
        jetty.setExcludeCipherSuites(text);
        jetty.setSslContext(SSLContext.getDefault());
        jetty.start();
        return String.join(" ", jetty.getSelectedCipherSuites());
      default:
        Pattern compiled = Pattern.compile(pattern);
        return compiled.matcher(text).matches()
            + " " + compiled.matcher(text).replaceFirst(replacement)
            + " " + compiled.matcher(text).replaceAll(replacement);
    }
  }
}
