package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.Effect;
import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoredValues;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.WorkContent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The application data of a job. */
public record StoredContent(
    Row row, StoredValues values, Optional<String> description, Map<String, String> labels)
    implements WorkContent {

  /** Returns the content in a row, or empty if the job has been purged. */
  public static Optional<WorkContent> of(OperatorContext context, WorkView work, Row row) {
    if (row.get(WORK.PAYLOAD) == null) {
      return Optional.empty();
    }
    String description = DescriptionSql.descriptions(context, List.of(work)).get(work.workId());
    return Optional.of(
        new StoredContent(
            row,
            new StoredValues(
                context.cipher(),
                ScopeKey.of(work.scope()),
                work.contract(),
                work.key(),
                work.providerKey(),
                row.get(WORK.PAYLOAD),
                storedResult(context, work, row)),
            Optional.ofNullable(description),
            DescriptionSql.labels(context, work)));
  }

  /**
   * Returns the job's result. It is normally in the permit of the attempt that succeeded.
   * Otherwise, it may be in an {@code outcome} row, which remains even if its success is later
   * disputed or reversed. Such a result therefore counts only while the effect is yes. Reading the
   * effect is costly, so that is done only in this case.
   */
  private static byte @Nullable [] storedResult(OperatorContext context, WorkView work, Row row) {
    byte[] result = row.get(WorkDetailsSql.RESULT);
    byte[] late = row.get(WorkDetailsSql.LATE_RESULT);
    if (result != null || late == null) {
      return result;
    }
    return WorkDetailsSql.details(context, work).work().effect() == Effect.YES ? late : null;
  }

  @Override
  public String payloadFormat() {
    return row.get(CONTRACT.PAYLOAD_FORMAT);
  }

  @Override
  public byte[] payload() {
    return values.openPayload();
  }

  @Override
  public String resultFormat() {
    return row.get(CONTRACT.RESULT_FORMAT);
  }

  @Override
  public Optional<byte[]> result() {
    return values.result() == null ? Optional.empty() : Optional.of(values.openResult());
  }

  @Override
  public Map<String, String> headers() {
    return Headers.of(row.get(WORK.HEADERS));
  }

  /** Returns only the payload format, because the content is application data. */
  @Override
  public String toString() {
    return "WorkContent[" + payloadFormat() + "]";
  }
}
