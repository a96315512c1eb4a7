import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.web.WebHdfsFileSystem;
import org.apache.hadoop.util.ToolRunner;
import org.slf4j.LoggerFactory;

/** Hadoop's client, for the tests in Python. */
public final class Client {
  private Client() {}

  public static void main(String[] unused) throws IOException {
    // The log binds to standard error at its first use, which must not be while a command's errors are captured.
    LoggerFactory.getLogger(Client.class);
    Calls.serve((name, arguments) -> switch (name) {
      case "suite" -> Suites.run(arguments.get(0), arguments.get(1), arguments.get(2));
      case "fs" -> shell(arguments);
      case "rename" -> rename(new Path(arguments.get(0)), new Path(arguments.get(1)), arguments.get(2));
      default -> throw new IllegalArgumentException(name);
    });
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
