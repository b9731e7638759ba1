package dev.handofffence;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.internal.store.BankStatus.Accepted;
import dev.handofffence.internal.store.BankStatus.Rejected;
import dev.handofffence.internal.store.BankStatus.Transfer;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.Objects;

/**
 * What a bank says about one transfer or one whole file, for {@link WorkQueue#reportStatuses}
 * (protocol section 5).
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public sealed interface TransferStatus permits DefaultTransferStatus {

  /**
   * Creates the status of one transfer.
   *
   * @param providerKey the job's {@linkplain Work#providerKey key} as the bank quotes it, with or
   *     without hyphens. If this is no such key, the outcome's reference must find the job.
   * @param outcome with the bank's ID of the transfer. One without a reference, such as {@link
   *     Outcome#unknown}, is not applied. A result is not stored.
   * @return the status
   */
  static TransferStatus of(String providerKey, Outcome<?> outcome) {
    Objects.requireNonNull(providerKey, "providerKey");
    Objects.requireNonNull(outcome, "outcome");
    return new DefaultTransferStatus(new Transfer(providerKey, outcome, null, null));
  }

  /**
   * Says that the bank has a file, also if its upload got no answer. Its members are then pending,
   * as after {@link Outcome#accepted}.
   *
   * @param fileId the ID that {@code sendBatch} has issued
   * @param timeout by when, from now, the bank reports every outcome; 1 second to 366 days. A later
   *     status extends the wait of the members that were accepted without an ID, unless it repeats
   *     the length of an earlier timeout.
   * @return the status
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the timeout is out of range
   */
  static TransferStatus fileAccepted(String fileId, Duration timeout) {
    Arguments.between("timeout", timeout, Duration.ofSeconds(1), Duration.ofDays(366));
    return new DefaultTransferStatus(
        new Accepted(Objects.requireNonNull(fileId, "fileId"), timeout));
  }

  /**
   * Says that the bank has refused a file. That is a decline of each member, which is never final,
   * because the bank may have refused only a copy.
   *
   * @param fileId the ID that {@code sendBatch} has issued
   * @param code the reason, as for {@link Outcome#rejected(String)}
   * @return the status
   */
  static TransferStatus fileRejected(String fileId, String code) {
    String checked = Outcome.rejected(code).rejectionCode().orElseThrow();
    return new DefaultTransferStatus(
        new Rejected(Objects.requireNonNull(fileId, "fileId"), checked));
  }

  /**
   * Adds the amount of a transfer, which is compared with the job's as in a settlement report.
   *
   * @param booked the amount that was paid or has come back
   * @return a copy with this amount
   * @throws FenceException {@link Problem#INVALID_REQUEST} if this is the status of a whole file
   */
  @CheckReturnValue
  TransferStatus amount(Amount booked);

  /**
   * Names the file that has carried a transfer, so that a final decline also ends a retry at once.
   *
   * @param fileId the ID that {@code sendBatch} has issued, as the bank quotes it
   * @return a copy with this file
   * @throws FenceException {@link Problem#INVALID_REQUEST} if this is the status of a whole file
   */
  @CheckReturnValue
  TransferStatus inFile(String fileId);
}
