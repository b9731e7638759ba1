/**
 * Makes Apache HttpClient 5 call the {@link dev.handofffence.SendCheck}, which verifies right
 * before each request that a handoff authorizes it. Start with {@link
 * dev.handofffence.httpclient5.SendChecks}.
 */
@NullMarked
package dev.handofffence.httpclient5;

import org.jspecify.annotations.NullMarked;
