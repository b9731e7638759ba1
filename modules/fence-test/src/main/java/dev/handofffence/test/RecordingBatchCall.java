package dev.handofffence.test;

import dev.handofffence.CancellationToken;
import dev.handofffence.Work;
import dev.handofffence.WorkDefinition.FileCall;
import dev.handofffence.WorkExit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Wraps the call of {@code sendBatch} under test, and records an attempt for each of its jobs. */
record RecordingBatchCall<P, R>(
    FileCall<Map<Work<P, R>, Object>, P, R> delegate, Supplier<ScenarioRun> currentRun)
    implements FileCall<Map<Work<P, R>, Object>, P, R> {

  @Override
  public Function<Work<P, R>, @Nullable WorkExit<R>> call(
      String fileId, Map<Work<P, R>, Object> members) throws Exception {
    ScenarioRun run = currentRun.get();
    Map<Work<P, R>, RecordedAttempt> attempts = new LinkedHashMap<>();
    members.keySet().forEach(job -> attempts.put(job, run.begin(job, CancellationToken.none())));
    List<RecordedAttempt> batch = List.copyOf(attempts.values());
    batch.forEach(attempt -> attempt.join(batch));
    try {
      // The exits are computed here, so that a provider call in that function is recorded too.
      var answers = delegate.call(fileId, members);
      Map<Work<P, R>, Supplier<@Nullable WorkExit<R>>> exits = new LinkedHashMap<>();
      attempts.forEach((job, attempt) -> exits.put(job, exit(job, answers, attempt)));
      batch.get(0).reach(FaultPoint.RETURNED);
      return job -> Objects.requireNonNull(exits.get(job)).get();
    } catch (Throwable e) {
      batch.forEach(attempt -> threw(attempt, e));
      throw e;
    } finally {
      batch.forEach(run::end);
    }
  }

  /** Returns a supplier that repeats what the application's function did for the job. */
  private Supplier<@Nullable WorkExit<R>> exit(
      Work<P, R> job,
      Function<Work<P, R>, ? extends @Nullable WorkExit<R>> answers,
      RecordedAttempt attempt) {
    try {
      WorkExit<R> exit = answers.apply(job);
      attempt.returned(exit);
      return () -> exit;
    } catch (Exception e) {
      threw(attempt, e);
      return () -> {
        throw SneakyThrow.thrown(e);
      };
    }
  }

  private static void threw(RecordedAttempt attempt, Throwable error) {
    attempt.threw(error);
    attempt.note("threw " + error.getClass().getSimpleName());
  }
}
