package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Optional;

/**
 * The HTTP client that worker processes use to call {@link ProviderServer}. The client requests
 * charges and reports the progress of each attempt. It never retries a request.
 *
 * @param url the address of the server
 */
public record ProviderClient(String url) {

  /** The provider has certainly not charged, so the request may be repeated. */
  static final class NotChargedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotChargedException(String message) {
      super(message);
    }
  }

  /**
   * Charges the card.
   *
   * @param lastCheck runs after connecting, and throws to prevent the request
   */
  String charge(int payment, String key, LastCheck lastCheck) {
    reportPoint(payment, Point.IN_CONNECT);
    post(
        payment,
        "charge/" + key,
        () -> {
          lastCheck.verify();
          reportPoint(payment, Point.BEFORE_WRITE);
        });
    return reference(payment);
  }

  public Optional<String> lookup(int payment) {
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

  private boolean post(int payment, String path) {
    return post(payment, path, () -> {});
  }

  /**
   * Sends a POST request. Returns true for HTTP 200 and false for 404, and throws for any other
   * status.
   */
  private boolean post(int payment, String path, LastCheck beforeWrite) {
    URI uri =
        URI.create("%s/%s/%s/%s".formatted(url, ProcessHandle.current().pid(), payment, path));
    try {
      var request = (HttpURLConnection) uri.toURL().openConnection();
      request.setRequestMethod("POST");
      request.setDoOutput(true);
      request.setFixedLengthStreamingMode(1); // streaming disables the JDK's silent retry
      int status;
      try {
        OutputStream body = request.getOutputStream();
        beforeWrite.verify();
        body.write('\n');
        body.close();
        status = request.getResponseCode();
      } finally {
        request.disconnect();
      }
      if (status == 503) {
        throw new NotChargedException("HTTP 503 for " + path);
      } else if (status != 200 && status != 404) {
        throw new IOException("HTTP " + status + " for " + path);
      }
      return status == 200;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
