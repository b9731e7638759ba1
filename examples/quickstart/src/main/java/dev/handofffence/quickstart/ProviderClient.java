package dev.handofffence.quickstart;

import dev.handofffence.quickstart.ChargeCard.Charge;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Calls the {@link ProviderServer} from a worker process. For a real provider, use one of the
 * clients in docs/guides/sending.md, which also stop a request that has been delayed.
 */
final class ProviderClient {

  /** The provider has refused the card, and has not charged it. */
  static final class CardDeclinedException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final URI server;

  ProviderClient(URI server) {
    this.server = server;
  }

  /** Charges a card, and returns the charge's ID. The key only serves to find the charge later. */
  String charge(UUID key, Charge charge)
      throws CardDeclinedException, IOException, InterruptedException {
    HttpResponse<String> response = post("/charge/" + key + "/" + charge.card());
    if (response.statusCode() == 402) {
      throw new CardDeclinedException();
    }
    return bodyOf(response);
  }

  /** Returns the IDs of the charges with this key. */
  List<String> find(UUID key) throws IOException, InterruptedException {
    return bodyOf(post("/find/" + key)).lines().toList();
  }

  /** Returns when the demo lets the worker continue. */
  void pass(Breakpoints.Point point) throws IOException, InterruptedException {
    bodyOf(post("/pass/" + point));
  }

  private HttpResponse<String> post(String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(server.resolve(path))
            .POST(BodyPublishers.noBody())
            .timeout(Duration.ofMinutes(5))
            .build();
    return http.send(request, BodyHandlers.ofString());
  }

  private static String bodyOf(HttpResponse<String> response) throws IOException {
    if (response.statusCode() != 200) {
      throw new IOException("HTTP " + response.statusCode() + " from " + response.uri());
    }
    return response.body();
  }
}
