import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.TreeMap;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Suite FILE METHOD: runs Tables and Views, and writes each test's outcome to the file. An empty METHOD means all. */
public final class Suite implements TestExecutionListener {
  private final Map<String, String> outcomes = new TreeMap<>();

  public static void main(String[] arguments) throws IOException {
    String method = arguments[1];
    PostDiscoveryFilter chosen = test ->
        FilterResult.includedIf(method.isEmpty() || test.getSource().map(Suite::name).orElse("").endsWith("." + method));
    Suite suite = new Suite();
    LauncherFactory.create().execute(
        LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(Tables.class), DiscoverySelectors.selectClass(Views.class))
            .filters(chosen)
            .build(),
        suite);
    new ObjectMapper().writeValue(new File(arguments[0]), suite.outcomes);
    System.exit(0);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (test.isTest() || result.getThrowable().isPresent()) {
      // The runs of a test with parameters are numbered.
      String run = test.getUniqueIdObject().getLastSegment().getValue();
      String name = test.getSource().map(Suite::name).orElse(run) + (run.startsWith("#") ? run : "");
      outcomes.put(name, switch (result.getStatus()) {
        case SUCCESSFUL -> "passed";
        case ABORTED -> "skipped";
        case FAILED -> trace(result.getThrowable().orElseThrow());
      });
    }
  }

  private static String name(TestSource source) {
    return source instanceof MethodSource test ? test.getClassName() + "." + test.getMethodName() : source.toString();
  }

  private static String trace(Throwable error) {
    StringWriter text = new StringWriter();
    error.printStackTrace(new PrintWriter(text));
    return text.toString();
  }
}
