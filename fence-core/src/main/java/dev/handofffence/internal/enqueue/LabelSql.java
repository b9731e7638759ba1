package dev.handofffence.internal.enqueue;

import static dev.handofffence.generated.Tables.LABEL;
import static dev.handofffence.generated.Tables.WORK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.StoreCipher;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.Field;
import org.jooq.Table;
import org.jspecify.annotations.Nullable;

/** Inserts the labels of new jobs. A batch without labels does not use this statement. */
final class LabelSql {

  @SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
  private record Label(NewWork job, String name, String value, byte @Nullable [] encrypted) {}

  private static final ArrayColumn<Label, Long> SCOPE_KEY =
      bound(LABEL.SCOPE_KEY, label -> label.job.scopeKey());
  private static final ArrayColumn<Label, UUID> WORK_ID =
      bound(LABEL.WORK_ID, label -> label.job.id());
  private static final ArrayColumn<Label, String> NAME = bound(LABEL.NAME, Label::name);
  private static final ArrayColumn<Label, String> VALUE = bound(LABEL.VALUE, Label::value);
  private static final ArrayColumn<Label, byte[]> ENCRYPTED =
      bound(LABEL.ENCRYPTED_VALUE, Label::encrypted);
  private static final ArrayTable<Label> LABELS =
      new ArrayTable<>(List.of(SCOPE_KEY, WORK_ID, NAME, VALUE, ENCRYPTED));

  /** Overrides the planner settings, because the transaction may be the application's. */
  private static final Script INSERT = Script.of(PlannerSql.OVERRIDE, insert(), PlannerSql.RESTORE);

  private LabelSql() {}

  /** Adds the statement to a round trip, after the one that inserts the jobs. */
  static void append(RoundTrip roundTrip, List<NewWork> jobs, StoreCipher cipher) {
    List<Label> labels = new ArrayList<>();
    for (NewWork job : jobs) {
      job.request().labels().forEach((name, value) -> labels.add(label(job, name, value, cipher)));
    }
    if (!labels.isEmpty()) {
      roundTrip.add(INSERT, LABELS.bind(new Binds(), labels));
    }
  }

  /**
   * A duplicate request has no row with its ID, so its labels are skipped. The labels already exist
   * if the insert is repeated because its response was lost.
   */
  private static Statement insert() {
    Table<?> job =
        select(WORK.WORK_ID)
            .from(WORK)
            .where(WORK.SCOPE_KEY.eq(SCOPE_KEY.field()))
            .and(WORK.WORK_ID.eq(WORK_ID.field()))
            .and(WORK.PAYLOAD.isNotNull())
            .limit(inline(1)) // forces one lookup per label
            .asTable("job");
    return Statement.of(
        new InsertSelect()
            .set(LABEL.SCOPE_KEY, SCOPE_KEY.field())
            .set(LABEL.WORK_ID, WORK_ID.field())
            .set(LABEL.NAME, NAME.field())
            .set(LABEL.VALUE, VALUE.field())
            .set(LABEL.ENCRYPTED_VALUE, ENCRYPTED.field())
            .build(insertInto(LABEL), select -> select.from(LABELS.table(), lateral(job)))
            .onConflictDoNothing());
  }

  private static <T> ArrayColumn<Label, T> bound(
      Field<T> column, Function<Label, @Nullable T> value) {
    return ArrayColumn.of("given", column.getName(), column.getDataType(), value);
  }

  private static Label label(NewWork job, String name, String value, StoreCipher cipher) {
    return cipher.isOn()
        ? new Label(
            job,
            name,
            cipher.searchable(value),
            cipher.seal(Place.ofLabel(job.scopeKey(), job.id()), value.getBytes(UTF_8)))
        : new Label(job, name, value, null);
  }
}
