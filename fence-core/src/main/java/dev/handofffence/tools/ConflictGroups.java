package dev.handofffence.tools;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Counts and lists the open conflicts by group, so that many of one kind do not hide another.
 * Created by {@link OperatorTools#conflictGroups}, whose settings and errors apply. Thread-safe.
 */
@Provisional
public interface ConflictGroups {

  /** {@return all groups, smallest first} */
  List<Group> list();

  /**
   * Lists the conflicts of a group that has a {@linkplain Group#kind kind}.
   *
   * @param group the {@linkplain Group#id ID} of the group
   * @param until the time of the newest conflict to list
   * @param offset the number of conflicts to skip
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the conflicts, newest first
   */
  List<WorkConflict> conflicts(String group, Instant until, int offset, int limit);

  /**
   * Like {@link #conflicts}, for a group of conflicts without a job.
   *
   * @param group the {@linkplain Group#id ID} of the group
   * @param until the time of the newest operation to list
   * @param offset the number of operations to skip
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the operations, newest first
   */
  List<ForeignOperation> foreignOperations(String group, Instant until, int offset, int limit);

  /**
   * Finds the conflicts without a job that have a reference.
   *
   * @param reference the provider's ID of an operation
   * @return up to 1,000 operations, newest first
   */
  List<ForeignOperation> foreignOperationsWith(String reference);

  /**
   * Like {@link WorkOperator#acknowledge}, for many conflicts, in transactions of up to 500.
   *
   * @param conflicts the conflicts to close
   * @param audit the reason and actor
   * @return the number that were still open. Those whose jobs must be resolved first stay open, and
   *     are refused with {@link Problem#EVIDENCE_REQUIRED}.
   */
  CommandResult acknowledge(List<WorkConflict> conflicts, AuditInfo audit);

  /**
   * Like {@link #acknowledge}, for conflicts without a job.
   *
   * @param operations the operations to close
   * @param audit the reason and actor
   * @return the number that were still open
   */
  CommandResult acknowledgeOperations(List<ForeignOperation> operations, AuditInfo audit);

  /**
   * Finds the jobs that have an open conflict.
   *
   * @param jobs jobs from {@link WorkOperator#list}
   * @return the IDs of those among them that have one
   */
  Set<UUID> jobsInConflict(List<WorkView> jobs);

  /**
   * The conflicts with one contract and kind. Those without a job are grouped by their contracts,
   * their source, whether they have a provider key, and whether they are rejections.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Group {

    /** {@return a text that identifies the group, and holds no application data} */
    String id();

    /** {@return the names of the contracts} */
    List<String> contracts();

    /** {@return the kind of the conflicts; empty if they have no job} */
    Optional<WorkConflict.Kind> kind();

    /** {@return the number of open conflicts} */
    long count();
  }
}
