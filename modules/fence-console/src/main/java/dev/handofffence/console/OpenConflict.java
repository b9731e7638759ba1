package dev.handofffence.console;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ConflictGroups;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A conflict with or without a job, as the lists and their form need it.
 *
 * @param id identifies it in a form, and has no spaces
 * @param description what it has in common with the others of its group
 * @param subject its job, or else its operation
 * @param detail its reference, or else its contracts
 */
record OpenConflict(
    String id,
    Instant recordedAt,
    Optional<String> scope,
    String description,
    Html subject,
    Html detail,
    boolean isResolutionRequired,
    Consumer<AuditInfo> acknowledge) {

  /** Reads a page of a group, newest first. */
  static List<OpenConflict> read(
      PageContext context, ConflictGroups.Group group, Instant until, int offset, int limit) {
    ConflictGroups groups = context.operator().tools().conflictGroups();
    boolean showsScopes = context.showsScopes();
    return group.kind().isPresent()
        ? groups.conflicts(group.id(), until, offset, limit).stream()
            .map(each -> of(context, each, showsScopes))
            .toList()
        : groups.foreignOperations(group.id(), until, offset, limit).stream()
            .map(each -> of(context, each, showsScopes))
            .toList();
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

  private static OpenConflict of(PageContext context, WorkConflict conflict, boolean showsScopes) {
    WorkView job = conflict.work();
    return new OpenConflict(
        job.workId() + "/" + conflict.number(),
        conflict.recordedAt(),
        Optional.of(job.scope()),
        Labels.conflict(conflict.kind()),
        Html.of("{}{}", context.link(job), Labels.scope(job.scope(), showsScopes)),
        Html.of("{}", conflict.reference().map(Labels::code)),
        conflict.isResolutionRequired(),
        audit -> context.operator().acknowledge(conflict, audit));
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
        audit -> context.operator().settlements().acknowledge(operation, audit));
  }
}
