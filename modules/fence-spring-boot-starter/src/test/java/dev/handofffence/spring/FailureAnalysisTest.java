package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import dev.handofffence.spring.SmallContext.OneDatabase;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Checks that each configuration error fails startup with a suggested fix. */
class FailureAnalysisTest {

  private static final TestDatabase DATABASE = TestDatabase.empty();

  private static final Map<String, Object> DEPLOY = Map.of("fence.schema.mode", "deploy");

  private static FailureAnalysis analyze(Throwable failure) {
    return analyze(failure, new MockEnvironment());
  }

  private static FailureAnalysis analyze(Throwable failure, MockEnvironment environment) {
    FailureAnalysis analysis = new FenceFailureAnalyzer(environment).analyze(failure);
    return Objects.requireNonNull(analysis, () -> "no analysis of " + failure);
  }

  private static FailureAnalysis analyzeFailedStartup(
      Map<String, Object> settings, Class<?>... beans) {
    return analyze(catchThrowable(() -> SmallContext.start(DATABASE, settings, beans).close()));
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.MINUTES, threadMode = ThreadMode.SEPARATE_THREAD)
  void cyclicCauses_areLeftToOtherAnalyzers() {
    Exception inner = new IllegalStateException();
    Exception outer = new IllegalStateException(inner);
    inner.initCause(outer);

    assertThat(new FenceFailureAnalyzer(new MockEnvironment()).analyze(outer)).isNull();
  }

  @Test
  void missingSchema_suggestsDeployMode() {
    TestDatabase empty = TestDatabase.empty();
    FailureAnalysis analysis =
        analyze(
            catchThrowable(() -> SmallContext.start(empty, Map.of(), OneDatabase.class).close()));
    assertThat(analysis.getDescription()).startsWith("DUR400");
    assertThat(analysis.getAction()).startsWith("Set fence.schema.mode=deploy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"deploy", "DEPLOY"})
  void deployMode_isNotSuggestedIfItIsSet(String mode) {
    MockEnvironment settings = new MockEnvironment().withProperty("fence.schema.mode", mode);

    assertThat(Problem.values())
        .allSatisfy(problem ->
            assertThat(analyze(new FenceException(problem), settings).getAction())
                .isNotBlank()
                .doesNotContain("fence.schema.mode=deploy"));
  }

  @Test
  void wrongEpoch_isBlamedOnItsProperty() {
    Map<String, Object> settings = Map.of("fence.epoch", UUID.randomUUID().toString());
    Throwable failure =
        catchThrowable(
            () -> SmallContext.start(TestDatabase.deployed(), settings, OneDatabase.class).close());

    assertThat(analyze(failure).getAction()).contains("fence.epoch").doesNotContain("deploy");
  }

  @Test
  void schemaOnlyCopy_doesNotSuggestDeployMode() {
    TestDatabase copy = TestDatabase.deployed();
    copy.execute("set session_replication_role = replica; delete from durable.store");
    FailureAnalysis analysis =
        analyze(
            catchThrowable(() -> SmallContext.start(copy, Map.of(), OneDatabase.class).close()));
    assertThat(analysis.getDescription()).contains("--exclude-schema=durable");
    assertThat(analysis.getAction()).doesNotContain("deploy");
  }

  @Component("chargeCard")
  @Transactional
  static class TransactionalExecutor extends Ping {

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      return super.execute(work);
    }
  }

  @Test
  void transactionalExecutor_isNamedInTheError() {
    FailureAnalysis analysis =
        analyzeFailedStartup(DEPLOY, OneDatabase.class, TransactionalExecutor.class);
    assertThat(analysis.getDescription())
        .contains("'chargeCard'")
        .contains(TransactionalExecutor.class.getName())
        .contains("@Transactional");
    assertThat(analysis.getAction()).startsWith("Remove @Transactional");
  }

  static class TwoDatabases {

    @Bean
    DataSource one() {
      return new PGSimpleDataSource();
    }

    @Bean
    DataSource other() {
      return new PGSimpleDataSource();
    }
  }

  @Test
  void multipleDataSources_suggestSelectingOne() {
    assertThat(analyzeFailedStartup(DEPLOY, TwoDatabases.class).getAction())
        .startsWith("Set fence.datasource");
  }

  @Test
  void unsupportedDatabase_suggestsDisablingTheStarter() {
    assertThat(analyze(new FenceException(Problem.UNSUPPORTED_DATABASE)).getAction())
        .contains("fence.enabled=false");
  }

  static class NoTransactionManager {

    @Bean
    DataSource dataSource(TestDatabase database) {
      return new OneDatabase().dataSource(database);
    }
  }

  @Test
  void missingTransactionManager_isNamedInTheError() {
    assertThat(analyzeFailedStartup(DEPLOY, NoTransactionManager.class, Ping.class).getAction())
        .startsWith("Define a JdbcTransactionManager");
  }

  @Test
  void applicationsLoginAsTheOwner_isRejected() {
    Map<String, Object> settings =
        Map.of("fence.schema.mode", "deploy", "fence.owner.username", DATABASE.username());
    assertThat(analyzeFailedStartup(settings, OneDatabase.class).getAction())
        .contains("remove fence.owner");
  }

  @Test
  void everyProblem_hasAnAction() {
    for (Problem problem : Problem.values()) {
      assertThat(analyze(new FenceException(problem)).getAction()).isNotBlank();
    }
  }

  @Test
  void unrelatedFailure_isNotAnalyzed() {
    assertThat(
            new FenceFailureAnalyzer(new MockEnvironment()).analyze(new IllegalStateException("x")))
        .isNull();
  }
}
