// Appends a signed event and fetches its movement's certificate with the generated client.

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.FormatsApi;
import org.openapitools.client.api.RecordsApi;
import org.openapitools.client.api.StatementsApi;

public class Append {
  public static void main(String[] arguments) throws Exception {
    var client = new ApiClient();
    client.setBasePath(System.getenv("GATEWAY"));
    client.setBearerToken(System.getenv("TOKEN"));
    new StatementsApi(client).submitStatements(new File(arguments[1]), "final", null);
    var certificate = new FormatsApi(client).getCertificate(arguments[0], null, null, null, null, null);
    Files.copy(certificate.toPath(), Path.of(arguments[2]));
    System.out.println(new RecordsApi(client).getMovement(arguments[0], null).getRecord().getMrn());
  }
}
