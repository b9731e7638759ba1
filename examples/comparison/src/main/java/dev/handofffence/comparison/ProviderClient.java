package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Optional;

/** The client of {@link ProviderServer} that all strategies share. It never repeats a request. */
record ProviderClient(String url) {

  String charge(int payment, String key) {
    reach(payment, Point.IN_SEND);
    post(payment, "charge/" + key);
    return reference(payment);
  }

  Optional<String> lookup(int payment) {
    return post(payment, "lookup") ? Optional.of(reference(payment)) : Optional.empty();
  }

  void reach(int payment, Point point) {
    post(payment, "reach/" + point);
  }

  void decided(int payment, String decision) {
    post(payment, "decided/" + decision);
  }

  void finished(int payment) {
    post(payment, "finished");
  }

  private static String reference(int payment) {
    return "ch_" + payment;
  }

  /** Returns false for HTTP 404. */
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
