import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;

/** The calls of one client. It reads a data set, and changes only files that it has created. Those are empty. */
final class Workload {
  /** The Spotify mix, with the weights and the meaning of benches/load: a read asks where the data is. */
  private enum Operation {
    READ(6873),
    STATUS(1304),
    LIST(852),
    STATUS_OF_DIRECTORY(396),
    CREATE(270),
    RENAME(130),
    DELETE(75),
    SET_PERMISSION(51),
    LIST_FILE(49),
    MAKE_DIRECTORY(2);

    private final int weight;

    Operation(int weight) {
      this.weight = weight;
    }
  }

  private static final int WEIGHTS = Arrays.stream(Operation.values()).mapToInt(operation -> operation.weight).sum();
  private static final double ZIPF_EXPONENT = 0.99;
  /** A prime that scatters popular files over the directories. */
  private static final long STRIDE = 1_000_003;
  private static final AtomicInteger CLIENTS = new AtomicInteger();

  private final DataSet lake;
  private final FileSystem files;
  private final double[] popularity;
  private final Random random;
  private final Path home;
  private final List<Path> own = new ArrayList<>();
  private int names;

  private Workload(DataSet lake, double[] popularity, int seed) throws IOException {
    this.lake = lake;
    this.popularity = popularity;
    files = lake.side().files();
    random = new Random(seed);
    home = lake.side().path("work/client-" + CLIENTS.getAndIncrement());
    create();
  }

  /** Returns the calls a second. The workload is `spotify`, or one operation in lower case. */
  static double rate(DataSet lake, String workload, int clients, double seconds)
      throws IOException, InterruptedException, ExecutionException {
    Operation only = workload.equals("spotify") ? null : Operation.valueOf(workload.toUpperCase(Locale.ROOT));
    double[] popularity = new double[lake.count()];
    Arrays.setAll(popularity, rank -> Math.pow(rank + 1, -ZIPF_EXPONENT));
    Arrays.parallelPrefix(popularity, Double::sum);
    List<Tasks.Step> steps = new ArrayList<>();
    for (int number = 0; number < clients; number++) {
      Workload client = new Workload(lake, popularity, number);
      steps.add(() -> client.call(only == null ? client.draw() : only));
    }
    return Tasks.rate(steps, seconds);
  }

  private Operation draw() {
    int left = random.nextInt(WEIGHTS);
    for (Operation operation : Operation.values()) {
      left -= operation.weight;
      if (left < 0) {
        return operation;
      }
    }
    throw new AssertionError("what is drawn is below the sum of all weights");
  }

  private int popularFile() {
    int found = Arrays.binarySearch(popularity, random.nextDouble() * popularity[popularity.length - 1]);
    return (int) ((found < 0 ? -found - 1 : found) * STRIDE % lake.count());
  }

  private void call(Operation operation) throws IOException {
    int number = popularFile();
    Path file = lake.file(number);
    boolean right = switch (operation) {
      case READ -> files.getFileBlockLocations(file, 0, lake.bytes()).length == 1;
      case STATUS -> files.getFileStatus(file).getLen() == lake.bytes();
      case LIST -> files.listStatus(lake.directory(number)).length == lake.siblings(number);
      case STATUS_OF_DIRECTORY -> files.getFileStatus(lake.directory(number)).isDirectory();
      case LIST_FILE -> files.listStatus(file).length == 1;
      case MAKE_DIRECTORY -> files.mkdirs(newName());
      case CREATE -> create();
      case RENAME -> own.isEmpty() ? create() : rename(random.nextInt(own.size()));
      case DELETE -> own.isEmpty() ? create() : files.delete(own.remove(random.nextInt(own.size())), false);
      case SET_PERMISSION -> own.isEmpty() ? create() : setPermission(own.get(random.nextInt(own.size())));
    };
    Load.require(right, "answer to " + operation, lake.side().root());
  }

  private Path newName() {
    return new Path(home, "file-" + names++);
  }

  private boolean create() throws IOException {
    Path file = newName();
    files.create(file, false).close();
    return own.add(file);
  }

  private boolean rename(int place) throws IOException {
    Path destination = newName();
    return files.rename(own.set(place, destination), destination);
  }

  private boolean setPermission(Path file) throws IOException {
    files.setPermission(file, new FsPermission((short) (0600 | random.nextInt(0100))));
    return true;
  }
}
