/** Sends email over SMTP. Start with {@link dev.handofffence.mail.MailServer}. */
@NullMarked
package dev.handofffence.mail;

import org.jspecify.annotations.NullMarked;
