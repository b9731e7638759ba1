package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.List;

/**
 * The HTTP client that worker processes use to call {@link ProviderServer}. The client requests
 * charges and reports the progress of each attempt. It never retries a request.
 *
 * @param url the address of the server
 */
public record ProviderClient(String url) {

  static final String ANSWER_HEADER = "Answer";

  /** The provider has certainly not charged, so the request may be repeated. */
  static final class NotChargedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotChargedException(String message) {
      super(message);
    }
  }

  /**
   * Charges the card, and returns the charge's reference.
   *
   * @param lastCheck runs after connecting, and throws to prevent the request
   */
  String charge(int payment, String key, LastCheck lastCheck) {
    reportPoint(payment, Point.IN_CONNECT);
    return post(
            payment,
            "charge/" + key,
            () -> {
              lastCheck.verify();
              reportPoint(payment, Point.BEFORE_WRITE);
            })
        .get(0);
  }

  /** Returns the references of the charges that the provider lists for a payment. */
  public List<String> lookup(int payment) {
    return post(payment, "lookup");
  }

  /** Returns whether this payment's provider says that its lookup lags. */
  boolean statesLag(int payment) {
    return Boolean.parseBoolean(post(payment, "lags").get(0));
  }

  /**
   * Reports that an attempt has reached the given step, such as the start of the send. The server
   * may inject a fault before it responds.
   */
  void reportPoint(int payment, Point point) {
    post(payment, "reach/" + point);
  }

  void reportAttemptFinished(int payment) {
    post(payment, "finished");
  }

  private List<String> post(int payment, String path) {
    return post(payment, path, () -> {});
  }

  /**
   * Sends a POST request. Returns the values of the answer for HTTP 200, and throws for any other
   * status.
   */
  private List<String> post(int payment, String path, LastCheck beforeWrite) {
    URI uri =
        URI.create("%s/%s/%s/%s".formatted(url, ProcessHandle.current().pid(), payment, path));
    try {
      var request = (HttpURLConnection) uri.toURL().openConnection();
      request.setRequestMethod("POST");
      request.setDoOutput(true);
      request.setFixedLengthStreamingMode(1); // streaming disables the JDK's silent retry
      int status;
      List<String> answer;
      try {
        OutputStream body = request.getOutputStream();
        beforeWrite.verify();
        body.write('\n');
        body.close();
        status = request.getResponseCode();
        answer = request.getHeaderFields().getOrDefault(ANSWER_HEADER, List.of());
      } finally {
        request.disconnect();
      }
      if (status == 503) {
        throw new NotChargedException("HTTP 503 for " + path);
      } else if (status != 200) {
        throw new IOException("HTTP " + status + " for " + path);
      }
      return answer;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
