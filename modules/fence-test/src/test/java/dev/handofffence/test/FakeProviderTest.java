package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class FakeProviderTest {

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
    assertThat(provider.call(key) + provider.call(key)).isEqualTo(3);
    assertThat(provider.effects()).containsExactly(key, key);
  }

  @Test
  void scheduledFailures_applyInOrder() {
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
  void voidProvider_returnsNull() {
    FakeProvider<Void> provider = FakeProvider.returning(() -> null);
    assertThat(provider.call(key)).isNull();
    assertThat(provider.effects()).containsExactly(key);
  }
}
