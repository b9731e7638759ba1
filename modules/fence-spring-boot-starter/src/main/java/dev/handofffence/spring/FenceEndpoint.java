package dev.handofffence.spring;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/** Says what needs attention: Work that is overdue, fails or is suspended, and who works. */
@Endpoint(id = "fence")
final class FenceEndpoint {

  /** Work that has been due for longer than this waits for more than the next free place. */
  private static final Duration OVERDUE = Duration.ofMinutes(1);

  private static final Duration ALIVE = Duration.ofMinutes(1);

  private final @Nullable Worker worker;
  private final @Nullable WorkOperator operator;

  FenceEndpoint(@Nullable Worker worker, @Nullable WorkOperator operator) {
    this.worker = worker;
    this.operator = operator;
  }

  @ReadOperation
  public Map<String, Object> overview() {
    Map<String, Object> overview = new LinkedHashMap<>();
    if (worker != null) {
      overview.put("worker", HealthFacts.details(worker.health()));
    }
    if (operator != null) {
      List<WorkCount> counts = operator.counts();
      overview.put("overdue", those(counts, FenceEndpoint::isOverdue));
      overview.put("failing", those(counts, FenceEndpoint::isFailing));
      overview.put("suspended", those(counts, each -> each.state() == WorkState.SUSPENDED));
      overview.put(
          "workers",
          operator.workers().stream()
              .filter(FenceEndpoint::isAlive)
              .map(FenceEndpoint::describe)
              .toList());
    }
    return overview;
  }

  private static boolean isOverdue(WorkCount count) {
    return count.state() == WorkState.READY && count.age().compareTo(OVERDUE) > 0;
  }

  private static boolean isFailing(WorkCount count) {
    return count.state() == WorkState.READY && count.code().isPresent();
  }

  private static boolean isAlive(WorkerView each) {
    return each.stoppedAt().isEmpty() && each.sinceHeartbeat().compareTo(ALIVE) < 0;
  }

  private static List<Map<String, Object>> those(
      List<WorkCount> counts, Predicate<WorkCount> which) {
    return counts.stream().filter(which).map(FenceEndpoint::describe).toList();
  }

  private static Map<String, Object> describe(WorkCount count) {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("contract", count.contract());
    count.code().ifPresent(code -> facts.put("code", code));
    facts.put("count", count.count());
    facts.put("oldest", count.age().toString());
    return facts;
  }

  private static Map<String, Object> describe(WorkerView worker) {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("id", worker.workerId().toString());
    facts.put("name", worker.displayName());
    facts.put("startedAt", worker.startedAt().toString());
    facts.put("draining", worker.drainRequestedAt().isPresent());
    return facts;
  }
}
