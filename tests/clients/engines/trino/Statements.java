import com.google.common.base.Throwables;
import io.trino.plugin.hive.HivePlugin;
import io.trino.plugin.iceberg.IcebergPlugin;
import io.trino.testing.StandaloneQueryRunner;
import io.trino.testing.TestingSession;

/** Runs a Trino server on the loopback address, and answers statements as sessions.py describes. */
void main() {
  PrintStream answers = System.out;
  System.setOut(System.err);
  var trino = new StandaloneQueryRunner(TestingSession.testSessionBuilder().build());
  trino.installPlugin(new IcebergPlugin());
  trino.installPlugin(new HivePlugin());

  Scanner statements = new Scanner(System.in);
  while (statements.hasNextLine()) {
    try {
      trino.execute(statements.nextLine()).forEach(row -> answers.println("row " + row.getField(0)));
      answers.println("done");
    } catch (RuntimeException error) {
      error.printStackTrace();
      answers.println("error " + Throwables.getCausalChain(error).toString().replace('\n', ' '));
    }
  }
  System.exit(0);
}
