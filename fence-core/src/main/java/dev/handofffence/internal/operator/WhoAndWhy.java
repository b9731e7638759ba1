package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.operator.AuditInfo;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Actor, reason and id of a decision, as the history has them.
 *
 * @param givenActor null for the database's login
 * @param givenId null for a random one
 */
public record WhoAndWhy(String reason, @Nullable String givenActor, @Nullable String givenId)
    implements AuditInfo {

  /** Leaves room for the id of each Work. */
  private static final int LONGEST_ID = 150;

  private static final int LONGEST_ACTOR = 200;
  private static final int LONGEST_REASON = 2000;

  /** Checks the reason. */
  public static WhoAndWhy because(String reason) {
    checkLength("reason", reason, LONGEST_REASON);
    return new WhoAndWhy(reason, null, null);
  }

  @Override
  public WhoAndWhy actor(String actor) {
    checkLength("actor", actor, LONGEST_ACTOR);
    return new WhoAndWhy(reason, actor, givenId);
  }

  @Override
  public WhoAndWhy commandId(String id) {
    if (id.length() > LONGEST_ID) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "decision id of " + id.length() + " characters; allowed are 1 to " + LONGEST_ID);
    }
    return new WhoAndWhy(reason, givenActor, Identifiers.check("command id", id));
  }

  /** Returns the id of a complete decision. */
  String id() {
    return Objects.requireNonNull(givenId);
  }

  /** Returns the actor of a complete decision. */
  String actor() {
    return Objects.requireNonNull(givenActor);
  }

  boolean mayBeRepeated() {
    return givenId != null;
  }

  /** Returns the decision with everything that was left open. */
  WhoAndWhy complete(String login) {
    return new WhoAndWhy(
        reason,
        Optional.ofNullable(givenActor).orElse(login),
        Optional.ofNullable(givenId).orElseGet(() -> UUID.randomUUID().toString()));
  }

  private static void checkLength(String what, String value, int longest) {
    if (value.isEmpty() || value.length() > longest) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          what + " of " + value.length() + " characters; allowed are 1 to " + longest);
    }
  }

  /** Returns a text without actor and reason, which may name people. */
  @Override
  public String toString() {
    return "Decision[" + (givenId == null ? "" : "with an id") + "]";
  }
}
