package dev.handofffence.internal.sql;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.internal.sql.Columns.column;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.jooq.impl.DSL.select;

import java.util.List;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.junit.jupiter.api.Test;

/** Tests the lookup of a column in a derived table or a common table expression. */
class ColumnsTest {

  @Test
  void column_checksNameAndType() {
    for (Table<?> table :
        List.<Table<?>>of(
            select(DISPATCH.WORK_ID).from(DISPATCH).asTable("t"),
            DSL.name("t").as(select(DISPATCH.WORK_ID).from(DISPATCH)),
            DSL.name("t").as(DSL.deleteFrom(DISPATCH).returning(DISPATCH.WORK_ID)))) {
      assertThat(column(table, DISPATCH.WORK_ID).getQualifiedName())
          .isEqualTo(DSL.name("t", "work_id"));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> column(table, DISPATCH.SCOPE_KEY))
          .withMessage("t has no column scope_key of type Long");
      assertThatIllegalArgumentException()
          .isThrownBy(() -> column(table, Columns.named("work_id", SQLDataType.BIGINT)));
    }
  }
}
