package dev.handofffence.operator;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import java.util.List;
import java.util.UUID;

/**
 * Lists, drains and disconnects workers. Created by {@link WorkOperator#workers}, whose settings
 * and errors apply. Thread-safe.
 */
@Provisional
public interface WorkerAdmin {

  /** {@return up to 1,000 workers, most recent heartbeat first} */
  List<WorkerView> list();

  /**
   * Stops a worker from claiming jobs, starting with its next heartbeat.
   *
   * @param workerId the ID from {@link #list}
   * @param audit the reason and actor to record
   * @return false if the worker is unknown or has stopped
   */
  boolean drain(UUID workerId, AuditInfo audit);

  /**
   * Lets a drained worker claim jobs again, starting with its next heartbeat.
   *
   * @param workerId the ID from {@link #list}
   * @param audit the reason and actor to record
   * @return false if the worker is unknown or has stopped
   */
  boolean resume(UUID workerId, AuditInfo audit);

  /**
   * Ends the database sessions of a worker that no longer exists, so that its jobs stop waiting for
   * it. A proxy can keep such sessions open long after the worker's machine has disappeared. <b>If
   * the process is only frozen, it can still send a request after its job has been retried.</b>
   *
   * <p>The operator's role must be a member of {@code pg_signal_backend} or of the worker's role.
   *
   * @param workerId the ID from {@link #list}. A process that uses {@code runOnce} sends no
   *     heartbeats and is not listed, so take its ID from {@link WorkView#awaitedWorker}
   * @param audit the reason and actor to record
   * @return the process IDs of the sessions; empty if the worker has none
   * @throws dev.handofffence.FenceException {@link Problem#INVALID_REQUEST} if the worker has
   *     neither stopped nor {@linkplain WorkerView.State#LOST been lost}, or if the role may not
   *     end the sessions. The message then has the statement for a database administrator
   */
  List<Integer> disconnect(UUID workerId, AuditInfo audit);
}
