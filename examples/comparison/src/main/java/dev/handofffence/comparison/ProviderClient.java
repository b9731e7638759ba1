package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Optional;

/**
 * The HTTP client that worker processes use to call {@link ProviderServer}. The client requests
 * charges and reports the progress of each attempt. It never retries a request.
 */
record ProviderClient(String url) {

  String charge(int payment, String key) {
    reportPoint(payment, Point.IN_SEND);
    post(payment, "charge/" + key);
    return reference(payment);
  }

  Optional<String> lookup(int payment) {
    return post(payment, "lookup") ? Optional.of(reference(payment)) : Optional.empty();
  }

  /**
   * Reports that an attempt has reached the given step, such as the start of the send. The server
   * may inject a fault before it responds.
   */
  void reportPoint(int payment, Point point) {
    post(payment, "reach/" + point);
  }

  void reportDecision(int payment, String decision) {
    post(payment, "decided/" + decision);
  }

  void reportAttemptFinished(int payment) {
    post(payment, "finished");
  }

  private static String reference(int payment) {
    return "ch_" + payment;
  }

  /**
   * Sends a POST request. Returns true for HTTP 200 and false for 404, and throws for any other
   * status.
   */
  private boolean post(int payment, String path) {
    try {
      var request =
          (HttpURLConnection) URI.create(url + "/" + payment + "/" + path).toURL().openConnection();
      request.setRequestMethod("POST");
      request.setDoOutput(true);
      request.setFixedLengthStreamingMode(0); // streaming disables the JDK's silent retry
      request.getOutputStream().close();
      int status = request.getResponseCode();
      request.disconnect();
      if (status != 200 && status != 404) {
        throw new IOException("HTTP " + status + " for " + path);
      }
      return status == 200;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
