import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * HBaseApplication ROOT WORK:REST_MS,...: writes rows through HBase's client with its default settings,
 * and reports like Application.java. Each kind of work has its own table. The table of `files` is so
 * small in memory that its writes stall unless the NameNode creates new files. `flushes` also has
 * the master flush its table. Each line of input makes the program read all acknowledged rows back.
 */
public class HBaseApplication {
  private static final byte[] COLUMN = Bytes.toBytes("c");
  private static final int VALUE_BYTES = 8192;
  private static final Map<TableName, Set<Integer>> acknowledged = new ConcurrentHashMap<>();
  private static Connection hbase;

  public static void main(String[] args) throws Exception {
    hbase = ConnectionFactory.createConnection();
    for (String pair : args[1].split(",")) {
      String work = pair.split(":")[0];
      int restMs = Integer.parseInt(pair.split(":")[1]);
      TableName name = TableName.valueOf(work);
      TableDescriptorBuilder table = TableDescriptorBuilder.newBuilder(name).setSplitEnabled(false);
      if (work.equals("files")) table.setMemStoreFlushSize(32 * VALUE_BYTES);
      table.setColumnFamily(ColumnFamilyDescriptorBuilder.of(COLUMN));
      hbase.getAdmin().createTable(table.build());
      acknowledged.put(name, ConcurrentHashMap.newKeySet());
      new Thread(() -> repeat(name, restMs)).start();
    }
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) verify();
  }

  private static void repeat(TableName name, int restMs) {
    for (int row = 0; ; row++) {
      String step = name + " " + System.currentTimeMillis() + " ";
      try (Table table = hbase.getTable(name)) {
        table.put(new Put(Bytes.toBytes(row)).addColumn(COLUMN, COLUMN, valueOf(row)));
        acknowledged.get(name).add(row);
        if (name.toString().equals("flushes")) hbase.getAdmin().flush(name);
        System.out.println("done " + step + System.currentTimeMillis());
        Thread.sleep(restMs);
      } catch (Exception failure) {
        String text = failure.toString().replace('\n', ' ');
        System.out.println("failed " + step + System.currentTimeMillis() + " " + text);
      }
    }
  }

  private static void verify() throws Exception {
    int count = 0;
    for (TableName name : acknowledged.keySet()) {
      Set<Integer> missing = new HashSet<>(acknowledged.get(name));
      count += missing.size();
      try (ResultScanner rows = hbase.getTable(name).getScanner(new Scan())) {
        for (Result found : rows) {
          int row = Bytes.toInt(found.getRow());
          if (Arrays.equals(found.value(), valueOf(row))) missing.remove(row);
        }
      }
      for (int row : missing) System.out.println("lost " + name + " " + row);
    }
    System.out.println("verified " + count);
  }

  private static byte[] valueOf(int row) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(row).nextBytes(value);
    return value;
  }
}
