package dev.handofffence.spring;

import dev.handofffence.mail.MailServer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.JavaMailSenderImpl;

/** Provides the mail server, even without a queue, because definition beans depend on it. */
@AutoConfiguration
@ConditionalOnClass({MailServer.class, JavaMailSenderImpl.class})
class MailAutoConfiguration {

  /** The bean is lazy, so that an application without mail jobs needs no mail settings. */
  @Bean
  @Lazy
  @ConditionalOnMissingBean
  MailServer fenceMailServer(ObjectProvider<JavaMailSender> senders) {
    if (!(senders.getIfUnique() instanceof JavaMailSenderImpl mail)) {
      throw new SetupException(
          "A MailServer is needed, but the application has no single JavaMailSenderImpl.",
          "Add spring-boot-starter-mail and set spring.mail.host, or define a MailServer bean.");
    }
    return MailServer.of(mail.getSession(), mail.getProtocol(), mail.getHost(), mail.getPort())
        .login(mail.getUsername(), mail.getPassword());
  }
}
