import java.io.IOException;
import java.util.Map;
import org.apache.iceberg.rest.RESTCatalog;
import org.apache.iceberg.view.ViewCatalogTests;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Iceberg's tests of views. */
final class Views extends ViewCatalogTests<RESTCatalog> {
  /** The tests expect these settings of the client. */
  private static final Map<String, String> SETTINGS = Map.of(
      "view-default.key1", "catalog-default-key1",
      "view-default.key2", "catalog-default-key2",
      "view-default.key3", "catalog-default-key3",
      "view-override.key3", "catalog-override-key3",
      "view-override.key4", "catalog-override-key4");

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
  protected RESTCatalog tableCatalog() {
    return catalog;
  }

  @Override
  protected boolean requiresNamespaceCreate() {
    return true;
  }

  @Override
  protected boolean supportsServerSideRetry() {
    return true;
  }

  @Override
  protected boolean overridesRequestedLocation() {
    return true;
  }
}
