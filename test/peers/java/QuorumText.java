import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;

/**
 * Prints one line with tab-separated fields for each zoo.cfg. It is "refused", or it has whether
 * the file describes an ensemble, the verifier's text with "|" for line ends, and one digit for
 * each set of voters: 1 for a quorum, otherwise 0. Set number m contains the i-th voter by id if
 * bit i of m is 1.
 */
public class QuorumText {
  public static void main(String[] files) {
    for (String file : files) {
      System.out.println(describe(file));
    }
  }

  private static String describe(String file) {
    QuorumPeerConfig config = new QuorumPeerConfig();
    try {
      config.parse(file);
    } catch (Exception refused) {
      return "refused\t" + refused.toString().replaceAll("\\s+", " ");
    }
    QuorumVerifier verifier = config.getQuorumVerifier();
    if (!config.isDistributed()) {
      return "standalone";
    }
    List<Long> voters = new ArrayList<>(verifier.getVotingMembers().keySet());
    voters.sort(null);
    StringBuilder answers = new StringBuilder();
    for (int set = 0; set < 1 << voters.size(); set++) {
      Set<Long> sids = new HashSet<>();
      for (int at = 0; at < voters.size(); at++) {
        if ((set >> at & 1) == 1) {
          sids.add(voters.get(at));
        }
      }
      answers.append(verifier.containsQuorum(sids) ? 1 : 0);
    }
    return "ensemble\t" + verifier.toString().replace('\n', '|') + "\t" + answers;
  }
}
