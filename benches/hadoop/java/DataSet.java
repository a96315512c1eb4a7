import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.hadoop.fs.Path;

/** Files of one size, in directories of a hundred. No two pieces of their content are the same. */
record DataSet(Load.Side side, String name, int count, long bytes) {
  private static final int PER_DIRECTORY = 100;
  private static final byte[] PIECE = new byte[1 << 20];
  /** Goes on from turn to turn, so that short turns do not all read the first files. */
  private static final AtomicInteger NEXT_READ = new AtomicInteger();

  static {
    new Random(1).nextBytes(PIECE);
  }

  Path directory(int number) {
    return side.path(name + "/directory-" + number / PER_DIRECTORY);
  }

  Path file(int number) {
    return new Path(directory(number), "file-" + number);
  }

  /** Returns how many files the directory of this file has. */
  int siblings(int number) {
    return Math.min(PER_DIRECTORY, count - number / PER_DIRECTORY * PER_DIRECTORY);
  }

  /** Writes all files, and returns the bytes a second. */
  double write(int tasks) throws InterruptedException, ExecutionException {
    AtomicInteger next = new AtomicInteger();
    Tasks.Step step = () -> {
      for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
        try (OutputStream output = side.files().create(file(number))) {
          content(number, output);
        }
      }
    };
    return Tasks.rate(Collections.nCopies(tasks, step), 0) / tasks * count * bytes;
  }

  /** Reads whole files in turn and checks them. Returns the bytes a second. */
  double read(int tasks, double seconds) throws IOException, InterruptedException, ExecutionException {
    long[] checksums = new long[count];
    for (int number = 0; number < count; number++) {
      CheckedOutputStream output = new CheckedOutputStream(OutputStream.nullOutputStream(), new CRC32C());
      content(number, output);
      checksums[number] = output.getChecksum().getValue();
    }
    List<Tasks.Step> steps = new ArrayList<>();
    for (int task = 0; task < tasks; task++) {
      byte[] buffer = new byte[PIECE.length];
      steps.add(() -> {
        int number = NEXT_READ.getAndIncrement() % count;
        Load.require(checksum(file(number), buffer) == checksums[number], "content", file(number));
      });
    }
    return Tasks.rate(steps, seconds) * bytes;
  }

  private long checksum(Path file, byte[] buffer) throws IOException {
    CRC32C checksum = new CRC32C();
    try (InputStream input = side.files().open(file)) {
      for (int length = input.read(buffer); length >= 0; length = input.read(buffer)) {
        checksum.update(buffer, 0, length);
      }
    }
    return checksum.getValue();
  }

  private void content(int number, OutputStream output) throws IOException {
    for (long offset = 0; offset < bytes; offset += PIECE.length) {
      int length = (int) Math.min(PIECE.length, bytes - offset);
      byte[] stamp = ByteBuffer.allocate(12).putInt(number).putLong(offset).array();
      int stamped = Math.min(stamp.length, length);
      output.write(stamp, 0, stamped);
      output.write(PIECE, stamped, length - stamped);
    }
  }
}
