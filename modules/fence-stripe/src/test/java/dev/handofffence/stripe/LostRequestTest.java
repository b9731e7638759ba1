package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.stripe.exception.ApiConnectionException;
import dev.handofffence.Effect;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A read that gets no response is repeated by the daily check, but a payment never is. */
@Tag("slow")
class LostRequestTest extends StripeFixture {

  private final AtomicInteger requests = new AtomicInteger();
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
  @TempDir private Path directory;

  @AfterEach
  void endHangingRequests() {
    testEnded.complete(null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"refused", "reset", "timeout"})
  void dailyCheck_survivesOneLostRequest(String fault, DataSource database) throws IOException {
    pay("pm_card_visa");

    check(database, failing("/pi_1", fault, 1));

    assertThat(requests).hasValue(2);
  }

  @Test
  void dailyCheck_givesUpAfterThreeTries(DataSource database) {
    pay("pm_card_visa");

    assertThatThrownBy(() -> check(database, failing("/pi_1", "refused", 100)))
        .hasCauseInstanceOf(ApiConnectionException.class);
    assertThat(requests).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"refused", "reset", "timeout"})
  void payment_isNotRepeatedWithinItsAttempt(String fault) {
    worker.register(charges(CHARGE, failing("/payment_intents", fault, 1)));

    pay("pm_card_visa");

    assertThat(requests).hasValue(1);
    assertThat(job(CHARGE).effect()).isNotEqualTo(Effect.YES);
  }

  private StripeAccount failing(String path, String fault, int times) {
    OkHttpClient http =
        new OkHttpClient.Builder()
            .addInterceptor(chain -> {
              if (!chain.request().url().encodedPath().endsWith(path)
                  || requests.incrementAndGet() > times) {
                return chain.proceed(chain.request());
              } else if (fault.equals("timeout")) {
                testEnded.join();
              }
              throw fault.equals("refused") ? new ConnectException() : new SocketException();
            })
            .build();
    return account.httpClient(http).timeout(Duration.ofSeconds(3));
  }

  /** The report is empty, so the check asks Stripe about the payment. */
  private void check(DataSource database, StripeAccount flaky) throws IOException {
    String header = String.join(",", StripeSettlements.columns());
    StripeSettlements.of(WorkOperator.of(database), flaky, List.of(charges(CHARGE, flaky)))
        .applyReport(
            Files.writeString(directory.resolve("report.csv"), header),
            Instant.EPOCH,
            Instant.parse("9999-01-01T00:00:00Z"),
            AuditInfo.reason("daily"));
  }
}
