package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.support.SimpleThreadScope;

/** Spring Cloud's {@code @RefreshScope} is a scope with a proxy, like the one in this test. */
class RefreshScopeTest {

  static class RefreshableDatabase {
    @Bean
    @Scope(value = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
    DataSource dataSource() {
      throw new AssertionError("The starter must refuse the proxy without using it");
    }
  }

  @Test
  void dataSourceThatCanBeReplaced_failsTheStartup() {
    assertThatThrownBy(() ->
            SmallContext.start(
                context ->
                    context.getBeanFactory().registerScope("refresh", new SimpleThreadScope()),
                Map.of(),
                RefreshableDatabase.class))
        .rootCause()
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("@RefreshScope");
  }
}
