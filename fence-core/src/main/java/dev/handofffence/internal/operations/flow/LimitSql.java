package dev.handofffence.internal.operations.flow;

import static org.jooq.impl.DSL.param;

import dev.handofffence.Limit;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The three bind parameters that pass a provider's {@link Limit} to a statement. */
record LimitSql(Param<Integer> concurrency, Param<Integer> rate, Param<Long> periodMicros) {

  static LimitSql named(String prefix) {
    return new LimitSql(
        param(prefix + "_concurrency", SQLDataType.INTEGER),
        param(prefix + "_rate", SQLDataType.INTEGER),
        param(prefix + "_period", SQLDataType.BIGINT));
  }

  Field<Duration> period() {
    return Times.ofMicros(periodMicros);
  }

  Binds bind(Binds binds, Limit limit) {
    return binds
        .set(concurrency, limit.maxConcurrency())
        .set(rate, limit.maxPerPeriod())
        .set(periodMicros, TimeUnit.MICROSECONDS.convert(limit.period()));
  }
}
