package dev.handofffence.internal.schedule;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;

/**
 * Evaluates a cron expression in a time zone, including its daylight saving time transitions.
 *
 * <p>If the clocks go forward past a matching local time, the run takes place at the transition. If
 * they go back, so that a matching time occurs twice, only the first occurrence runs. An expression
 * that matches every hour is exempt from both rules: it runs whenever the clock shows a matching
 * time.
 */
record CronRule(CronExpression expression, ZoneRules rules) {
  /** Returns the first run after an instant. */
  PlannedRun next(Instant after) {
    ZoneOffset offset = rules.getOffset(after);
    ZoneOffsetTransition transition = rules.nextTransition(after);
    LocalDateTime local = LocalDateTime.ofInstant(after, offset);
    while (true) {
      local = expression.next(local);
      if (transition == null || local.isBefore(transition.getDateTimeBefore())) {
        if (expression.matchesEveryHour()) {
          return PlannedRun.of(local.toInstant(offset));
        } else if (rules.getOffset(local).equals(offset)) { // first occurrence of this local time
          return new PlannedRun(local.toInstant(offset), expression.label(local));
        }
      } else if (!expression.matchesEveryHour() && local.isBefore(transition.getDateTimeAfter())) {
        // The clocks skip this local time.
        return new PlannedRun(transition.getInstant(), expression.label(local));
      } else {
        // Nothing matches before the transition. Continue the search with the new offset.
        offset = transition.getOffsetAfter();
        local = transition.getDateTimeAfter().minusSeconds(1);
        transition = rules.nextTransition(transition.getInstant());
      }
    }
  }
}
