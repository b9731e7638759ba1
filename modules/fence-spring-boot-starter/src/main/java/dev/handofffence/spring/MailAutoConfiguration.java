package dev.handofffence.spring;

import dev.handofffence.mail.MailServer;
import jakarta.mail.Session;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.JavaMailSenderImpl;
import org.springframework.util.ReflectionUtils;

/**
 * Provides the {@link MailServer} bean. It does so even if {@code fence.enabled} is false, because
 * the application's {@code WorkDefinition} beans inject it, and the context would not start without
 * it.
 */
@AutoConfiguration
@ConditionalOnClass({MailServer.class, JavaMailSenderImpl.class})
@EnableConfigurationProperties(FenceProperties.class)
class MailAutoConfiguration {

  private static final Logger LOG = LoggerFactory.getLogger(MailAutoConfiguration.class);

  /**
   * The host of a server that must send nothing. This name never resolves (RFC 6761 section 6.4),
   * whereas the default, localhost, might deliver.
   */
  private static final String NO_HOST = "no-mail-sender.invalid.";

  private static final Set<String> SENDING_METHODS =
      Set.of("send", "doSend", "connectTransport", "getTransport");

  /** The bean is lazy, so that an application without mail jobs needs no mail settings. */
  @Bean
  @Lazy
  @ConditionalOnMissingBean
  MailServer fenceMailServer(ObjectProvider<JavaMailSender> senders, FenceProperties properties) {
    // Only a mock has no session.
    if (!(senders.getIfUnique() instanceof JavaMailSenderImpl mail) || mail.getSession() == null) {
      return refuse(
          "the application has no single JavaMailSenderImpl, or has mocked it",
          "Add spring-boot-starter-mail and set spring.mail.host, or define a MailServer bean.",
          properties);
    } else if (overridesSending(mail) || hasAspect(mail)) {
      return refuse(
          "they would bypass the subclass or aspect that changes how the JavaMailSender sends",
          "If that code drops or redirects messages, do the same in your jobs, or use a test server."
              + " Then define a MailServer bean.",
          properties);
    }
    serverOf(mail); // invalid settings fail the startup
    // Each attempt reads the sender's settings again, because they can change at run time, as with
    // a password that is an access token.
    return MailServer.suppliedBy(() -> serverOf(mail));
  }

  private static MailServer serverOf(JavaMailSenderImpl mail) {
    return MailServer.of(mail.getSession(), mail.getProtocol(), mail.getHost(), mail.getPort())
        .login(mail.getUsername(), mail.getPassword());
  }

  private static boolean overridesSending(JavaMailSenderImpl mail) {
    return Stream.of(ReflectionUtils.getAllDeclaredMethods(AopProxyUtils.ultimateTargetClass(mail)))
        .filter(method -> !method.getDeclaringClass().isAssignableFrom(JavaMailSenderImpl.class))
        .anyMatch(method -> SENDING_METHODS.contains(method.getName()));
  }

  /**
   * Whether an aspect intercepts the sender's methods. The proxy of a scoped bean has an advisor
   * too, but that one only adds an interface, and does not count.
   */
  private static boolean hasAspect(JavaMailSenderImpl mail) {
    return mail instanceof Advised proxy
        && Stream.of(proxy.getAdvisors()).anyMatch(PointcutAdvisor.class::isInstance);
  }

  /** Fails the startup if jobs run here, and otherwise returns a server that cannot be reached. */
  private static MailServer refuse(String cause, String remedy, FenceProperties properties) {
    String problem = "Mail jobs cannot be sent, because " + cause + ".";
    if (properties.enabled() && properties.worker().enabled()) {
      throw new SetupException(
          problem, remedy + " In a test that mocks the sender, set fence.worker.enabled=false.");
    }
    LOG.warn("{} They can still be enqueued.", problem);
    return MailServer.of(Session.getInstance(new Properties()), null, NO_HOST, -1);
  }
}
