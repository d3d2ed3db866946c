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
 * A small NameNode that is as slow as a large one while certain files exist in the folder of its logs. It
 * waits where Hadoop's own code writes a log line, so it holds the locks that the real work holds.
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

  /** Creates `NAME.reached` for the test to wait on. */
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
