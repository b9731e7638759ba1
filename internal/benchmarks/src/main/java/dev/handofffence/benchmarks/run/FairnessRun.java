package dev.handofffence.benchmarks.run;

import dev.handofffence.benchmarks.contender.Entry;
import dev.handofffence.benchmarks.contender.Seedable;
import dev.handofffence.benchmarks.process.ContenderHandle;
import dev.handofffence.benchmarks.report.ReportFiles;
import dev.handofffence.benchmarks.report.Samples;
import dev.handofffence.benchmarks.report.TextTable;
import dev.handofffence.benchmarks.server.Seed;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** How long the few jobs of some tenants wait while another tenant has very many that are due. */
final class FairnessRun implements Run {

  private static final int JOBS = 10;

  /** The process that accepts has only just started: its first jobs wait for its classes. */
  private static final int COLD = 10;

  private static final long CROWD = 200_000;
  private static final long QUICK_CROWD = 20_000;
  private static final Duration LEAST_PAUSE = Duration.ofMillis(5);
  private static final Duration MOST_PAUSE = Duration.ofMillis(15);

  private final Map<String, Samples> waits = new LinkedHashMap<>();

  @Override
  public void run(Bench bench, Settings settings, Progress progress) throws Exception {
    long crowd = Boolean.getBoolean("bench.quick") ? QUICK_CROWD : CROWD;
    for (int round = 0; round < settings.rounds(); round++) {
      for (long others : new long[] {0, crowd}) {
        String condition = "beside %,d jobs of another tenant".formatted(others);
        progress.say("round " + (round + 1) + ", " + condition);
        Latencies waited = measure(bench, others);
        add(condition + ", median", waited.millis(0.5));
        add(condition + ", longest", waited.millis(1));
      }
    }
  }

  private static Latencies measure(Bench bench, long others) throws Exception {
    List<String> seed = ((Seedable) Entry.FENCE.contender()).pendingOfOneTenant();
    try (Scene scene = Scene.open(bench, Entry.FENCE);
        ContenderHandle producer = bench.start(Entry.FENCE)) {
      Seed.insert(scene.database(), seed, others, 1);
      bench.settle(scene.database());
      ContenderHandle workers = bench.process(Entry.FENCE);
      workers.open(scene.database(), 8);
      workers.startIdle();
      producer.produce(scene.database(), COLD + JOBS, LEAST_PAUSE, MOST_PAUSE);
      return Latencies.of(workers.collect(COLD + JOBS, Settings.PATIENCE).nanos(), COLD);
    }
  }

  private void add(String what, double millis) {
    waits.computeIfAbsent(what, key -> new Samples()).add(millis);
  }

  @Override
  public String report(ReportFiles files, Map<String, Object> context) throws Exception {
    TextTable table = new TextTable(List.of(JOBS + " jobs waited", "ms: median [min - max]"));
    waits.forEach(
        (what, samples) -> {
          context.put(what, Json.of(samples));
          table.row(List.of(what, text(samples)));
        });
    files.json(context);
    return table.toString();
  }

  private static String text(Samples samples) {
    return String.format(
        Locale.ROOT, "%,.1f [%,.1f - %,.1f]", samples.median(), samples.min(), samples.max());
  }
}
