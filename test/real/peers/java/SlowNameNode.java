import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.hdfs.server.namenode.FSEditLogLoader;
import org.apache.hadoop.hdfs.server.namenode.FSImage;
import org.apache.hadoop.hdfs.server.namenode.FSImageFormatProtobuf;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.log4j.AppenderSkeleton;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;
import org.apache.log4j.spi.LoggingEvent;

/**
 * A NameNode with a small namespace that can be made as slow as one with a large namespace. It is
 * slow while certain marker files exist in its log directory. The delays happen in a log appender
 * that Hadoop's own code calls, so the waiting thread holds the same locks as during the real work.
 */
public class SlowNameNode extends AppenderSkeleton {
  private static final Path FOLDER = Path.of(System.getProperty("hadoop.log.dir"));

  public static void main(String[] arguments) throws Exception {
    Logger.getLogger(FSImage.class).addAppender(new SlowNameNode());
    Logger.getLogger(FSImageFormatProtobuf.class).addAppender(new SlowNameNode());
    Logger loader = Logger.getLogger(FSEditLogLoader.class);
    loader.setLevel(Level.TRACE);
    loader.setAdditivity(false);
    loader.addAppender(new SlowNameNode());
    NameNode.main(arguments);
  }

  @Override
  protected void append(LoggingEvent event) {
    String line = event.getRenderedMessage();
    try {
      if (line.startsWith("Save namespace")) holdWhileExists("hold-before-save");
      if (line.startsWith("Saving image file")) holdWhileExists("hold-during-save");
      if (line.startsWith("op=") && Files.exists(FOLDER.resolve("slow-edits"))) Thread.sleep(500);
    } catch (Exception error) {
      throw new IllegalStateException(error);
    }
  }

  /**
   * Blocks while the marker file `name` exists. Before it blocks, it creates the file
   * `NAME.reached`, which tells the test that the NameNode has reached this point.
   */
  private static void holdWhileExists(String name) throws Exception {
    if (!Files.exists(FOLDER.resolve(name))) return;
    Files.writeString(FOLDER.resolve(name + ".reached"), "");
    while (Files.exists(FOLDER.resolve(name))) Thread.sleep(50);
  }

  @Override
  public void close() {}

  @Override
  public boolean requiresLayout() {
    return false;
  }
}
