import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Threads that work at once. */
final class Tasks {
  interface Step {
    void run() throws IOException;
  }

  private Tasks() {}

  /** Repeats each step in a thread of its own, at least once and until the time is over. Returns the steps a second. */
  static double rate(List<Step> steps, double seconds) throws InterruptedException, ExecutionException {
    long start = System.nanoTime();
    long end = start + (long) (seconds * 1e9);
    List<Callable<Long>> loops = new ArrayList<>();
    for (Step step : steps) {
      loops.add(() -> {
        long done = 0;
        do {
          step.run();
          done++;
        } while (System.nanoTime() < end);
        return done;
      });
    }
    ExecutorService pool = Executors.newFixedThreadPool(steps.size());
    try {
      long done = 0;
      for (Future<Long> loop : pool.invokeAll(loops)) {
        done += loop.get();
      }
      return done / ((System.nanoTime() - start) / 1e9);
    } finally {
      pool.shutdownNow();
    }
  }
}
