package dev.handofffence.internal.operator;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.store.CanonicalDigest;
import dev.handofffence.operator.AuditInfo;
import java.security.MessageDigest;
import java.util.Collection;
import java.util.UUID;

/**
 * A decision as the store remembers it, so that repeating it is harmless. It is kept under an id
 * for each Work that it has changed.
 */
final class Command {

  private static final String PURPOSE = "handoff-fence-command-1";

  private final CommandKind kind;
  private final String scope;
  private final AuditInfo decision;
  private final byte[] fingerprint;

  /**
   * Keeps the values.
   *
   * @param decision a complete one
   * @param content everything that is asked for beside the kind
   */
  Command(CommandKind kind, String scope, AuditInfo decision, String content) {
    this.kind = kind;
    this.scope = scope;
    this.decision = decision;
    this.fingerprint = fingerprint(kind, decision, content);
  }

  static byte[] fingerprint(CommandKind kind, AuditInfo decision, String content) {
    return new CanonicalDigest(PURPOSE)
        .text(kind.text())
        .text(decision.commandId().orElseThrow())
        .text(decision.actor().orElseThrow())
        .text(decision.reason())
        .text(content)
        .sum();
  }

  /** Returns the id under which the decision about one Work is kept. */
  String idFor(UUID work) {
    return decision.commandId().orElseThrow() + ":" + work;
  }

  /** Whether it asks for the same as a command that was carried out; only its id is known to be. */
  boolean hasFingerprint(byte[] performed) {
    return MessageDigest.isEqual(performed, fingerprint);
  }

  /** Binds the command as one about these Works. */
  Binds binds(Collection<UUID> works) {
    return CommandPreambleSql.scope(scope)
        .set("fingerprint", fingerprint)
        .set("kind", kind.text())
        .set("actor", decision.actor().orElseThrow())
        .set("reason", decision.reason())
        .set("work_ids", works.toArray(UUID[]::new))
        .set("command_ids", works.stream().map(this::idFor).toArray(String[]::new));
  }
}
