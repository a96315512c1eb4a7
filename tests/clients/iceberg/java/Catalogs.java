import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.iceberg.rest.RESTCatalog;

/** The clients of one test. They share a branch that no other test uses. */
final class Catalogs {
  private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String SERVER = System.getenv("SERVER_URL");
  private static final String REPOSITORY = System.getenv("REPOSITORY");
  private static final String CREDENTIAL = System.getenv("CREDENTIAL");

  private final String branch = "test-" + UUID.randomUUID();
  private final List<RESTCatalog> opened = new ArrayList<>();

  Catalogs() throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(URI.create(SERVER + "/api/v1/repositories/" + REPOSITORY + "/branches"))
        .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(CREDENTIAL.getBytes(StandardCharsets.UTF_8)))
        .header("Content-Type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"" + branch + "\", \"source\": \"main\"}"))
        .build();
    HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 201) {
      throw new IOException("the branch was not created: " + response.body());
    }
  }

  RESTCatalog open(String name, Map<String, String> more) {
    Map<String, String> properties = new HashMap<>(more);
    properties.put("uri", SERVER + "/iceberg");
    properties.put("credential", CREDENTIAL);
    properties.put("warehouse", REPOSITORY + "/" + branch);
    // The default needs Hadoop's classes.
    properties.put("io-impl", "org.apache.iceberg.aws.s3.S3FileIO");
    RESTCatalog catalog = new RESTCatalog();
    catalog.initialize(name, properties);
    opened.add(catalog);
    return catalog;
  }

  void close() throws IOException {
    for (RESTCatalog catalog : opened) {
      catalog.close();
    }
  }
}
