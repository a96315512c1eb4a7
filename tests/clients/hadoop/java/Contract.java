import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.apache.hadoop.fs.contract.ContractOptions;

/** What HDFS claims, without strict exceptions and `hflush`, which WebHDFS lacks. A file may appear only when it is closed. */
final class Contract extends AbstractFSContract implements ContractOptions {
  private static final List<String> CLAIMS = List.of(
      CREATE_VISIBILITY_DELAYED,
      IS_CASE_SENSITIVE,
      REJECTS_SEEK_PAST_EOF,
      RENAME_RETURNS_FALSE_IF_DEST_EXISTS,
      RENAME_RETURNS_FALSE_IF_SOURCE_MISSING,
      SUPPORTS_APPEND,
      SUPPORTS_ATOMIC_DIRECTORY_DELETE,
      SUPPORTS_ATOMIC_RENAME,
      SUPPORTS_BLOCK_LOCALITY,
      SUPPORTS_CONCAT,
      SUPPORTS_GETFILESTATUS,
      SUPPORTS_POSITIONED_READABLE,
      SUPPORTS_SEEK,
      SUPPORTS_SETTIMES,
      SUPPORTS_UNIX_PERMISSIONS);

  private final Path root;

  Contract(Configuration settings, Path root) {
    super(settings);
    this.root = root;
    CLAIMS.forEach(claim -> settings.setBoolean(getConfKey(claim), true));
    // DistCp would ask only once a second whether its job has ended.
    settings.setInt("mapreduce.client.progressmonitor.pollinterval", 50);
    settings.setInt("mapreduce.client.completion.pollinterval", 50);
  }

  @Override
  public FileSystem getTestFileSystem() throws IOException {
    return root.getFileSystem(getConf());
  }

  @Override
  public String getScheme() {
    return root.toUri().getScheme();
  }

  @Override
  public Path getTestPath() {
    return root;
  }
}
