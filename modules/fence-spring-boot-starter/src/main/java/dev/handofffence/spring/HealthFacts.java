package dev.handofffence.spring;

import dev.handofffence.Problem;
import dev.handofffence.worker.WorkerHealth;
import java.util.LinkedHashMap;
import java.util.Map;

/** Facts about a worker for health and the endpoint, for both versions of Spring Boot. */
final class HealthFacts {

  private HealthFacts() {}

  /** Returns the name of the status: a worker that begins or ends is no failure. */
  static String status(WorkerHealth health) {
    return switch (health.state()) {
      case HEALTHY -> "UP";
      case NOT_STARTED, DRAINING, STOPPED -> "OUT_OF_SERVICE";
      case STALLED, UNAVAILABLE, INCOMPATIBLE -> "DOWN";
    };
  }

  static Map<String, Object> details(WorkerHealth health) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("state", health.state().name());
    health.problem().ifPresent(problem -> describe(problem, details));
    health.detail().ifPresent(observed -> details.put("observed", observed));
    details.put("running", health.running());
    details.put("places", health.concurrency());
    details.put("stuck", health.stuck());
    return details;
  }

  private static void describe(Problem problem, Map<String, Object> details) {
    details.put("code", problem.code());
    details.put("problem", problem.message());
    details.put("fix", problem.fix());
  }
}
