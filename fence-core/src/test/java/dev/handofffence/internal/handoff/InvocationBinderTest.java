package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.TransactionOutcome;
import dev.handofffence.internal.store.StoreIdentity;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodHandles.Lookup;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * On the class path, where these tests run, every public class can be named: the binder is shut.
 */
class InvocationBinderTest {

  private static final StoreIdentity STORE =
      new StoreIdentity(UUID.randomUUID(), UUID.randomUUID());

  @Test
  void anApplicationsLookup_opensNothing() {
    assertIsShutTo(MethodHandles.lookup());
  }

  @Test
  void lookupThatAnApplicationHasTurnedToThePump_opensNothing() throws Exception {
    Class<?> pump = Class.forName("dev.handofffence.internal.worker.Invoker");
    assertIsShutTo(MethodHandles.lookup().in(pump));
    assertIsShutTo(MethodHandles.publicLookup().in(pump));
  }

  private static void assertIsShutTo(Lookup caller) {
    assertThatThrownBy(
            () ->
                InvocationBinder.open(
                    caller,
                    STORE,
                    FenceSettings.of(new PGSimpleDataSource(), Set.of()),
                    transaction -> TransactionOutcome.COMMITTED))
        .isInstanceOf(IllegalCallerException.class);
  }
}
