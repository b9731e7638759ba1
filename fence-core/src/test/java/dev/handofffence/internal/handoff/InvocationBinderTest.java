package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.internal.store.StoreIdentity;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodHandles.Lookup;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Tests that only the worker can create invocations. They are created through {@link
 * InvocationBinder}, which requires a {@link Lookup} as proof of the calling class. The restriction
 * therefore also holds on the class path, where internal packages are accessible.
 */
class InvocationBinderTest {

  private static final StoreIdentity STORE =
      new StoreIdentity(UUID.randomUUID(), UUID.randomUUID());

  @Test
  void applicationLookup_isRejected() {
    assertRejected(MethodHandles.lookup());
  }

  @Test
  void forgedWorkerLookup_isRejected() throws Exception {
    Class<?> invoker = Class.forName("dev.handofffence.internal.attempt.Invoker");
    assertRejected(MethodHandles.lookup().in(invoker));
    assertRejected(MethodHandles.publicLookup().in(invoker));
  }

  private static void assertRejected(Lookup caller) {
    assertThatThrownBy(() ->
            InvocationBinder.open(
                caller,
                STORE,
                FenceSettings.of(new PGSimpleDataSource(), Set.of()),
                new CommitVerifier(new PGSimpleDataSource(), STORE)))
        .isInstanceOf(IllegalCallerException.class);
  }
}
