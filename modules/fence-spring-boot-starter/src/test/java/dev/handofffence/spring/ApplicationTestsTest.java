package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.mail.MailServer;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.TestWorker;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.Session;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.JavaMailSenderImpl;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the starter in the setups that an application's own tests commonly have. */
@ExtendWith(OutputCaptureExtension.class)
class ApplicationTestsTest {

  private static final String REMEDY = "fence.worker.enabled=false";
  private static final Map<String, Object> NO_WORKER = Map.of("fence.worker.enabled", "false");
  private static final WorkContract<String, Void> MAIL =
      MailServer.contract("mail", String.class, ProviderSafety.MANUAL_RESOLUTION);

  private final TestDatabase database = TestDatabase.deployed();
  private final Logger starterLog = (Logger) LoggerFactory.getLogger(getClass().getPackageName());

  @BeforeEach
  void showTheLog() {
    starterLog.setLevel(Level.INFO);
  }

  @AfterEach
  void hideTheLog() {
    starterLog.setLevel(null);
  }

  static class MailJob {
    @Bean
    WorkDefinition<String, Void> mail(MailServer server) {
      return WorkDefinition.of(MAIL)
          .alwaysAuthorized()
          .sendWith(
              server.message((message, work) -> {
                message.setFrom("shop@example.com");
                message.setRecipients(RecipientType.TO, work.payload());
                message.setText("Welcome");
              }));
    }
  }

  static class MockedSender {
    @Bean
    JavaMailSender sender() {
      return mock(JavaMailSender.class);
    }
  }

  static class MockedSenderClass {
    @Bean
    JavaMailSender sender() {
      return new JavaMailSenderImpl() {
        @Override
        public synchronized Session getSession() {
          return null;
        }
      };
    }
  }

  static class NoSender {}

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(classes = {MockedSender.class, MockedSenderClass.class, NoSender.class})
  void realMailSender_isRequiredOnlyWhereJobsRun(Class<?> sender) {
    Class<?>[] beans = {OneDatabase.class, sender, MailJob.class, MailAutoConfiguration.class};
    SmallContext.start(database, Map.of("fence.enabled", "false"), beans).close();
    assertStartsOnlyWithoutAWorker(beans);
  }

  @Tag("slow")
  @Test
  void mailJobWithAMockedSender_sendsNothing(CapturedOutput log) {
    try (var context =
        SmallContext.start(
            database,
            NO_WORKER,
            OneDatabase.class,
            MockedSender.class,
            MailJob.class,
            MailAutoConfiguration.class)) {
      var job = workerOf(context).run(MAIL.request("1", "ada@example.com"));
      assertThat(job.effect()).isEqualTo(Effect.NO);
      assertThat(job.code()).contains("smtp_unreachable");
      assertThat(log).contains("Mail jobs cannot be sent");
    }
  }

  static class MockedQueue {
    @Bean
    WorkQueue queue() {
      return mock(WorkQueue.class);
    }
  }

  @Test
  void mockedQueue_namesThePropertyThatHelps() {
    assertStartsOnlyWithoutAWorker(OneDatabase.class, MockedQueue.class, Ping.class);
  }

  static class OneConnection extends OneDatabase {
    @Bean
    @Override
    DataSource dataSource(TestDatabase database) {
      HikariDataSource pool = new HikariDataSource();
      pool.setDataSource(super.dataSource(database));
      pool.setMaximumPoolSize(1);
      return pool;
    }
  }

  @Tag("slow")
  @Test
  void poolOfOneConnection_namesThePropertyThatHelps() {
    assertStartsOnlyWithoutAWorker(OneConnection.class, Ping.class);
  }

  @Test
  void transactionalTest_cannotOverlookItsJobs() {
    try (var context = SmallContext.start(database, NO_WORKER, OneDatabase.class, Ping.class)) {
      TestWorker worker = workerOf(context);
      var request = Ping.CONTRACT.request("1", "a note");
      List<ThrowingCallable> calls =
          List.of(
              worker::runDue,
              () -> worker.enqueued(Ping.CONTRACT),
              () -> worker.run(request),
              () -> worker.advance(Duration.ofHours(1)),
              () -> worker.verifyFailureModes(request, FakeProvider.returning(() -> "")));
      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(status -> {
            context.getBean(WorkQueue.class).enqueue(request);
            calls.forEach(
                call -> assertThatThrownBy(call).hasMessageContaining("Remove @Transactional"));
          });
      worker.runDue();
      assertThat(worker.enqueued(Ping.CONTRACT).get(0).effect()).isEqualTo(Effect.YES);
    }
  }

  @Test
  void enqueueWithoutATransaction_namesTheAnnotation() {
    try (var context = SmallContext.start(database, NO_WORKER, OneDatabase.class)) {
      assertThatThrownBy(() -> context.getBean(WorkQueue.class).enqueue(MAIL.request("1", "")))
          .hasMessageContainingAll("DUR101", "@Transactional");
    }
  }

  @Test
  void applicationWithoutAWorker_saysSo(CapturedOutput log) {
    SmallContext.start(database, Map.of(), OneDatabase.class, Ping.class).close();
    assertThat(log).doesNotContain("starts no worker");
    SmallContext.start(database, Map.of(), OneDatabase.class).close();
    assertThat(log)
        .contains("starts no worker, because it has no WorkDefinition bean", "@Configuration");
    SmallContext.start(database, NO_WORKER, OneDatabase.class, Ping.class).close();
    assertThat(log).contains("starts no worker, because fence.worker.enabled is false");
  }

  private void assertStartsOnlyWithoutAWorker(Class<?>... beans) {
    SmallContext.start(database, NO_WORKER, beans).close();
    assertThatThrownBy(() -> SmallContext.start(database, Map.of(), beans).close())
        .hasStackTraceContaining(REMEDY);
  }

  private static TestWorker workerOf(ApplicationContext context) {
    return TestWorker.on(context.getBean(WorkQueue.class), context.getBean(DataSource.class))
        .register(context.getBean(WorkDefinition.class));
  }

  /** Returns an object whose methods return null, like those of a mock. */
  private static <T> T mock(Class<T> type) {
    Object identity = new Object();
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                method.getDeclaringClass() == Object.class
                    ? method.invoke(identity, arguments)
                    : null));
  }
}
