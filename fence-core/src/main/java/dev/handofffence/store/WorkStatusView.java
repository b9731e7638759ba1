package dev.handofffence.store;

import static dev.handofffence.generated.Tables.WORK_STATUS;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import java.io.Serial;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Name;
import org.jooq.Record;
import org.jooq.Table;
import org.jooq.TableField;
import org.jooq.impl.EnumConverter;
import org.jooq.impl.TableImpl;

/**
 * The columns of the view {@code durable.work_status}, which has one row for each job of the
 * current scope. Start with {@link DurableSql#WORK_STATUS}. Instances are thread-safe.
 */
public final class WorkStatusView extends TableImpl<Record> {

  @Serial private static final long serialVersionUID = 1L;

  /** The name of the job's scope. */
  public final TableField<Record, String> SCOPE = column(WORK_STATUS.SCOPE);

  /** The key with which the job was enqueued. */
  public final TableField<Record, String> KEY = column(WORK_STATUS.KEY);

  /** The job's ID. */
  public final TableField<Record, UUID> WORK_ID = column(WORK_STATUS.WORK_ID);

  /** The idempotency key for the provider. */
  public final TableField<Record, UUID> PROVIDER_KEY = column(WORK_STATUS.PROVIDER_KEY);

  /** The name of the job's contract. */
  public final TableField<Record, String> CONTRACT = column(WORK_STATUS.CONTRACT);

  /** The job's state. */
  public final TableField<Record, WorkState> STATE = column(WORK_STATUS.STATE, WorkState.class);

  /**
   * Whether the effect has happened. After a failover that may have lost a send, {@code NO} is
   * shown as {@code UNKNOWN} until the job has been reviewed.
   */
  public final TableField<Record, Effect> EFFECT = column(WORK_STATUS.EFFECT, Effect.class);

  /** Why the job is waiting, has failed or was canceled; otherwise SQL {@code NULL}. */
  public final TableField<Record, String> CODE = column(WORK_STATUS.CODE);

  /** When the job was enqueued. */
  public final TableField<Record, Instant> ENQUEUED_AT = column(WORK_STATUS.ENQUEUED_AT);

  /**
   * The view's qualified name as plain SQL. With a generated table, an application that turns off
   * jOOQ's setting {@code renderSchema} would lose the schema {@code durable} from the name.
   */
  private final Table<Record> view;

  WorkStatusView(Name alias, Table<Record> view) {
    super(alias, null, view);
    this.view = view;
  }

  private <T> TableField<Record, T> column(Field<T> generated) {
    return createField(generated.getUnqualifiedName(), generated.getDataType());
  }

  private <E extends Enum<E>> TableField<Record, E> column(Field<String> generated, Class<E> type) {
    return createField(
        generated.getUnqualifiedName(),
        generated.getDataType().asConvertedDataType(new EnumConverter<>(String.class, type)));
  }

  @Override
  @CheckReturnValue
  public WorkStatusView as(String alias) {
    return (WorkStatusView) super.as(alias);
  }

  @Override
  @CheckReturnValue
  public WorkStatusView as(Name alias) {
    return new WorkStatusView(alias, view);
  }
}
