package dev.handofffence.internal.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.operator.WorkContent;
import java.util.Map;
import java.util.Optional;

/** The stored payload, result and headers of a job. */
public record StoredContent(Row row) implements WorkContent {

  /** Returns the content in a row, or empty if the job has been purged. */
  public static Optional<WorkContent> of(Row row) {
    return row.get(WORK.PAYLOAD) == null ? Optional.empty() : Optional.of(new StoredContent(row));
  }

  @Override
  public String payloadFormat() {
    return row.get(CONTRACT.PAYLOAD_FORMAT);
  }

  @Override
  public byte[] payload() {
    return row.get(WORK.PAYLOAD);
  }

  @Override
  public String resultFormat() {
    return row.get(CONTRACT.RESULT_FORMAT);
  }

  @Override
  public Optional<byte[]> result() {
    return Optional.ofNullable(row.get(LookupSql.RESULT));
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
