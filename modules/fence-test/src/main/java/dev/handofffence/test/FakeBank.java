package dev.handofffence.test;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.Provisional;
import dev.handofffence.TransferStatus;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A fake bank for {@code sendBatch}. It executes every line of every file, and lists a transfer
 * only a day later, when {@link TestWorker#advance} has moved its clock. Thread-safe.
 *
 * <pre>{@code
 * FakeBank bank = FakeBank.listingAll();
 * // in the call:       bank.upload(fileId, amountsByProviderKey);
 * // in the reconciler: return bank.find(job.providerKey());
 * worker.advance(Duration.ofDays(1));
 * queue.reportStatuses(PAYOUT, Set.of("AC04"), bank.statuses());
 * }</pre>
 */
@Provisional
public sealed interface FakeBank permits DefaultFakeBank {

  /** {@return a new bank that lists each transfer with its outcome} */
  static FakeBank listingAll() {
    return new DefaultFakeBank(/* listsPayments= */ true);
  }

  /** {@return a new bank that lists only declines and returns, and no payments} */
  static FakeBank listingOnlyFailures() {
    return new DefaultFakeBank(/* listsPayments= */ false);
  }

  /**
   * Receives a file. Call this instead of the real client, and then return {@link
   * Outcome#accepted}.
   *
   * @param fileId the ID that {@code sendBatch} has issued
   * @param transfers the amount for each job's {@code providerKey()}, in one currency
   * @throws IllegalArgumentException if there is no transfer
   */
  void upload(String fileId, Map<UUID, Amount> transfers);

  /** Makes the next upload throw {@link IllegalStateException} after the bank has the file. */
  void dropResponse();

  /** Makes the next upload throw {@link IllegalStateException} before the bank has the file. */
  void dropRequest();

  /**
   * Makes the bank receive the next file twice. It refuses each transfer of the copy after a day,
   * and executes the original a day after that.
   *
   * @param reason the code of those refusals, such as {@code AM05}
   */
  void refuseACopyFirst(String reason);

  /**
   * Makes the bank decline a job's next transfer.
   *
   * @param providerKey the job's key
   * @param reason the code of the decline
   */
  void decline(UUID providerKey, String reason);

  /**
   * Returns a job's payments now. A bank that lists only failures gives each return its own ID.
   *
   * @param providerKey the job's key
   * @param reason the code of the return
   */
  void returnPayments(UUID providerKey, String reason);

  /** {@return all that the bank has reported so far, with amounts and file IDs} */
  List<TransferStatus> statuses();

  /**
   * Searches what the bank has listed so far, for a reconciler.
   *
   * @param providerKey the job's key
   * @return the job's transfers
   */
  Evidence<Void> find(UUID providerKey);

  /**
   * {@return the key of each transfer that has been paid and not returned, whether or not it is
   * listed}
   */
  List<UUID> payments();
}
