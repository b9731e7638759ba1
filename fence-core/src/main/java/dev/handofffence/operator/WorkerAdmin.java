package dev.handofffence.operator;

import java.util.List;
import java.util.UUID;

/**
 * Lists and drains workers. Created by {@link WorkerAdmin#list}, whose settings and errors apply.
 * Thread-safe. Methods may be added in any release.
 */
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
}
