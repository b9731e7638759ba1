package dev.handofffence;

import dev.handofffence.internal.validation.LostResponses;
import java.util.function.Function;

/** The handoff that a {@link ProviderAdapter} gets. It marks mappings as those of an adapter. */
record AdapterHandoff<R>(Handoff<Void, R> handoff) implements Handoff<Void, R> {

  @Override
  public Handoff<Void, R> in(Transaction transaction) {
    return new AdapterHandoff<>(handoff.in(transaction));
  }

  @Override
  public Handoff<Void, R> ifDenied(WorkExit.NoEffect<R> exit) {
    return new AdapterHandoff<>(handoff.ifDenied(exit));
  }

  @Override
  public <X extends Exception> Handoff<Void, R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    return new AdapterHandoff<>(
        handoff.ifThrown(type, new LostResponses.OfAdapter<X, WorkExit<R>>(exit)));
  }

  @Override
  public Handoff<Void, R> reference(Function<? super R, String> reference) {
    return new AdapterHandoff<>(handoff.reference(reference));
  }

  @Override
  public WorkExit<R> thenSend(SendWith<Void, R> send) {
    return handoff.thenSend(send);
  }
}
