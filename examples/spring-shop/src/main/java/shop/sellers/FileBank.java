package shop.sellers;

import dev.handofffence.okhttp.SendChecks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** The client of a bank that takes files, executes every line, and names its IDs the next day. */
@Component
@ConditionalOnProperty("bank.files-url")
class FileBank {

  /** Refuses what the bank's format does not allow, as a library for SEPA files does. */
  record Line(String endToEndId, String iban, long cents) {
    Line {
      if (!iban.matches("\\S{1,34}")) {
        throw new IllegalArgumentException("An IBAN has 1 to 34 characters, and no spaces");
      }
    }
  }

  record Status(
      String id, String fileId, String endToEndId, long cents, String status, String reason) {}

  private record PaymentFile(String id, List<Line> lines) {}

  private static final JsonMapper JSON = JsonMapper.shared();

  private final String url;
  private final OkHttpClient http;

  FileBank(@Value("${bank.files-url}") String url, @Value("${bank.timeout}") Duration timeout) {
    this.url = url;
    this.http = SendChecks.install(new OkHttpClient.Builder().readTimeout(timeout)).build();
  }

  /** Returns the HTTP status. Lets exceptions propagate, because the bank may have the file. */
  int upload(String fileId, List<Line> lines) throws IOException {
    byte[] file = JSON.writeValueAsBytes(new PaymentFile(fileId, lines));
    RequestBody body = RequestBody.create(file, MediaType.get("application/json"));
    try (Response response =
        http.newCall(new Request.Builder().url(url + "/files").post(body).build()).execute()) {
      return response.code();
    }
  }

  List<Status> find(String endToEndId) throws IOException {
    return statuses("endToEndId=" + endToEndId);
  }

  /** Returns the latest status of each transfer that has changed since the given time. */
  List<Status> statusesSince(Instant time) throws IOException {
    return statuses("since=" + time);
  }

  private List<Status> statuses(String query) throws IOException {
    Request request = new Request.Builder().url(url + "/statuses?" + query).build();
    try (Response response = http.newCall(request).execute()) {
      if (response.code() != 200) { // a failed search must not look like an empty one
        throw new IOException("The bank answered a search with " + response.code());
      }
      return List.of(
          JSON.readValue(Objects.requireNonNull(response.body()).bytes(), Status[].class));
    }
  }
}
