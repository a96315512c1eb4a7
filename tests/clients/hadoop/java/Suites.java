import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSMainOperationsBaseTest;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileContextMainOperationsBaseTest;
import org.apache.hadoop.fs.FileContextTestHelper;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileSystemContractBaseTest;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.AbstractContractAppendTest;
import org.apache.hadoop.fs.contract.AbstractContractBulkDeleteTest;
import org.apache.hadoop.fs.contract.AbstractContractConcatTest;
import org.apache.hadoop.fs.contract.AbstractContractContentSummaryTest;
import org.apache.hadoop.fs.contract.AbstractContractCreateTest;
import org.apache.hadoop.fs.contract.AbstractContractDeleteTest;
import org.apache.hadoop.fs.contract.AbstractContractGetFileStatusTest;
import org.apache.hadoop.fs.contract.AbstractContractMkdirTest;
import org.apache.hadoop.fs.contract.AbstractContractOpenTest;
import org.apache.hadoop.fs.contract.AbstractContractRenameTest;
import org.apache.hadoop.fs.contract.AbstractContractSeekTest;
import org.apache.hadoop.fs.contract.AbstractContractSetTimesTest;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.apache.hadoop.tools.contract.AbstractContractDistCpTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Hadoop's contract suites, bound to a directory on any server. */
final class Suites {
  /** JUnit creates the suites, so the directory cannot be an argument. */
  private static Path root;

  private Suites() {}

  /** Runs a suite, or one method of it. Returns for each test "passed", or why it did not pass. */
  static Map<String, String> run(String suite, String method, String directory) throws ClassNotFoundException {
    root = new Path(directory);
    Class<?> tests = Class.forName("Suites$" + suite);
    var chosen = method.isEmpty() ? DiscoverySelectors.selectClass(tests) : DiscoverySelectors.selectMethod(tests, method);
    Map<String, String> outcomes = new TreeMap<>();
    TestExecutionListener listener = new TestExecutionListener() {
      @Override
      public void executionSkipped(TestIdentifier test, String reason) {
        outcomes.put(name(test), "skipped: " + reason);
      }

      @Override
      public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest() || result.getThrowable().isPresent()) {
          outcomes.put(name(test), result.getThrowable().map(Calls::trace).orElse("passed"));
        }
      }
    };
    LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(chosen).build(), listener);
    return outcomes;
  }

  private static String name(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof MethodSource method ? method.getMethodName() : test.getDisplayName();
  }

  /** Returns an instance of its own, because tests change the working directory. */
  private static FileSystem connect(Configuration settings) throws IOException {
    FileSystem files = FileSystem.newInstance(root.toUri(), settings);
    files.setWorkingDirectory(root);
    return files;
  }

  static final class Mkdir extends AbstractContractMkdirTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Rename extends AbstractContractRenameTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Delete extends AbstractContractDeleteTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class GetFileStatus extends AbstractContractGetFileStatusTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class ContentSummary extends AbstractContractContentSummaryTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Append extends AbstractContractAppendTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Concat extends AbstractContractConcatTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class SetTimes extends AbstractContractSetTimesTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Create extends AbstractContractCreateTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class BulkDelete extends AbstractContractBulkDeleteTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Open extends AbstractContractOpenTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class Seek extends AbstractContractSeekTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class DistCp extends AbstractContractDistCpTest {
    @Override
    protected AbstractFSContract createContract(Configuration settings) {
      return new Contract(settings, root);
    }
  }

  static final class FileSystemContract extends FileSystemContractBaseTest {
    @BeforeEach
    void open() throws IOException {
      Configuration settings = new Configuration();
      settings.set("fs.permissions.umask-mode", TEST_UMASK);
      fs = connect(settings);
    }

    @Override
    protected Path getTestBaseDir() {
      return new Path(root, "base");
    }

    @Override
    protected String getDefaultWorkingDirectory() {
      return root.toUri().getPath();
    }

    @Override
    protected boolean rootDirTestEnabled() {
      return false;
    }
  }

  static final class FSMainOperations extends FSMainOperationsBaseTest {
    FSMainOperations() {
      super(root.toUri().getPath());
    }

    @Override
    protected FileSystem createFileSystem() throws IOException {
      return connect(new Configuration());
    }
  }

  static final class FileContextMainOperations extends FileContextMainOperationsBaseTest {
    @BeforeEach
    @Override
    public void setUp() throws Exception {
      fc = FileContext.getFileContext(root.toUri(), new Configuration());
      fc.setWorkingDirectory(root.getParent());
      super.setUp();
    }

    @Override
    protected FileContextTestHelper createFileContextHelper() {
      return new FileContextTestHelper(root.toUri().getPath());
    }

    @Override
    protected boolean listCorruptedBlocksSupported() {
      return false;
    }
  }
}
