package dev.handofffence.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests schedules when the optional cron-utils dependency is missing. */
class WithoutCronUtilsTest {

  private static final WorkContract<String, String> TICK =
      WorkContract.of("tick", String.class, String.class, ProviderSafety.IDEMPOTENT);

  @AutoClose private final Store store = new Store();

  /**
   * An application that runs a worker against the given JDBC URL. The test loads this class without
   * cron-utils.
   */
  public static final class Service implements Consumer<String> {
    @Override
    public void accept(String url) {
      assertThatThrownBy(() -> Schedule.cron("a", "0 0 * * *", "UTC", TICK, ""))
          .hasMessageContainingAll("DUR100", "com.cronutils:cron-utils");
      RunResult result =
          Worker.builder(WorkQueue.of(connect(url, DurableDatabase.RUNTIME)))
              .dispatcher(connect(url, DurableDatabase.DISPATCHER))
              .register(Body.executor(TICK, work -> WorkExit.succeeded("sent")))
              .runOnce(10, Duration.ofMinutes(5));
      assertThat(result.stoppedBy()).isEmpty();
    }

    private static DataSource connect(String url, String role) {
      PGSimpleDataSource source = new PGSimpleDataSource();
      source.setUrl(url);
      source.setUser(role);
      source.setPassword(DurableDatabase.PASSWORD);
      return source;
    }
  }

  @Test
  void intervalScheduleFires_andCronScheduleStaysDueWithAnError() throws Exception {
    store.queue().schedule(Schedule.every("interval", Duration.ofDays(366), TICK, "interval"));
    store.queue().schedule(Schedule.cron("cron", "0 0 1 1 *", "UTC", TICK, "cron"));
    store.database.execute(
        "UPDATE durable.schedule SET clock_offset = next_at - now() + interval '1 day', due_at = now()");

    try (URLClassLoader loader = withoutCronUtils()) {
      Object service = loader.loadClass(Service.class.getName()).getConstructor().newInstance();
      Consumer.class.getMethod("accept", Object.class).invoke(service, store.database.jdbcUrl());
    }

    assertThat(store.operator().list(WorkFilter.byState(WorkState.SUCCEEDED), 10))
        .singleElement()
        .matches(job -> job.key().startsWith("interval@"));
    assertThat(
            store.database.queryValue(
                "SELECT error FROM durable.schedule WHERE name = 'cron' AND next_at < now() + clock_offset"))
        .contains("DUR151", "NoClassDefFoundError");
  }

  /**
   * Returns a class loader that cannot find cron-utils. It loads its own copies of the library and
   * test classes, and delegates other classes to the current class loader.
   */
  private static URLClassLoader withoutCronUtils() {
    ClassLoader dependencies =
        new ClassLoader(Service.class.getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.matches("(com\\.cronutils|dev\\.handofffence)\\.(?!generated|testing).*")) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    return new URLClassLoader(
        Stream.of(Schedule.class, Service.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new),
        dependencies);
  }
}
