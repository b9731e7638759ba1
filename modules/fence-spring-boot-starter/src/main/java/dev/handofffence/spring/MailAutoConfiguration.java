package dev.handofffence.spring;

import dev.handofffence.mail.MailServer;
import jakarta.mail.Session;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.JavaMailSenderImpl;

/** Provides the mail server, even without a queue, because definition beans depend on it. */
@AutoConfiguration
@ConditionalOnClass({MailServer.class, JavaMailSenderImpl.class})
@EnableConfigurationProperties(FenceProperties.class)
class MailAutoConfiguration {

  private static final Logger LOG = LoggerFactory.getLogger(MailAutoConfiguration.class);

  /** A name that never resolves (RFC 6761 section 6.4). The default, localhost, might deliver. */
  private static final String NO_HOST = "no-mail-sender.invalid.";

  /** The bean is lazy, so that an application without mail jobs needs no mail settings. */
  @Bean
  @Lazy
  @ConditionalOnMissingBean
  MailServer fenceMailServer(ObjectProvider<JavaMailSender> senders, FenceProperties properties) {
    // Only a mock has no session.
    if (senders.getIfUnique() instanceof JavaMailSenderImpl mail && mail.getSession() != null) {
      return MailServer.of(mail.getSession(), mail.getProtocol(), mail.getHost(), mail.getPort())
          .login(mail.getUsername(), mail.getPassword());
    }
    String problem =
        "Mail jobs cannot be sent, because the application has no single JavaMailSenderImpl, or has mocked it.";
    if (properties.enabled() && properties.worker().enabled()) {
      throw new SetupException(
          problem,
          "Add spring-boot-starter-mail and set spring.mail.host, or define a MailServer bean. In a"
              + " test that mocks the sender, set fence.worker.enabled=false.");
    }
    LOG.warn("{} They can still be enqueued.", problem);
    return MailServer.of(Session.getInstance(new Properties()), null, NO_HOST, -1);
  }
}
