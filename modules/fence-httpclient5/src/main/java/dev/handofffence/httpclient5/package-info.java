/**
 * Makes Apache HttpClient 5 call the send check. Start with {@link
 * dev.handofffence.httpclient5.SendChecks}.
 */
@NullMarked
package dev.handofffence.httpclient5;

import org.jspecify.annotations.NullMarked;
