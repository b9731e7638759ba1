package dev.handofffence.internal.store;

import dev.handofffence.Amount;
import dev.handofffence.Outcome;
import dev.handofffence.TransferStatus;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The content of a {@link TransferStatus}. The IDs are as the bank has quoted them. */
public sealed interface BankStatus {

  /** The status of one transfer. */
  record Transfer(
      String providerKey, Outcome<?> outcome, @Nullable Amount amount, @Nullable String file)
      implements BankStatus {}

  /** The status of a whole file. */
  sealed interface OfFile extends BankStatus {
    String file();
  }

  /** The bank has the file. */
  record Accepted(String file, Duration timeout) implements OfFile {}

  /** The bank has refused the file or a copy. */
  record Rejected(String file, String code) implements OfFile {}

  static BankStatus of(TransferStatus status) {
    return (BankStatus) ((Supplier<?>) status).get();
  }
}
