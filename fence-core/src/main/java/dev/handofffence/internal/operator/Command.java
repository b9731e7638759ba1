package dev.handofffence.internal.operator;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.store.CanonicalDigest;
import dev.handofffence.operator.AuditInfo;
import java.security.MessageDigest;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** The identity of a command. It is stored for each changed job, which makes repeats idempotent. */
final class Command {

  private static final String PURPOSE = "handoff-fence-command-1";

  private final CommandKind kind;
  private final String scope;
  private final AuditInfo audit;
  private final byte[] fingerprint;

  /**
   * Creates a command.
   *
   * @param audit must have an actor and a command ID
   * @param content the remaining arguments, for the fingerprint
   */
  Command(CommandKind kind, String scope, AuditInfo audit, String content) {
    this.kind = kind;
    this.scope = scope;
    this.audit = audit;
    this.fingerprint = fingerprint(kind, audit, content);
  }

  static byte[] fingerprint(CommandKind kind, AuditInfo audit, String content) {
    return new CanonicalDigest(PURPOSE)
        .text(kind.text())
        .text(audit.commandId().orElseThrow())
        .text(audit.actor().orElseThrow())
        .text(audit.reason())
        .text(content)
        .sum();
  }

  /** Returns the ID under which the command is stored for one job. */
  String idFor(UUID workId) {
    return audit.commandId().orElseThrow() + ":" + workId;
  }

  /** Whether a stored command with the same ID also had the same arguments. */
  boolean hasFingerprint(byte[] previous) {
    return MessageDigest.isEqual(previous, fingerprint);
  }

  Binds binds(Collection<UUID> jobs) {
    List<CommandSql.Target> targets =
        jobs.stream().map(workId -> new CommandSql.Target(idFor(workId), workId)).toList();
    return CommandSql.TARGETS
        .bind(CommandPreambleSql.scope(scope), targets)
        .set(CommandSql.FINGERPRINT, fingerprint)
        .set(CommandSql.KIND, kind.text())
        .set(CommandSql.ACTOR, audit.actor().orElseThrow())
        .set(CommandSql.REASON, audit.reason());
  }
}
