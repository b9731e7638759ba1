package dev.handofffence.spring;

import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/**
 * The Actuator endpoint that lists the active workers and counts overdue, retrying and suspended
 * jobs. A group of ready jobs is overdue if its oldest has been due for longer than {@link
 * #OVERDUE_AFTER}. The group's size is reported as {@code due}, because its other jobs may have
 * become due only just now.
 */
@Endpoint(id = "fence")
final class FenceEndpoint {

  /** A job is reported as overdue once it has been due for longer than this. */
  private static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

  private final List<Worker> localWorkers;

  /**
   * The application's {@code WorkOperator} bean, or null if it has no unique one. Without it, the
   * endpoint shows only the health of this process's workers.
   */
  private final @Nullable WorkOperator operator;

  FenceEndpoint(List<Worker> localWorkers, @Nullable WorkOperator operator) {
    this.localWorkers = localWorkers;
    this.operator = operator;
  }

  @ReadOperation
  public Map<String, Object> overview() {
    Map<String, Object> overview = new LinkedHashMap<>();
    if (!localWorkers.isEmpty()) {
      overview.put("worker", HealthMapper.details(HealthMapper.worst(localWorkers)));
    }
    if (operator != null) {
      List<WorkCount> counts = operator.tools().counts();
      overview.put("overdue", summarize(counts, FenceEndpoint::isOverdue, "due"));
      overview.put("retrying", summarize(counts, FenceEndpoint::isRetrying, "count"));
      overview.put(
          "suspended", summarize(counts, each -> each.state() == WorkState.SUSPENDED, "count"));
      overview.put(
          "workers",
          operator.workers().list().stream()
              .filter(each -> each.state().isLive())
              .map(FenceEndpoint::describe)
              .toList());
    }
    return overview;
  }

  private static boolean isOverdue(WorkCount count) {
    return count.state() == WorkState.READY
        && count.status() != DisplayStatus.BLOCKED
        && count.age().compareTo(OVERDUE_AFTER) > 0;
  }

  /**
   * Whether the jobs are ready again after an unsuccessful attempt. A ready job has a code only
   * after such an attempt.
   */
  private static boolean isRetrying(WorkCount count) {
    return count.state() == WorkState.READY && count.code().isPresent();
  }

  private static List<Map<String, Object>> summarize(
      List<WorkCount> counts, Predicate<WorkCount> filter, String sizeName) {
    return counts.stream().filter(filter).map(each -> describe(each, sizeName)).toList();
  }

  private static Map<String, Object> describe(WorkCount count, String sizeName) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("contract", count.contract());
    count.code().ifPresent(code -> details.put("code", code));
    details.put("effect", count.effect().name());
    details.put(sizeName, count.count());
    details.put("oldest", count.age().toString());
    return details;
  }

  private static Map<String, Object> describe(WorkerView worker) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("id", worker.workerId().toString());
    details.put("name", worker.displayName());
    details.put("startedAt", worker.startedAt().toString());
    details.put("draining", worker.state() == WorkerView.State.DRAINING);
    return details;
  }
}
