package dev.handofffence.internal.schedule;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;

/** Applies daylight saving time to an expression that is evaluated in local time only. */
record CronRule(CronExpression expression, ZoneRules rules) {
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
          return new PlannedRun(local.toInstant(offset), local.toString());
        }
      } else if (!expression.matchesEveryHour() && local.isBefore(transition.getDateTimeAfter())) {
        return new PlannedRun(transition.getInstant(), local.toString()); // the end of the gap
      } else {
        offset = transition.getOffsetAfter();
        local = transition.getDateTimeAfter().minusSeconds(1);
        transition = rules.nextTransition(transition.getInstant());
      }
    }
  }
}
