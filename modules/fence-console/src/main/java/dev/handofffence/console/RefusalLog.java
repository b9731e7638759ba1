package dev.handofffence.console;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs refused requests, at a rate that a client cannot raise. Thread-safe. */
final class RefusalLog {

  private static final Logger LOG = LoggerFactory.getLogger(FenceConsole.class);
  private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int LINES_PER_PERIOD = 10;
  private static final int MAX_LENGTH = 500;

  private long periodStart = System.nanoTime();
  private int lines;
  private long total;

  /** Logs a text that may contain a client's input. The running total reveals omitted lines. */
  synchronized void refused(String text) {
    total++;
    long now = System.nanoTime();
    if (now - periodStart >= PERIOD_NANOS) {
      periodStart = now;
      lines = 0;
    }
    if (lines < LINES_PER_PERIOD) {
      lines++;
      String shortened = text.substring(0, Math.min(text.length(), MAX_LENGTH));
      LOG.warn("Refused console request {}: {}", total, singleLine(shortened));
    }
  }

  /** Replaces the characters with which a client's input could forge a log line. */
  static String singleLine(String text) {
    return text.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
  }
}
