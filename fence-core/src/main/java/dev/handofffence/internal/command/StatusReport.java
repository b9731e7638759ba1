package dev.handofffence.internal.command;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.Amount;
import dev.handofffence.TransferStatus;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.jobs.Addressee;
import dev.handofffence.internal.jobs.AmountNotes;
import dev.handofffence.internal.jobs.FileSql;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.jobs.Jobs;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Member;
import dev.handofffence.internal.lifecycle.OperationLimit;
import dev.handofffence.internal.lifecycle.StatusRule;
import dev.handofffence.internal.lifecycle.StatusRule.Status;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.BankStatus;
import dev.handofffence.internal.store.BankStatus.Transfer;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Applies a bank's statuses with the runtime role, 500 jobs at a time (protocol section 5). An
 * instance applies one report.
 */
public final class StatusReport<P> {

  private static final int JOBS_PER_TRANSACTION = 500;

  /** Runs statements in a transaction that is prepared as {@link Jobs} requires. */
  public interface Transactions {
    <T> T write(SqlFunction<T> statements);
  }

  private final WorkContract<P, ?> contract;
  private final long scopeKey;
  private final StoreCipher cipher;
  private final Transactions transactions;
  private final Set<String> finalReasons;
  private final Set<BankStatus> unapplied = new HashSet<>();

  public StatusReport(
      WorkContract<P, ?> contract,
      String scope,
      StoreCipher cipher,
      Transactions transactions,
      Set<String> finalReasons) {
    this.contract = contract;
    this.scopeKey = ScopeKey.of(scope);
    this.cipher = cipher;
    this.transactions = transactions;
    this.finalReasons = Arguments.finalReasons(finalReasons);
  }

  /** Returns the statuses that were not applied. */
  public List<TransferStatus> apply(List<TransferStatus> statuses) {
    List<Transfer> transfers = new ArrayList<>();
    List<BankStatus.OfFile> files = new ArrayList<>();
    for (TransferStatus status : statuses.stream().distinct().toList()) {
      switch (BankStatus.of(status)) {
        case Transfer it when it.outcome().reference().isEmpty() -> unapplied.add(it);
        case Transfer it -> transfers.add(it);
        case BankStatus.OfFile it -> files.add(it);
      }
    }
    applyTransfers(transfers);
    files.forEach(this::applyFile);
    return statuses.stream().filter(each -> unapplied.contains(BankStatus.of(each))).toList();
  }

  private void applyTransfers(List<Transfer> transfers) {
    Map<UUID, List<Transfer>> byJob = new HashMap<>();
    for (List<Transfer> page : pages(transfers)) {
      List<Addressee> addressees = page.stream().map(this::addressee).distinct().toList();
      Map<Addressee, List<UUID>> jobs =
          transactions.write(transaction -> FileSql.jobsOf(transaction, addressees));
      for (Transfer transfer : page) {
        List<UUID> found = jobs.getOrDefault(addressee(transfer), List.of());
        if (found.size() == 1) {
          byJob.computeIfAbsent(found.getFirst(), _ -> new ArrayList<>()).add(transfer);
        } else {
          unapplied.add(transfer);
        }
      }
    }
    List<JobKey> keys = new ArrayList<>();
    byJob.forEach((id, own) -> {
      if (own.size() > OperationLimit.MAX) {
        unapplied.addAll(own);
      } else {
        keys.add(
            JobKey.of(scopeKey, id)
                .naming(own.stream().map(it -> line(it).reference()).distinct().toList()));
      }
    });
    change(
        keys,
        /* readsAmounts= */ true,
        (job, amount) -> {
          List<Status> own =
              byJob.getOrDefault(job.id(), List.of()).stream()
                  .map(it -> new Status(line(it), it.file()))
                  .toList();
          return Optional.of(
              new StatusRule(job, finalReasons).causeOf(own, amount, AmountNotes.of(job, cipher)));
        });
  }

  private Addressee addressee(Transfer transfer) {
    UUID key = WorkFilter.parseId(transfer.providerKey()).orElse(null);
    return new Addressee(
        scopeKey, contract.name(), key, transfer.outcome().reference().orElseThrow());
  }

  private static SettlementLine line(Transfer transfer) {
    SettlementLine line = SettlementLine.of(transfer.outcome());
    return transfer.amount() == null ? line : line.amount(transfer.amount());
  }

  private void applyFile(BankStatus.OfFile status) {
    FileSql.File file = FileId.parse(status.file()).flatMap(this::find).orElse(null);
    if (file == null) {
      unapplied.add(status);
      return;
    }
    Function<Member, Cause> cause =
        switch (status) {
          case BankStatus.Accepted it -> member -> member.accepted(it.timeout());
          case BankStatus.Rejected it -> member -> member.rejected(it.code());
        };
    change(
        file.members(),
        /* readsAmounts= */ false,
        (job, _) -> Member.of(job, file.id()).map(cause));
  }

  private Optional<FileSql.File> find(FileId id) {
    Binds binds = FileSql.bind(id).set(ScopedSql.BATCH_SCOPE_KEYS, new Long[] {scopeKey});
    return transactions
        .write(transaction -> RoundTrip.query(transaction, FileSql.FIND, binds))
        .stream()
        .map(row -> FileSql.file(id, row))
        .filter(file -> file.contract().equals(contract.name()))
        .findAny();
  }

  /** Locks the jobs in the order of their IDs, and applies the cause that each gets. */
  private void change(
      List<JobKey> keys,
      boolean readsAmounts,
      BiFunction<Job, @Nullable Amount, Optional<Cause>> causes) {
    List<JobKey> sorted =
        keys.stream().sorted(Comparator.comparing(it -> it.workId().toString())).toList();
    for (List<JobKey> page : pages(sorted)) {
      transactions.write(transaction -> {
        for (List<JobKey> batch : Jobs.batches(transaction, page, Function.identity())) {
          Results jobs = Jobs.read(Jobs.lock(new RoundTrip(), batch), batch).send(transaction);
          Map<UUID, Amount> amounts = readsAmounts ? amounts(transaction, batch) : Map.of();
          List<Change> changes = new ArrayList<>();
          for (Job job : Jobs.found(jobs).values()) {
            causes
                .apply(job, amounts.get(job.id()))
                .ifPresent(it -> changes.add(Jobs.change(job, it, null)));
          }
          Jobs.write(transaction, changes);
        }
        return true;
      });
    }
  }

  /** The runtime role cannot read the stored amounts, so they are computed as for the enqueue. */
  private Map<UUID, Amount> amounts(Connection transaction, List<JobKey> jobs) throws SQLException {
    Map<UUID, Amount> amounts = new HashMap<>();
    if (contract.amount().isPresent()) {
      for (Row row : RoundTrip.query(transaction, FileSql.PAYLOADS, FileSql.bind(jobs))) {
        byte[] stored = row.get(WORK.PAYLOAD);
        if (stored != null) {
          Place place = Place.ofPayload(scopeKey, contract.name(), row.get(WORK.IDEMPOTENCY_KEY));
          P payload =
              WorkReader.payload(
                  contract,
                  row.get(CONTRACT.VERSION),
                  row.get(CONTRACT.PAYLOAD_FORMAT),
                  cipher.open(place, stored));
          amounts.put(row.get(WORK.WORK_ID), contract.amount().orElseThrow().apply(payload));
        }
      }
    }
    return amounts;
  }

  private static <T> List<List<T>> pages(List<T> all) {
    return all.stream().gather(Gatherers.windowFixed(JOBS_PER_TRANSACTION)).toList();
  }
}
