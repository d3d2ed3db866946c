import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;

/**
 * Parses each given zoo.cfg with ZooKeeper's code, and prints one line of tab-separated fields for
 * it. The first field is "refused" (followed by the error), "standalone" or "ensemble". An ensemble
 * has two more fields. One is the text of its QuorumVerifier, with "|" for line ends. The other has
 * one digit for each subset of the voters: 1 if the subset is a quorum, otherwise 0. With the
 * voters sorted by id, subset number m contains voter number i if bit i of m is 1.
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
