package dev.handofffence.internal.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoreCipher.Content;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The application data of a job. */
public record StoredContent(
    Row row, StoreCipher cipher, Optional<String> description, Map<String, String> labels)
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
            context.cipher(),
            Optional.ofNullable(description),
            DescriptionSql.labels(context, work)));
  }

  @Override
  public String payloadFormat() {
    return row.get(CONTRACT.PAYLOAD_FORMAT);
  }

  @Override
  public byte[] payload() {
    return cipher.open(Content.PAYLOAD, row.get(WORK.PAYLOAD));
  }

  @Override
  public String resultFormat() {
    return row.get(CONTRACT.RESULT_FORMAT);
  }

  @Override
  public Optional<byte[]> result() {
    return Optional.ofNullable(row.get(WorkDetailsSql.RESULT))
        .map(stored -> cipher.open(Content.RESULT, stored));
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
