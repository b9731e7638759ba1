package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.mail.MailServer;
import dev.handofffence.test.FakeMailServer;
import dev.handofffence.test.TestWorker;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.MimeMessage;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DelegatingIntroductionInterceptor;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.JavaMailSenderImpl;

/** Mail jobs take the settings of the application's sender, but do not send through it. */
class MailSenderTest {

  static class Discarding extends JavaMailSenderImpl {
    @Override
    protected void doSend(MimeMessage[] messages, Object @Nullable [] originals) {}
  }

  static Stream<JavaMailSender> sendersWithRulesOfTheirOwn() {
    ProxyFactory withAspect = proxy(new JavaMailSenderImpl());
    withAspect.addAdvice(
        (MethodInterceptor)
            call -> call.getMethod().getName().equals("send") ? null : call.proceed());
    return Stream.of(
        new Discarding(),
        new Discarding() {},
        new JavaMailSenderImpl() {
          @Override
          public void send(SimpleMailMessage message) {}
        },
        new JavaMailSenderImpl() {
          @Override
          protected Transport getTransport(Session session) {
            throw new UnsupportedOperationException();
          }
        },
        (JavaMailSender) proxy(new Discarding()).getProxy(),
        (JavaMailSender) withAspect.getProxy());
  }

  @ParameterizedTest
  @MethodSource("sendersWithRulesOfTheirOwn")
  void senderThatJobsWouldBypass_isRefused(JavaMailSender sender) {
    assertThatThrownBy(() -> serverOf(sender))
        .hasStackTraceContaining("would bypass")
        .hasStackTraceContaining("define a MailServer bean");
  }

  static Stream<JavaMailSender> sendersThatOnlySupplySettings() {
    ProxyFactory scoped = proxy(new JavaMailSenderImpl()); // as for a refresh scope
    scoped.addAdvice(new DelegatingIntroductionInterceptor((Runnable) () -> {}));
    return Stream.of(
        new JavaMailSenderImpl() {
          @Override
          public String getPassword() {
            return "a token";
          }
        },
        (JavaMailSender) scoped.getProxy());
  }

  @ParameterizedTest
  @MethodSource("sendersThatOnlySupplySettings")
  void senderThatOnlySuppliesSettings_isAccepted(JavaMailSender sender) {
    assertThat(serverOf(sender)).isNotNull();
  }

  @Test
  void changedSettings_applyToTheNextAttempt() {
    JavaMailSenderImpl sender = new JavaMailSenderImpl();
    sender.setHost("localhost");
    sender.setPort(1);
    try (FakeMailServer smtp = FakeMailServer.start();
        var context =
            SmallContext.start(TestDatabase.deployed(), Map.of(), SmallContext.OneDatabase.class)) {
      WorkDefinition<String, Void> mail = new ApplicationTestsTest.MailJob().mail(serverOf(sender));
      TestWorker worker =
          TestWorker.on(context.getBean(WorkQueue.class), context.getBean(DataSource.class))
              .register(mail);
      AtomicInteger logins = new AtomicInteger();
      smtp.replyNext(FakeMailServer.Step.LOGIN, () -> "235 Login " + logins.incrementAndGet());
      sender.setPort(smtp.port());
      sender.setUsername("shop");
      sender.setPassword("renewed");

      assertThat(worker.run(mail.contract().request("1", "ada@example.com")).effect())
          .isEqualTo(Effect.YES);
      assertThat(logins).hasValue(1);
      assertThat(smtp.messages()).hasSize(1);
    }
  }

  private static ProxyFactory proxy(JavaMailSenderImpl target) {
    ProxyFactory factory = new ProxyFactory(target);
    factory.setProxyTargetClass(true);
    return factory;
  }

  private static MailServer serverOf(JavaMailSender sender) {
    try (var context = new AnnotationConfigApplicationContext()) {
      context.registerBean(JavaMailSender.class, () -> sender);
      context.register(MailAutoConfiguration.class);
      context.refresh();
      return context.getBean(MailServer.class);
    }
  }
}
