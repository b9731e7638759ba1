package dev.handofffence;

import dev.handofffence.internal.store.BankStatus;
import dev.handofffence.internal.store.BankStatus.Transfer;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;

/** The implementation of {@link TransferStatus}. The queue reads it as a supplier. */
record DefaultTransferStatus(BankStatus get) implements TransferStatus, Supplier<BankStatus> {

  @Override
  public TransferStatus amount(Amount booked) {
    Objects.requireNonNull(booked, "booked");
    Transfer it = transfer("amount");
    return new DefaultTransferStatus(
        new Transfer(it.providerKey(), it.outcome(), booked, it.file()));
  }

  @Override
  public TransferStatus inFile(String fileId) {
    Objects.requireNonNull(fileId, "fileId");
    Transfer it = transfer("inFile");
    return new DefaultTransferStatus(
        new Transfer(it.providerKey(), it.outcome(), it.amount(), fileId));
  }

  private Transfer transfer(String method) {
    if (get instanceof Transfer transfer) {
      return transfer;
    }
    throw Arguments.invalid(
        method + "(..) applies to the status of one transfer, not of a whole file");
  }

  /** Names the job or the file, and omits the reference and the amount. */
  @Override
  public String toString() {
    return switch (get) {
      case Transfer it ->
          "TransferStatus["
              + FileId.parse(it.providerKey())
                  .map(FileId::value)
                  .map(UUID::toString)
                  .orElse("no key")
              + "]";
      case BankStatus.OfFile it ->
          "TransferStatus[file " + it.file() + " " + it.getClass().getSimpleName() + "]";
    };
  }
}
