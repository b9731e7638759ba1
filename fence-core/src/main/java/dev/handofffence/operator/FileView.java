package dev.handofffence.operator;

import dev.handofffence.Amount;
import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * One call of {@code sendBatch}, and what has become of its members.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface FileView {
  /** {@return the ID that the call has received} */
  String id();

  /** {@return the scope of the members} */
  String scope();

  /** {@return the contract of the members} */
  String contract();

  /** {@return when the file was recorded, right before its upload, by the database clock} */
  Instant recordedAt();

  /** {@return the members in the order of the file, without those that retention has removed} */
  List<Entry> members();

  /**
   * Adds up the amounts of the members in some states.
   *
   * @param states the states to include
   * @return one sum for each currency; empty if none of those members has an amount
   */
  List<Amount> sums(Set<State> states);

  /** {@return whether the file is unanswered, and nothing shows that the provider has it} */
  boolean isPossiblyLost();

  /**
   * {@return what happens next or should be done, in English; the wording may change in any
   * release}
   */
  String nextStep();

  /** A job in a file. */
  @Provisional
  interface Entry {
    /** {@return the job's ID} */
    UUID workId();

    /** {@return the key under which the provider knows the job} */
    UUID providerKey();

    /** {@return the application's key for the job} */
    String key();

    /** {@return what has become of the job in this file, whatever a later file has done} */
    State state();

    /** {@return the job's amount, if its contract declares one and the job is not purged} */
    Optional<Amount> amount();
  }

  /** What has become of a job in one file. */
  @Provisional
  enum State {
    /** The worker has not reported how the call ended. */
    UPLOADING,
    /** The call got no answer, and the provider has not mentioned the job since. */
    UNANSWERED,
    /** The provider has the job, and its outcome is not settled. */
    WAITING,
    /** The job had its effect. */
    PAID,
    /** The provider has paid it, and the money has come back. */
    RETURNED,
    /** The provider has declined it. */
    NOT_PAID,
    /** The provider has not taken it. */
    NOT_SENT
  }
}
