package dev.handofffence.cli;

import dev.handofffence.operator.AuditInfo;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The audit options plus {@code --command-id}, for commands that store the ID to detect that they
 * are being repeated.
 */
final class IdempotentAuditOptions extends AuditOptions {

  @Option(
      names = "--command-id",
      paramLabel = "ID",
      description = "Makes the command idempotent: repeating it with the same ID resumes it.")
  private @Nullable String commandId;

  @Override
  AuditInfo toAuditInfo() {
    AuditInfo audit = super.toAuditInfo();
    return commandId == null ? audit : audit.commandId(commandId);
  }
}
