package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.operator.WhoAndWhy;

/** Actor and reason of a decision; kept in the history of each Work. Immutable. */
public interface AuditInfo {

  /**
   * Returns a decision of the database's login.
   *
   * @param reason 1 to 2,000 characters
   * @throws FenceException DUR100 when the text is empty or too long
   */
  static AuditInfo reason(String reason) {
    return WhoAndWhy.because(reason);
  }

  /**
   * Names the person who decides.
   *
   * @param actor 1 to 200 characters
   * @throws FenceException DUR100 when the text is empty or too long
   */
  AuditInfo actor(String actor);

  /**
   * Names the decision, for example by a ticket. Repeated under the same id, after a crash or by a
   * double click, it goes on where it stopped and decides about no Work twice. By default the id is
   * random.
   *
   * @param id 1 to 150 characters of {@code A-Z a-z 0-9 . _ : -}
   * @throws FenceException DUR100 when the text has another form
   */
  AuditInfo commandId(String id);
}
