import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.web.WebHdfsFileSystem;
import org.apache.hadoop.tools.DistCp;
import org.apache.hadoop.util.ToolRunner;
import org.slf4j.LoggerFactory;

/** Hadoop's client, for the tests in Python. */
public final class Client {
  private static final Map<Path, FSDataInputStream> STREAMS = new HashMap<>();

  private Client() {}

  static void main() throws IOException {
    // The log binds to standard error at its first use, which must not be while a command's errors are captured.
    LoggerFactory.getLogger(Client.class);
    Calls.serve((name, arguments) -> switch (name) {
      case "suite" -> Suites.run(arguments.get(0), arguments.get(1), arguments.get(2));
      case "fs" -> shell(arguments);
      case "rename" -> rename(new Path(arguments.get(0)), new Path(arguments.get(1)), arguments.get(2));
      case "distcp" -> distcp(arguments);
      case "read" -> read(new Path(arguments.get(0)), Long.parseLong(arguments.get(1)));
      default -> throw new IllegalArgumentException(name);
    });
  }

  /** Runs DistCp in this process, and returns its exit status. */
  private static int distcp(List<String> arguments) throws Exception {
    Configuration settings = new Configuration();
    settings.set("mapreduce.jobtracker.staging.root.dir", "${hadoop.tmp.dir}/staging");
    settings.setInt("mapreduce.client.completion.pollinterval", 100);
    DistCp tool = new DistCp(settings, null);
    return ToolRunner.run(tool.getConf(), tool, arguments.toArray(String[]::new));
  }

  /** Reads one character of a file, which stays open for later calls. */
  private static String read(Path path, long position) throws IOException {
    if (!STREAMS.containsKey(path)) {
      STREAMS.put(path, path.getFileSystem(new Configuration()).open(path));
    }
    FSDataInputStream stream = STREAMS.get(path);
    stream.seek(position);
    return Character.toString(stream.read());
  }

  /** Runs `hadoop fs`. */
  private static Map<String, Object> shell(List<String> arguments) throws Exception {
    PrintStream log = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
    try {
      int status = ToolRunner.run(new Configuration(), new FsShell(), arguments.toArray(String[]::new));
      return Map.of(
          "status", status,
          "output", output.toString(StandardCharsets.UTF_8),
          "errors", errors.toString(StandardCharsets.UTF_8));
    } finally {
      System.setOut(log);
      System.setErr(log);
    }
  }

  /** Without an option this is the rename of FileSystem, with one that of FileContext. */
  @SuppressWarnings("deprecation")
  private static String rename(Path source, Path destination, String option) throws IOException {
    WebHdfsFileSystem files = (WebHdfsFileSystem) source.getFileSystem(new Configuration());
    if (option.isEmpty()) {
      return String.valueOf(files.rename(source, destination));
    }
    files.rename(source, destination, Options.Rename.valueOf(option));
    return "done";
  }
}
