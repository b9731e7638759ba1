package shop;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** An HTTP client for the provider. Its timeout is shorter than the lease duration. */
@Component
final class HttpPaymentProvider implements PaymentProvider {

  private static final int DECLINED = 402;

  private final HttpClient client =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
  private final URI charges;

  HttpPaymentProvider(@Value("${bank.url:http://localhost:8090}") String bank) {
    this.charges = URI.create(bank + "/charges");
  }

  @Override
  public String charge(UUID key, Charge charge)
      throws CardDeclined, IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(charges)
            .timeout(Duration.ofSeconds(10))
            .header("Idempotency-Key", key.toString())
            .POST(BodyPublishers.ofString(String.valueOf(charge.cents())))
            .build();
    HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
    if (response.statusCode() == DECLINED) {
      throw new CardDeclined();
    } else if (response.statusCode() != 200) {
      throw new IOException("The provider responded with " + response.statusCode());
    }
    return response.body();
  }
}
