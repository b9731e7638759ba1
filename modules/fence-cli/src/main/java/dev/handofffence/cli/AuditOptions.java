package dev.handofffence.cli;

import dev.handofffence.operator.AuditInfo;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Actor and reason of a decision, for the history. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class AuditOptions {

  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Why; kept in the history.")
  String reason;

  @Option(
      names = "--actor",
      paramLabel = "NAME",
      description = "Who decides; your name on this machine by default.")
  private @Nullable String actor;

  @Option(
      names = "--command-id",
      paramLabel = "ID",
      description =
          "Such as a ticket. The same decision, repeated, goes on and does nothing twice.")
  private @Nullable String id;

  String actor() {
    return actor == null ? System.getProperty("user.name") : actor;
  }

  AuditInfo decision() {
    AuditInfo decision = AuditInfo.reason(reason).actor(actor());
    return id == null ? decision : decision.commandId(id);
  }
}
