package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests how {@link FakeProvider} deduplicates calls by idempotency key and simulates failures. */
final class FakeProviderTest {

  /**
   * Numbers the responses from 1, so that a replayed response can be distinguished from a new one.
   */
  private final AtomicInteger responses = new AtomicInteger();

  private final UUID key = UUID.randomUUID();

  @Test
  void repeatedKey_returnsTheOriginalResponse() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    assertThat(provider.call(key)).isEqualTo(1);
    assertThat(provider.call(key)).isEqualTo(1);
    assertThat(provider.call(UUID.randomUUID())).isEqualTo(2);
    assertThat(provider.calls()).hasSize(3);
    assertThat(provider.effects()).hasSize(2);
  }

  @Test
  void unkeyedProvider_hasAnEffectForEachCall() {
    FakeProvider<Integer> provider = FakeProvider.unkeyed(responses::incrementAndGet);
    assertThat(provider.call(key) + provider.call(key)).isEqualTo(1 + 2);
    assertThat(provider.effects()).containsExactly(key, key);
  }

  @Test
  void queuedFailures_applyInOrder() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    provider.failBefore(new UnsupportedOperationException());
    provider.dropResponse();
    assertThatThrownBy(() -> provider.call(key)).isInstanceOf(UnsupportedOperationException.class);
    assertThat(provider.effects()).isEmpty();
    assertThatThrownBy(() -> provider.call(key)).isInstanceOf(IllegalStateException.class);
    assertThat(provider.effects()).containsExactly(key);
    assertThat(provider.call(key)).isEqualTo(1);
  }

  @Test
  void key_expiresADayAfterItsFirstUse() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    provider.call(key);
    provider.advance(Duration.ofHours(23));
    assertThat(provider.call(key)).isEqualTo(1);
    provider.advance(Duration.ofHours(1));
    assertThat(provider.call(key)).isEqualTo(2);
  }

  @Test
  void storedErrors_areReplayed() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    UUID charged = UUID.randomUUID();
    provider.reject(new IOException("402"));
    provider.failAfter(new IOException("500"));
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> provider.call(key)).hasMessage("402");
      assertThatThrownBy(() -> provider.call(charged)).hasMessage("500");
    }
    assertThat(provider.effects()).containsExactly(charged);
  }

  @Test
  void sameKeyWithDifferentParameters_throws() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    provider.callWith(key, "visa");
    assertThatThrownBy(() -> provider.callWith(key, "amex"))
        .hasMessageContaining("different parameters");
    assertThat(provider.callWith(key, "visa")).isEqualTo(1);
  }

  @Test
  void callWithoutKey_isNeverDeduplicated() {
    FakeProvider<Integer> provider = FakeProvider.returning(responses::incrementAndGet);
    provider.failBefore(new IOException());
    assertThatThrownBy(provider::call).isInstanceOf(IOException.class);
    assertThat(provider.call() + provider.call()).isEqualTo(1 + 2);
  }

  @Test
  void voidProvider_returnsNull() {
    FakeProvider<Void> provider = FakeProvider.returning(() -> null);
    assertThat(provider.call(key)).isNull();
    assertThat(provider.effects()).containsExactly(key);
  }
}
