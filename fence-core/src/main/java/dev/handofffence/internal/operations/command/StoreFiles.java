package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.internal.command.CommandSpec;
import dev.handofffence.internal.command.Report;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jobs.FileSql;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.jobs.Jobs;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.FindingRule;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Member;
import dev.handofffence.internal.operations.query.AmountSql;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.operations.query.SearchSql.Candidates;
import dev.handofffence.internal.operations.view.StoredFile;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FileAdmin;
import dev.handofffence.operator.FileView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/** Implements {@link FileAdmin}. */
public record StoreFiles(OperatorContext context) implements FileAdmin {

  private static final int JOBS_PER_QUERY = 1_000;

  /** A member with what an operator sees of it. */
  private record Found(Member member, FileView.Entry entry) {}

  @Override
  public Optional<FileView> find(String fileId) {
    return locate(fileId)
        .map(file -> {
          List<FileView.Entry> entries = new ArrayList<>();
          boolean isKnown = read(file, found -> entries.add(found.entry));
          return new StoredFile(
              file.id().toString(),
              file.scope(),
              file.contract(),
              file.recordedAt(),
              List.copyOf(entries),
              isKnown);
        });
  }

  @Override
  public CommandResult ruleOut(String fileId, AuditInfo audit) {
    Objects.requireNonNull(audit, "audit");
    FileSql.File file = locate(fileId).orElseThrow(() -> Arguments.invalid("no file has this ID"));
    List<WorkRevision> jobs = new ArrayList<>();
    Map<Problem, Long> refused = new EnumMap<>(Problem.class);
    boolean isKnown =
        read(
            file,
            found -> {
              Job job = found.member.job();
              if (found.entry.state() == FileView.State.UPLOADING) {
                refused.merge(Problem.SENDER_AWAITED, 1L, Long::sum);
              } else if (found.entry.state() == FileView.State.UNANSWERED) {
                if (found.member.hasOtherOpenRequest()) {
                  refused.merge(Problem.RECOVERING, 1L, Long::sum);
                } else {
                  jobs.add(WorkRevision.of(file.scope(), job.id(), job.revision()));
                }
              }
            });
    if (isKnown) {
      throw Arguments.invalid(
          "the file %s has arrived, because the provider has reported on it or on its members. Apply its statuses instead"
              .formatted(file.id()));
    }
    Fact finding = Report.fact(Fact.Source.OPERATOR, null, Evidence.ruledOut(), null);
    CommandSpec spec = CommandSpec.resolve(WorkFilter.exactly(jobs), finding, null);
    // The operator has asked about this very file, so its members need no lookup, as a named job
    // needs none.
    var check =
        new FindingCheck(new FindingRule(new Cause.Resolved(finding), /* isBulk= */ false), null);
    CommandResult result = new BulkCommand(context, audit).changeJobs(spec, Candidates.ALL, check);
    CommandResult total = result.plus(CommandResult.of(0, refused));
    return context.dryRun() ? total.preview(result.preview()) : total;
  }

  private Optional<FileSql.File> locate(String fileId) {
    context.verifyStore();
    return FileId.parse(Objects.requireNonNull(fileId, "fileId"))
        .flatMap(id -> {
          List<Long> scopes = context.scopeNames().stream().map(ScopeKey::of).toList();
          return context.queryScopes(scopes, FileSql.FIND, FileSql.bind(id)).stream()
              .findAny()
              .map(row -> FileSql.file(id, row));
        });
  }

  /** Passes each member to a consumer, and returns whether the provider has mentioned any. */
  private boolean read(FileSql.File file, Consumer<Found> members) {
    StoreCipher cipher = context.verifyStore().cipher();
    boolean isKnown = false;
    for (List<JobKey> page : OperatorContext.batches(file.members(), JOBS_PER_QUERY)) {
      for (List<JobKey> batch : context.batchesToRead(page, Function.identity())) {
        RoundTrip begin =
            new RoundTrip().add(Script.of(ScopedSql.USE_SCOPE, FileSql.KEYS), FileSql.bind(batch));
        RoundTrip read = AmountSql.read(Jobs.read(begin, batch), batch);
        Results results =
            AutocommitConnection.withAnyIsolation(
                context.dataSource(), "Reading a file", read::send);
        Map<UUID, Job> jobs = Jobs.found(results);
        Map<UUID, Amount> amounts =
            context.keys() == null && cipher.isOn() ? Map.of() : AmountSql.found(results, cipher);
        for (var row : results.of(FileSql.KEYS)) {
          UUID id = row.get(WORK.WORK_ID);
          Member member =
              Optional.ofNullable(jobs.get(id))
                  .flatMap(job -> Member.of(job, file.id()))
                  .orElse(null);
          if (member != null) {
            isKnown |= member.isKnownToTheBank();
            var entry =
                new StoredFile.StoredEntry(
                    id,
                    row.get(WORK.PROVIDER_KEY),
                    row.get(WORK.IDEMPOTENCY_KEY),
                    member.state(),
                    Optional.ofNullable(amounts.get(id)));
            members.accept(new Found(member, entry));
          }
        }
      }
    }
    return isKnown;
  }
}
