import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.jute.BinaryOutputArchive;
import org.apache.jute.OutputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.StatPersisted;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.txn.CheckVersionTxn;
import org.apache.zookeeper.txn.CloseSessionTxn;
import org.apache.zookeeper.txn.CreateContainerTxn;
import org.apache.zookeeper.txn.CreateSessionTxn;
import org.apache.zookeeper.txn.CreateTTLTxn;
import org.apache.zookeeper.txn.CreateTxn;
import org.apache.zookeeper.txn.DeleteTxn;
import org.apache.zookeeper.txn.ErrorTxn;
import org.apache.zookeeper.txn.MultiTxn;
import org.apache.zookeeper.txn.SetACLTxn;
import org.apache.zookeeper.txn.SetDataTxn;
import org.apache.zookeeper.txn.Txn;
import org.apache.zookeeper.txn.TxnHeader;

/**
 * Creates data directories as a busy ZooKeeper leaves them: a log, and a snapshot during which txns
 * of every type were applied. The arguments are a directory, the first seed, and the number of
 * seeds. Each seed gets `<seed>/version-2`. For each seed, the program prints the server's last
 * tree ("live") and the tree that Java restores from the files ("restored").
 */
public class FuzzySnapshots {
  private static final int TXNS_BEFORE = 40;
  private static final int TXNS_AFTER = 3;

  public static void main(String[] arguments) throws Exception {
    long first = Long.parseLong(arguments[1]);
    int count = Integer.parseInt(arguments[2]);
    for (long seed = first; seed < first + count; seed++) {
      File directory = new File(arguments[0], Long.toString(seed));
      Busy live = new Busy(directory, seed);
      live.run();
      System.out.println("live " + seed + "\n" + dump(live, live.sessions));
      DataTree restored = new DataTree();
      ConcurrentHashMap<Long, Integer> sessions = new ConcurrentHashMap<>();
      String result;
      try {
        new FileTxnSnapLog(directory, directory).restore(restored, sessions, (header, txn, digest) -> { });
        result = dump(restored, sessions);
      } catch (RuntimeException failure) {
        result = failure.getMessage() + "\n";
      }
      System.out.println("restored " + seed + "\n" + result);
    }
  }

  /** A data tree to which random txns are applied while it is being written to a snapshot. */
  private static class Busy extends DataTree {
    final ConcurrentHashMap<Long, Integer> sessions = new ConcurrentHashMap<>();
    private final Random random;
    private final FileTxnSnapLog files;
    private final FileTxnLog log;
    private long zxid = 0;
    private long time = 1_700_000_000_000L;

    Busy(File directory, long seed) throws IOException {
      random = new Random(seed);
      files = new FileTxnSnapLog(directory, directory);
      log = new FileTxnLog(new File(directory, "version-2"));
    }

    void run() throws IOException {
      files.save(this, sessions, false);
      some(TXNS_BEFORE);
      files.save(this, sessions, false);
      some(TXNS_AFTER);
      log.commit();
      log.close();
    }

    @Override
    public void serializeAcls(OutputArchive archive) throws IOException {
      super.serializeAcls(archive);
      if (zxid > 0) some(random.nextInt(4));
    }

    @Override
    public void serializeNodeData(OutputArchive archive, String path, DataNode node) throws IOException {
      if (zxid > 0) some(random.nextInt(3));
      super.serializeNodeData(archive, path, node);
    }

    private void some(int count) throws IOException {
      for (int i = 0; i < count; i++) one();
    }

    private void one() throws IOException {
      long session = 1 + random.nextInt(3);
      if (!sessions.containsKey(session)) {
        apply(session, OpCode.createSession, new CreateSessionTxn(30_000));
      } else if (random.nextInt(12) == 0) {
        Set<String> owned = getEphemerals(session);
        // Before ZooKeeper 3.6, a closeSession txn did not list the session's ephemeral znodes.
        // Some txns are written in that old form.
        boolean old = random.nextInt(3) == 0;
        apply(session, OpCode.closeSession, old ? null : new CloseSessionTxn(new ArrayList<>(owned)));
      } else if (random.nextInt(30) == 0) {
        apply(session, OpCode.error, new ErrorTxn(-110));
      } else if (random.nextInt(30) == 0) {
        apply(session, OpCode.reconfig, new SetDataTxn("/zookeeper/config", data(), (int) zxid));
      } else if (random.nextInt(8) == 0) {
        List<Txn> parts = new ArrayList<>();
        // The operations have different parents, so that they do not affect each other.
        for (String top : new String[] {"/a", "/b"}) {
          int type = change(session, top);
          if (type != OpCode.setACL) parts.add(new Txn(type, bytesOf(body)));
        }
        apply(session, OpCode.multi, new MultiTxn(parts));
      } else {
        int type = change(session, random.nextBoolean() ? "/a" : "/b");
        // A version check is valid only inside a multi, so it is not applied on its own.
        if (type != OpCode.check) apply(session, type, body);
      }
    }

    private Record body;

    /**
     * Sets `body` to a txn below `top` that is valid for the current tree, and returns its type.
     */
    private int change(long session, String top) {
      String path = top;
      while (getNode(path) != null && random.nextInt(4) != 0 && path.length() < 6) {
        path += random.nextBoolean() ? "/x" : "/y";
      }
      DataNode node = getNode(path);
      String above = path.substring(0, path.lastIndexOf('/'));
      if (node == null) return create(session, path, getNode(above));
      boolean empty = node.getChildren().isEmpty();
      int kind = random.nextInt(empty ? 6 : 3);
      if (kind == 0) {
        body = new SetACLTxn(path, acl(), node.stat.getAversion() + 1);
        return OpCode.setACL;
      }
      if (kind == 1) {
        body = new SetDataTxn(path, data(), node.stat.getVersion() + 1);
        return OpCode.setData;
      }
      if (kind == 2) {
        body = new CheckVersionTxn(path, node.stat.getVersion());
        return OpCode.check;
      }
      body = new DeleteTxn(path);
      return node.stat.getEphemeralOwner() < 0 ? OpCode.deleteContainer : OpCode.delete;
    }

    private int create(long session, String path, DataNode parent) {
      int changes = parent.stat.getCversion() + 1;
      int kind = parent.stat.getEphemeralOwner() > 0 ? -1 : random.nextInt(6);
      switch (kind) {
        case -1:
          // An ephemeral znode cannot have children, so return a version check instead of a create.
          body = new CheckVersionTxn(path, 0);
          return OpCode.check;
        case 0:
          body = new CreateContainerTxn(path, data(), acl(), changes);
          return OpCode.createContainer;
        case 1:
          body = new CreateTTLTxn(path, data(), acl(), changes, 3_600_000);
          return OpCode.createTTL;
        default:
          body = new CreateTxn(path, data(), acl(), kind < 4, changes);
          return kind % 2 == 0 ? OpCode.create : OpCode.create2;
      }
    }

    private byte[] data() {
      return random.nextInt(5) == 0 ? null : Long.toString(zxid).getBytes();
    }

    /**
     * Returns a random ACL. There are many possible values, so that many ACLs are used for the
     * first time while the snapshot is being written.
     */
    private List<ACL> acl() {
      if (random.nextInt(4) == 0) return Ids.OPEN_ACL_UNSAFE;
      return Arrays.asList(new ACL(1 + random.nextInt(31), new Id("ip", "10.0.0." + random.nextInt(9))));
    }

    private void apply(long session, int type, Record txn) throws IOException {
      zxid++;
      time += 7;
      TxnHeader header = new TxnHeader(session, (int) zxid, zxid, time, type);
      log.append(new Request(session, (int) zxid, type, header, txn, zxid));
      if (type == OpCode.createSession) sessions.put(session, ((CreateSessionTxn) txn).getTimeOut());
      if (type == OpCode.closeSession) sessions.remove(session);
      processTxn(header, txn);
    }
  }

  private static byte[] bytesOf(Record record) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    record.serialize(BinaryOutputArchive.getArchive(bytes), "record");
    return bytes.toByteArray();
  }

  /** Prints one line for each znode, sorted by path, and then the sessions. */
  private static String dump(DataTree tree, ConcurrentHashMap<Long, Integer> sessions) {
    StringBuilder text = new StringBuilder();
    visit(tree, "", text);
    for (long id : new TreeSet<>(sessions.keySet())) {
      text.append("session ").append(id).append(' ').append(new TreeSet<>(tree.getEphemerals(id))).append('\n');
    }
    return text.toString();
  }

  private static void visit(DataTree tree, String path, StringBuilder text) {
    DataNode node = tree.getNode(path);
    if (node == null) {
      text.append(path).append(" is a child and not there\n");
      return;
    }
    byte[] data = node.getData();
    StatPersisted stat = node.stat;
    text.append(path.isEmpty() ? "/" : path).append(data == null ? " null" : " =" + new String(data));
    for (long number : new long[] {stat.getCzxid(), stat.getMzxid(), stat.getPzxid(), stat.getCtime(),
        stat.getMtime(), stat.getVersion(), stat.getCversion(), stat.getAversion(), stat.getEphemeralOwner()}) {
      text.append(' ').append(number);
    }
    text.append(' ');
    try {
      for (ACL acl : tree.getACL(node)) {
        text.append(acl.getPerms()).append(acl.getId().getScheme()).append(acl.getId().getId());
      }
    } catch (RuntimeException none) {
      text.append("no ACL");
    }
    text.append('\n');
    for (String child : new TreeSet<>(node.getChildren())) visit(tree, path + '/' + child, text);
  }
}
