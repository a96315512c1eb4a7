import java.io.IOException;
import java.util.Map;
import org.apache.iceberg.catalog.CatalogTests;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.rest.RESTCatalog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Iceberg's tests of namespaces and tables. */
final class Tables extends CatalogTests<RESTCatalog> {
  /** The tests expect these settings of the client. */
  private static final Map<String, String> SETTINGS = Map.of(
      "table-default.default-key1", "catalog-default-key1",
      "table-default.default-key2", "catalog-default-key2",
      "table-default.override-key3", "catalog-default-key3",
      "table-override.override-key3", "catalog-override-key3",
      "table-override.override-key4", "catalog-override-key4");

  private Catalogs catalogs;
  private RESTCatalog catalog;

  @BeforeEach
  void open() throws IOException, InterruptedException {
    catalogs = new Catalogs();
    catalog = catalogs.open("braid", SETTINGS);
  }

  @AfterEach
  void close() throws IOException {
    catalogs.close();
  }

  @Override
  protected RESTCatalog catalog() {
    return catalog;
  }

  @Override
  protected RESTCatalog initCatalog(String name, Map<String, String> properties) {
    return catalogs.open(name, properties);
  }

  /** Braid refuses a location that it has not chosen, so the tests ask for none. */
  @Override
  protected String baseTableLocation(TableIdentifier table) {
    return null;
  }

  @Override
  protected boolean requiresNamespaceCreate() {
    return true;
  }

  @Override
  protected boolean supportsNestedNamespaces() {
    return true;
  }

  @Override
  protected boolean supportsServerSideRetry() {
    return true;
  }

  @Override
  protected boolean supportsVariant() {
    return true;
  }

  @Override
  protected boolean overridesRequestedLocation() {
    return true;
  }
}
