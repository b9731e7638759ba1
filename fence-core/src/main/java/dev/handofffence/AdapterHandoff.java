package dev.handofffence;

import dev.handofffence.internal.validation.LostResponses;
import java.util.function.Function;

/**
 * The handoff that a {@link ProviderAdapter} gets. It wraps the adapter's {@code ifThrown}
 * mappings, so that the library can tell them from the application's. An adapter can know that a
 * connection was lost before its request was sent, so only its mappings may report no effect after
 * a lost connection (see {@link Handoff#ifThrown}).
 */
record AdapterHandoff<R>(Handoff<R> handoff) implements Handoff<R> {

  @Override
  public Handoff<R> in(Transaction transaction) {
    return new AdapterHandoff<>(handoff.in(transaction));
  }

  @Override
  public Handoff<R> ifDenied(WorkExit.NoEffect<R> exit) {
    return new AdapterHandoff<>(handoff.ifDenied(exit));
  }

  @Override
  public <X extends Exception> Handoff<R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    return new AdapterHandoff<>(
        handoff.ifThrown(type, new LostResponses.OfAdapter<X, WorkExit<R>>(exit)));
  }

  @Override
  public Handoff<R> reference(Function<? super R, String> reference) {
    return new AdapterHandoff<>(handoff.reference(reference));
  }

  @Override
  public WorkExit<R> thenSend(Send<R> send) {
    return handoff.thenSend(send);
  }
}
