package dev.handofffence.internal.operations.settlement;

import static dev.handofffence.generated.Tables.WORK_STATE;
import static java.util.Objects.requireNonNull;

import dev.handofffence.Amount;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.lifecycle.JobLines;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.operations.view.Views.SettlementResult.Recording;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Collects the result of a settlement report: its counts, totals and discrepancies. */
final class Findings {

  /** The ways in which a job's outcome can disagree with the report. */
  private enum Kind {
    DUPLICATE,
    CONTRADICTED,
    MISSING
  }

  private record Discrepancy(JobLines listed, Optional<Kind> kind) {}

  /** The sums of the lines in one currency. */
  private static final class Sums {
    BigDecimal applied = BigDecimal.ZERO;
    BigDecimal pending = BigDecimal.ZERO;
    BigDecimal reversed = BigDecimal.ZERO;
    BigDecimal withoutJob = BigDecimal.ZERO;
    BigDecimal oppositeWithoutJob = BigDecimal.ZERO;
    BigDecimal fees = BigDecimal.ZERO;
    BigDecimal missing = BigDecimal.ZERO;
  }

  private final Map<Kind, List<SettlementResult.Job>> jobsByKind = new EnumMap<>(Kind.class);
  private final List<SettlementResult.AmountDifference> differences = new ArrayList<>();
  private final Map<String, Sums> sumsByCurrency = new TreeMap<>();

  /**
   * The discrepancies of the current batch, whose jobs have yet to be {@linkplain #describe read}.
   */
  private final Map<UUID, Discrepancy> undescribed = new LinkedHashMap<>();

  private final Map<UUID, SettlementResult.Job> keyNotRead = new TreeMap<>();

  private long resolved;
  private long compared;
  private long uncompared;

  /** Adds a job whose key stands in a text, unless it turns out to have a line. */
  void addKeyInText(WorkView job) {
    keyNotRead.put(
        job.workId(),
        new Views.SettlementResult.Job(
            job.scope(), job.contract(), job.key(), job.workId(), List.of(), Optional.empty()));
  }

  /**
   * Adds a job that has been checked.
   *
   * @param isExpected whether the report should list the job
   * @param isLacking whether it lacks the job's payment, although that is surely of its period
   */
  void add(Change change, JobLines listed, boolean isExpected, boolean isLacking) {
    resolved += change.settlement().resolves() ? 1 : 0;
    for (SettlementLine line : listed.lines()) {
      keyNotRead.remove(change.workId());
      if (JobLines.movesMoney(line) && listed.expected() != null && line.amount().isPresent()) {
        compared++;
      } else if (JobLines.movesMoney(line)) {
        uncompared++;
      }
    }
    for (SettlementLine fee : listed.fees()) {
      Amount amount = fee.amount().orElseThrow();
      sumsOf(amount).fees = sumsOf(amount).fees.add(amount.value().abs());
    }
    Optional<Kind> kind =
        isLacking
            ? Optional.of(Kind.MISSING)
            : kindOf(listed, isExpected, change.settlement().contradictions());
    Amount expected = listed.expected();
    if (expected != null && kind.equals(Optional.of(Kind.MISSING))) {
      sumsOf(expected).missing = sumsOf(expected).missing.add(expected.value().abs());
    }
    if (kind.isPresent() || !listed.differing().isEmpty()) {
      undescribed.put(change.workId(), new Discrepancy(listed, kind));
    }
  }

  /** Adds the amount that a line has booked. */
  void addToTotals(SettlementLine line, boolean hasJob) {
    if (line.amount().isEmpty() || !JobLines.movesMoney(line)) {
      return;
    }
    BigDecimal value = line.amount().get().value().abs();
    Sums sums = sumsOf(line.amount().get());
    if (line.isOpposite() && !hasJob) {
      sums.oppositeWithoutJob = sums.oppositeWithoutJob.add(value);
    } else if (line.isReversed() || line.isOpposite()) {
      sums.reversed = sums.reversed.add(value);
    } else {
      sums.pending = line.isPending() ? sums.pending.add(value) : sums.pending;
      sums.applied = line.isPending() ? sums.applied : sums.applied.add(value);
      sums.withoutJob = hasJob ? sums.withoutJob : sums.withoutJob.add(value);
    }
  }

  private Sums sumsOf(Amount amount) {
    return sumsByCurrency.computeIfAbsent(amount.currency().getCurrencyCode(), _ -> new Sums());
  }

  /** Returns how a job with these conflicts disagrees with the report, if it does. */
  private static Optional<Kind> kindOf(
      JobLines listed, boolean isExpected, Set<WorkConflict.Kind> conflicts) {
    boolean isListed = !listed.lines().isEmpty();
    if (listed.isListedTwice()
        || (isListed && conflicts.contains(WorkConflict.Kind.DUPLICATE_EFFECT))) {
      return Optional.of(Kind.DUPLICATE);
    } else if (isListed
        && (listed.exceedsLimit()
            || !listed.differing().containsAll(listed.undecided())
            || conflicts.contains(WorkConflict.Kind.UNEXPECTED_EFFECT)
            || conflicts.contains(WorkConflict.Kind.REJECTED_EFFECT))) {
      return Optional.of(Kind.CONTRADICTED);
    }
    boolean isMissing = isExpected && conflicts.contains(WorkConflict.Kind.MISSING_EFFECT);
    return isMissing ? Optional.of(Kind.MISSING) : Optional.empty();
  }

  /** Reads the contract, key and reference of each job that has been added with a discrepancy. */
  void describe(Connection connection, String scope) throws SQLException {
    if (undescribed.isEmpty()) {
      return;
    }
    Binds binds =
        SettlementSql.JOBS.bind(ScopedSql.binds(scope), List.copyOf(undescribed.keySet()));
    Results results =
        RoundTrip.execute(
            connection, Script.of(ScopedSql.USE_SCOPE, SettlementSql.DESCRIBE), binds);
    for (Row row : results.of(SettlementSql.DESCRIBE)) {
      UUID id = row.get(WORK_STATE.WORK_ID);
      Discrepancy discrepancy = requireNonNull(undescribed.get(id));
      List<String> references =
          Stream.concat(
                  Stream.ofNullable(row.get(WORK_STATE.REFERENCE)),
                  discrepancy.listed.lines().stream().map(SettlementLine::reference))
              .distinct()
              .sorted()
              .toList();
      var job =
          new Views.SettlementResult.Job(
              scope,
              row.get(WORK_STATE.CONTRACT_NAME),
              row.get(WORK_STATE.IDEMPOTENCY_KEY),
              id,
              references,
              Optional.ofNullable(discrepancy.listed.expected()));
      discrepancy.kind.ifPresent(
          kind -> jobsByKind.computeIfAbsent(kind, key -> new ArrayList<>()).add(job));
      for (SettlementLine line : discrepancy.listed.differing()) {
        differences.add(
            new Views.SettlementResult.AmountDifference(
                job,
                line.reference(),
                requireNonNull(discrepancy.listed.expected()),
                line.amount().orElseThrow()));
      }
    }
    undescribed.clear();
  }

  SettlementResult result(
      long lines, List<SettlementLine> withoutJob, Optional<Recording> recording) {
    withoutJob.forEach(line -> addToTotals(line, /* hasJob= */ false));
    List<SettlementResult.Total> totals = new ArrayList<>();
    sumsByCurrency.forEach((currency, sums) ->
        totals.add(
            new Views.SettlementResult.Total(
                Amount.of(sums.applied, currency),
                Amount.of(sums.pending, currency),
                Amount.of(sums.reversed, currency),
                Amount.of(sums.withoutJob, currency),
                Amount.of(sums.oppositeWithoutJob, currency),
                Amount.of(sums.fees, currency),
                Amount.of(sums.missing, currency))));
    return new Views.SettlementResult(
        lines,
        resolved,
        jobsByKind.getOrDefault(Kind.DUPLICATE, List.of()),
        withoutJob,
        jobsByKind.getOrDefault(Kind.MISSING, List.of()),
        jobsByKind.getOrDefault(Kind.CONTRADICTED, List.of()),
        List.copyOf(keyNotRead.values()),
        differences,
        compared,
        uncompared,
        totals,
        recording);
  }
}
