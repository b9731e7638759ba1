package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason, actor and ID of an operator command. The reason and actor are recorded in the history
 * of every job that the command changes (protocol section 7). Immutable.
 *
 * <pre>{@code
 * AuditInfo audit = AuditInfo.reason("provider outage is over").actor("anna").commandId("INC-42");
 * }</pre>
 */
public final class AuditInfo {

  /**
   * The maximum length of a command ID. It leaves space for the job ID, which the library appends
   * to the command ID before storing it.
   */
  private static final int MAX_COMMAND_ID_LENGTH = 150;

  private static final int MAX_ACTOR_LENGTH = 200;
  private static final int MAX_REASON_LENGTH = 2000;

  private final String reason;
  private final @Nullable String actor;
  private final @Nullable String commandId;

  private AuditInfo(String reason, @Nullable String actor, @Nullable String commandId) {
    this.reason = reason;
    this.actor = actor;
    this.commandId = commandId;
  }

  /**
   * Creates audit information with the given reason.
   *
   * @param reason 1 to 2,000 characters
   * @return an instance with the default actor and command ID
   * @throws FenceException DUR100 if the reason is empty or too long
   */
  public static AuditInfo reason(String reason) {
    Arguments.length("reason", reason, 1, MAX_REASON_LENGTH);
    return new AuditInfo(reason, null, null);
  }

  /** {@return the reason for the command} */
  public String reason() {
    return reason;
  }

  /**
   * Sets who issues the command. Default: the name of the database role.
   *
   * @param actor 1 to 200 characters
   * @return a copy with this actor
   * @throws FenceException DUR100 if the actor is empty or too long
   */
  public AuditInfo actor(String actor) {
    Arguments.length("actor", actor, 1, MAX_ACTOR_LENGTH);
    return new AuditInfo(reason, actor, commandId);
  }

  /** {@return the actor, or empty if the name of the database role is recorded as the actor} */
  public Optional<String> actor() {
    return Optional.ofNullable(actor);
  }

  /**
   * Sets an ID, such as a ticket number, that makes the command idempotent. A command that is
   * repeated with the same ID continues with the remaining jobs and changes no job twice. Default:
   * a random ID for each call.
   *
   * @param commandId 1 to 150 characters from {@code A-Z a-z 0-9 . _ : -}
   * @return a copy with this ID
   * @throws FenceException DUR100 if the ID is invalid
   */
  public AuditInfo commandId(String commandId) {
    Arguments.length("commandId", commandId, 1, MAX_COMMAND_ID_LENGTH);
    return new AuditInfo(reason, actor, Identifiers.check("commandId", commandId));
  }

  /** {@return the command ID, or empty if a random ID is used} */
  public Optional<String> commandId() {
    return Optional.ofNullable(commandId);
  }

  /** Omits all values, which may contain personal data. */
  @Override
  public String toString() {
    return "AuditInfo[hasCommandId=" + (commandId != null) + "]";
  }
}
