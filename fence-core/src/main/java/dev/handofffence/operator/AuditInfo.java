package dev.handofffence.operator;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.Optional;

/**
 * The reason, actor and ID of an operator command. The reason and actor are recorded in the history
 * of every job that the command changes (protocol section 7). Immutable.
 *
 * <pre>{@code
 * AuditInfo audit = AuditInfo.reason("provider outage is over").actor("anna").commandId("INC-42");
 * }</pre>
 */
public sealed interface AuditInfo permits DefaultAuditInfo {

  /**
   * Creates audit information with the given reason.
   *
   * @param reason 1 to 2,000 characters
   * @return an instance with the default actor and command ID
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the reason is empty or too long
   */
  static AuditInfo reason(String reason) {
    return DefaultAuditInfo.reason(reason);
  }

  /** {@return the reason for the command} */
  String reason();

  /**
   * Sets who issues the command. Default: the name of the database role.
   *
   * @param actor 1 to 200 characters
   * @return a copy with this actor
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the actor is empty or too long
   */
  @CheckReturnValue
  AuditInfo actor(String actor);

  /** {@return the actor, or empty if the name of the database role is recorded as the actor} */
  Optional<String> actor();

  /**
   * Sets an ID, such as a ticket number, that makes the command idempotent. A command that is
   * repeated with the same ID continues with the remaining jobs and changes no job twice. Default:
   * a random ID for each call.
   *
   * @param commandId 1 to 150 characters from {@code A-Z a-z 0-9 . _ : -}
   * @return a copy with this ID
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the ID is invalid
   */
  @CheckReturnValue
  AuditInfo commandId(String commandId);

  /** {@return the command ID, or empty if a random ID is used} */
  Optional<String> commandId();
}
