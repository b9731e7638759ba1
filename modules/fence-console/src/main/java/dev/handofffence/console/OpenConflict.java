package dev.handofffence.console;

import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ConflictGroups;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A conflict with or without a job, as the lists and their form need it.
 *
 * @param id identifies it in a form, and has no spaces
 * @param description what it has in common with the others of its group
 * @param subject its job, or else its operation
 * @param detail its reference, or else its contracts
 * @param reported the amount in a settlement report; empty if the user may not read payloads
 * @param expected likewise, its job's amount
 * @param source the {@link WorkConflict} or {@link ForeignOperation}
 */
record OpenConflict(
    String id,
    Instant recordedAt,
    Optional<String> scope,
    String description,
    Html subject,
    Html detail,
    boolean isResolutionRequired,
    Optional<Amount> reported,
    Optional<Amount> expected,
    Object source) {

  /** Reads a page of a group, newest first. */
  static List<OpenConflict> read(
      PageContext context, ConflictGroups.Group group, Instant until, int offset, int limit) {
    ConflictGroups groups = context.operator().tools().conflictGroups();
    return group.kind().isPresent()
        ? ofJobs(context, groups.conflicts(group.id(), until, offset, limit))
        : withoutJobs(context, groups.foreignOperations(group.id(), until, offset, limit));
  }

  static List<OpenConflict> ofJobs(PageContext context, List<WorkConflict> conflicts) {
    boolean showsScopes = context.showsScopes();
    Map<UUID, Amount> amounts = amounts(context, conflicts);
    return conflicts.stream()
        .map(each ->
            of(context, each, Optional.ofNullable(amounts.get(each.work().workId())), showsScopes))
        .toList();
  }

  static List<OpenConflict> withoutJobs(PageContext context, List<ForeignOperation> operations) {
    boolean showsScopes = context.showsScopes();
    return operations.stream().map(each -> of(context, each, showsScopes)).toList();
  }

  private static Map<UUID, Amount> amounts(PageContext context, List<WorkConflict> conflicts) {
    try {
      return context.readsPayloads() && !conflicts.isEmpty()
          ? context.operator().amounts(conflicts.stream().map(WorkConflict::work).toList())
          : Map.of();
    } catch (FenceException e) {
      if (e.problem() != Problem.ENCRYPTION_KEY_MISSING) {
        throw e;
      }
      return Map.of();
    }
  }

  static void acknowledge(PageContext context, List<OpenConflict> conflicts) {
    ConflictGroups groups = context.operator().tools().conflictGroups();
    groups.acknowledge(sources(conflicts, WorkConflict.class), context.audit());
    groups.acknowledgeOperations(sources(conflicts, ForeignOperation.class), context.audit());
  }

  private static <T> List<T> sources(List<OpenConflict> conflicts, Class<T> type) {
    return conflicts.stream()
        .map(OpenConflict::source)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** Returns the amount that it is about: the report's, or else its job's. */
  Optional<Amount> amount() {
    return reported.or(() -> expected);
  }

  Html amounts() {
    return Html.of(
        "{}{}",
        source instanceof WorkConflict conflict && conflict.isReturn()
            ? Optional.of(amount().map(Amount::toString).orElse("Money") + " came back")
            : amount().map(Amount::toString),
        expected
            .filter(_ -> reported.isPresent())
            .map(own -> Html.of("<span class=\"why\">The job has {}</span>", own.toString())));
  }

  /** Says what to do about the conflicts of a group before they are acknowledged. */
  static String advice(ConflictGroups.Group group) {
    return group
        .kind()
        .map(Labels::advice)
        .orElse(
            "Look up the operation at the provider. If it was made by hand or by another system, it needs no job."
                + " If its job was lost or is a duplicate, correct your application's records, or refund it.");
  }

  private static OpenConflict of(
      PageContext context, WorkConflict conflict, Optional<Amount> expected, boolean showsScopes) {
    WorkView job = conflict.work();
    return new OpenConflict(
        job.workId() + "/" + conflict.number(),
        conflict.recordedAt(),
        Optional.of(job.scope()),
        Labels.conflict(conflict.kind()),
        Html.of("{}{}", context.link(job), Labels.scope(job.scope(), showsScopes)),
        Html.of("{}", conflict.reference().map(Labels::code)),
        conflict.isResolutionRequired(),
        conflict.reportedAmount().filter(_ -> context.readsPayloads()),
        expected,
        conflict);
  }

  private static OpenConflict of(
      PageContext context, ForeignOperation operation, boolean showsScopes) {
    return new OpenConflict(
        operation.id().toString(),
        operation.recordedAt(),
        operation.scope(),
        "%s %s a provider key, source %s"
            .formatted(
                operation.rejectionCode().isPresent() ? "Rejections" : "Operations",
                operation.providerKey().isPresent() ? "with" : "without",
                operation.source()),
        Html.of(
            "{}{}{}",
            operation.reference().map(Labels::code),
            operation
                .rejectionCode()
                .map(code -> Html.of("<span class=\"why\">Rejected or reversed: {}</span>", code)),
            operation
                .providerKey()
                .map(key -> Html.of("<span class=\"why\">Provider key {}</span>", key))),
        Html.of(
            "{}{}",
            String.join(", ", operation.contracts()),
            operation.scope().filter(scope -> showsScopes).map(" in scope "::concat)),
        false,
        operation.amount().filter(_ -> context.readsPayloads()),
        Optional.empty(),
        operation);
  }
}
