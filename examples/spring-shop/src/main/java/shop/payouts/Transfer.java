package shop.payouts;

import dev.handofffence.Evidence;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A transfer as the bank describes it in responses, searches and events.
 *
 * @param id the bank's ID, which the library calls the reference
 * @param clientKey the job's provider key, or null if no job made the transfer. The bank stores it,
 *     but does not check whether it has seen it before.
 */
record Transfer(String id, @Nullable UUID clientKey, String status) {

  /** A transfer that is still processing after this time needs an operator. */
  static final Duration TIMEOUT = Duration.ofDays(5);

  Evidence<String> evidence() {
    return switch (status) {
      case "processing" -> Evidence.pending(id, TIMEOUT);
      case "paid" -> Evidence.applied(id).reference(id);
      case "rejected" -> Evidence.rejected(status, id);
      case "returned" -> Evidence.reversed(status, id);
      default -> Evidence.unknown();
    };
  }
}
