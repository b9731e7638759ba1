package shop;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** An HTTP client for a local shop. */
record ShopClient(int port) {

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return HTTP.send(request(path).build(), BodyHandlers.ofString());
  }

  HttpResponse<String> post(String path) throws IOException, InterruptedException {
    return HTTP.send(request(path).POST(BodyPublishers.noBody()).build(), BodyHandlers.ofString());
  }

  HttpResponse<String> webhook(String event, String signature)
      throws IOException, InterruptedException {
    HttpRequest request =
        request("/stripe/webhook")
            .headers("Content-Type", "application/json", "Stripe-Signature", signature)
            .POST(BodyPublishers.ofString(event))
            .build();
    return HTTP.send(request, BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://localhost:" + port + path))
        .timeout(Duration.ofMinutes(2));
  }
}
