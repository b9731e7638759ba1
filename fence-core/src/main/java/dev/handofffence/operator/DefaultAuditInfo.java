package dev.handofffence.operator;

import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link AuditInfo}. */
final class DefaultAuditInfo implements AuditInfo {

  /**
   * The maximum length of a command ID. The library appends a colon and a UUID, such as the job's
   * ID, before it stores the command ID in a column that allows 200 characters.
   */
  private static final int MAX_COMMAND_ID_LENGTH = 150;

  private static final int MAX_ACTOR_LENGTH = 200;
  private static final int MAX_REASON_LENGTH = 2000;

  private final String reason;
  private final @Nullable String actor;
  private final @Nullable String commandId;

  private DefaultAuditInfo(String reason, @Nullable String actor, @Nullable String commandId) {
    this.reason = reason;
    this.actor = actor;
    this.commandId = commandId;
  }

  static AuditInfo reason(String reason) {
    Arguments.length("reason", reason, 1, MAX_REASON_LENGTH);
    return new DefaultAuditInfo(reason, null, null);
  }

  @Override
  public String reason() {
    return reason;
  }

  @Override
  public AuditInfo actor(String actor) {
    Arguments.length("actor", actor, 1, MAX_ACTOR_LENGTH);
    return new DefaultAuditInfo(reason, actor, commandId);
  }

  @Override
  public Optional<String> actor() {
    return Optional.ofNullable(actor);
  }

  @Override
  public AuditInfo commandId(String commandId) {
    Arguments.length("commandId", commandId, 1, MAX_COMMAND_ID_LENGTH);
    return new DefaultAuditInfo(reason, actor, Identifiers.check("commandId", commandId));
  }

  @Override
  public Optional<String> commandId() {
    return Optional.ofNullable(commandId);
  }

  /** Omits all values, which may contain personal data. */
  @Override
  public String toString() {
    return "AuditInfo[hasCommandId=" + (commandId != null) + "]";
  }
}
