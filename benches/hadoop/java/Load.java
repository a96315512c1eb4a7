import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;

/** Puts load on file systems. The first argument of each call names a side, which `connect` has made. */
public final class Load {
  /** A directory on a file system. */
  record Side(FileSystem files, Path root) {
    Path path(String name) {
      return new Path(root, name);
    }
  }

  private static final Map<String, Side> SIDES = new HashMap<>();

  private Load() {}

  static void main() throws IOException {
    Calls.serve((name, words) -> {
      Side side = SIDES.get(words.get(0));
      return switch (name) {
        case "connect" -> connect(words.get(0), new Path(words.get(1)), words.subList(2, words.size()));
        case "fill" -> dataSet(side, words).write(Integer.parseInt(words.get(4)));
        case "read" -> dataSet(side, words).read(Integer.parseInt(words.get(4)), Double.parseDouble(words.get(5)));
        case "calls" -> Workload.rate(dataSet(side, words), words.get(4), Integer.parseInt(words.get(5)), Double.parseDouble(words.get(6)));
        case "rename" -> rename(side, words.get(1), words.get(2));
        case "files" -> side.files().getContentSummary(side.path(words.get(1))).getFileCount();
        case "list" -> side.files().listStatus(side.path(words.get(1))).length;
        case "list_in_batches" -> count(side.files().listStatusIterator(side.path(words.get(1))));
        default -> throw new IllegalArgumentException(name);
      };
    });
  }

  static void require(boolean holds, String what, Path path) {
    if (!holds) {
      throw new IllegalStateException("wrong " + what + ": " + path);
    }
  }

  private static DataSet dataSet(Side side, List<String> words) {
    return new DataSet(side, words.get(1), Integer.parseInt(words.get(2)), Long.parseLong(words.get(3)));
  }

  /** Each setting is NAME=VALUE. */
  private static boolean connect(String name, Path root, List<String> settings) throws IOException {
    Configuration configuration = new Configuration();
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      configuration.set(parts[0], parts[1]);
    }
    Side replaced = SIDES.put(name, new Side(FileSystem.newInstance(root.toUri(), configuration), root));
    if (replaced != null) {
      replaced.files().close();
    }
    return true;
  }

  /** Returns the seconds that it took. */
  private static double rename(Side side, String source, String destination) throws IOException {
    long start = System.nanoTime();
    require(side.files().rename(side.path(source), side.path(destination)), "rename", side.path(source));
    return (System.nanoTime() - start) / 1e9;
  }

  private static long count(RemoteIterator<?> items) throws IOException {
    long count = 0;
    for (; items.hasNext(); items.next()) {
      count++;
    }
    return count;
  }
}
