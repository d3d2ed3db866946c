import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URLDecoder;
import java.util.Arrays;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.authorize.AccessControlList;
import org.apache.hadoop.util.MachineList;

/**
 * Reads lines of the form `users LIST NAME...` or `hosts LIST ADDRESS...`, where LIST is URL-encoded.
 * Prints for each a line with a 1 for every caller in the list, and a 0 for every other. A NAME is a
 * user and its groups, as in `ann:ops:staff`.
 */
public class AccessLists {
  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      String list = URLDecoder.decode(words[1], "UTF-8");
      for (String caller : Arrays.copyOfRange(words, 2, words.length)) {
        boolean isListed =
            words[0].equals("hosts") ? new MachineList(list).includes(caller) : hasUser(list, caller);
        System.out.print(isListed ? 1 : 0);
      }
      System.out.println();
    }
  }

  private static boolean hasUser(String list, String caller) {
    String[] names = caller.split(":");
    String[] groups = Arrays.copyOfRange(names, 1, names.length);
    UserGroupInformation user = UserGroupInformation.createUserForTesting(names[0], groups);
    return new AccessControlList(list).isUserAllowed(user);
  }
}
