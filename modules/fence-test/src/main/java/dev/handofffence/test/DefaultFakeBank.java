package dev.handofffence.test;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.TransferStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link FakeBank}. Its provider has the clock, and injects the faults. */
final class DefaultFakeBank implements FakeBank {

  static final Duration DAY = Duration.ofDays(1);

  private static final ScopedValue<Upload> UPLOAD = ScopedValue.newInstance();

  /** One call, whose transfers the provider books in the order of these keys. */
  private record Upload(
      String fileId, Map<UUID, Amount> amounts, Iterator<UUID> keys, @Nullable String copyReason) {}

  /** A line of the books, which is executed at a time of the provider's clock. */
  private record Transfer(
      String id,
      String fileId,
      UUID key,
      Amount amount,
      Duration executedAt,
      @Nullable String decline) {}

  final DefaultFakeProvider<String> provider = new DefaultFakeProvider<>(this::book, false);

  private final boolean listsPayments;
  private final List<Transfer> books = new CopyOnWriteArrayList<>();
  private final Map<UUID, String> declines = new ConcurrentHashMap<>();

  /** The reason of each return, by the ID of its transfer. */
  private final Map<String, String> returns = new ConcurrentHashMap<>();

  private final Queue<String> copyReasons = new ConcurrentLinkedQueue<>();

  DefaultFakeBank(boolean listsPayments) {
    this.listsPayments = listsPayments;
  }

  @Override
  public void upload(String fileId, Map<UUID, Amount> transfers) {
    Objects.requireNonNull(fileId, "fileId");
    List<UUID> keys = List.copyOf(transfers.keySet());
    var upload = new Upload(fileId, Map.copyOf(transfers), keys.iterator(), copyReasons.poll());
    ScopedValue.where(UPLOAD, upload).run(() -> provider.callAll(keys));
  }

  private String book() {
    Upload upload = UPLOAD.get();
    UUID key = upload.keys.next();
    Amount amount = Objects.requireNonNull(upload.amounts.get(key));
    Duration executedAt = provider.now().plus(DAY);
    String id = "tr_" + UUID.randomUUID();
    if (upload.copyReason != null) {
      books.add(
          new Transfer(id + "_copy", upload.fileId, key, amount, executedAt, upload.copyReason));
      executedAt = executedAt.plus(DAY);
    }
    books.add(new Transfer(id, upload.fileId, key, amount, executedAt, declines.remove(key)));
    return id;
  }

  @Override
  public void dropResponse() {
    provider.dropResponse();
  }

  @Override
  public void dropRequest() {
    provider.failBefore(new IllegalStateException("connection reset"));
  }

  @Override
  public void refuseACopyFirst(String reason) {
    copyReasons.add(reason);
  }

  @Override
  public void decline(UUID providerKey, String reason) {
    declines.put(providerKey, reason);
  }

  @Override
  public void returnPayments(UUID providerKey, String reason) {
    paid()
        .filter(it -> it.key.equals(providerKey))
        .forEach(it -> returns.putIfAbsent(it.id, reason));
  }

  @Override
  public List<TransferStatus> statuses() {
    List<TransferStatus> statuses = new ArrayList<>();
    executed()
        .forEach(transfer ->
            listed(transfer)
                .forEach(outcome ->
                    statuses.add(
                        TransferStatus.of(transfer.key.toString(), outcome)
                            .amount(transfer.amount)
                            .inFile(transfer.fileId))));
    return List.copyOf(statuses);
  }

  @Override
  public Evidence<Void> find(UUID providerKey) {
    Map<Optional<String>, Outcome<Void>> latest = new LinkedHashMap<>();
    executed()
        .filter(it -> it.key.equals(providerKey))
        .flatMap(this::listed)
        .forEach(it -> latest.put(it.reference(), it));
    return Evidence.allOf(List.copyOf(latest.values()));
  }

  @Override
  public List<UUID> payments() {
    return paid().filter(it -> !returns.containsKey(it.id)).map(Transfer::key).toList();
  }

  /** Returns what the bank has said about a transfer, oldest first. */
  private Stream<Outcome<Void>> listed(Transfer transfer) {
    if (transfer.decline != null) {
      return Stream.of(Outcome.rejected(transfer.decline, transfer.id));
    }
    Stream<Outcome<Void>> payment =
        listsPayments ? Stream.of(Outcome.applied(null, transfer.id)) : Stream.of();
    String returnId = listsPayments ? transfer.id : transfer.id + "_return";
    return Stream.concat(
        payment,
        Stream.ofNullable(returns.get(transfer.id))
            .map(reason -> Outcome.reversed(reason, returnId)));
  }

  private Stream<Transfer> paid() {
    return executed().filter(it -> it.decline == null);
  }

  private Stream<Transfer> executed() {
    Duration now = provider.now();
    return books.stream().filter(it -> it.executedAt.compareTo(now) <= 0);
  }
}
