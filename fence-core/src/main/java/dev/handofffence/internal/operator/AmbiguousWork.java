package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.Row;
import java.util.Map;
import java.util.UUID;

/** A suspended Work that was taken to ask its provider about. */
public final class AmbiguousWork {

  private final UUID workId;
  private final Row row;

  AmbiguousWork(UUID workId, Row row) {
    this.workId = workId;
    this.row = row;
  }

  public String scope() {
    return row.get(SCOPE.SCOPE_ID);
  }

  public UUID workId() {
    return workId;
  }

  /** Returns the name of the contract that it was accepted with. */
  public String contractName() {
    return row.get(CONTRACT.NAME);
  }

  public String contractVersion() {
    return row.get(CONTRACT.VERSION);
  }

  public String payloadFormat() {
    return row.get(CONTRACT.PAYLOAD_FORMAT);
  }

  /** Returns the idempotency key that it was accepted with. */
  public String key() {
    return row.get(WORK.IDEMPOTENCY_KEY);
  }

  public Map<String, String> headers() {
    return Headers.of(row.get(WORK.HEADERS));
  }

  /** Returns the payload; not a copy. */
  public byte[] payload() {
    return row.get(WORK.PAYLOAD);
  }

  /** Returns the number of its last attempt. */
  public int attempt() {
    return row.get(DISPATCH.ATTEMPT);
  }

  /** Returns what the answer rests on: expect it in the command. */
  public long revision() {
    return row.get(DISPATCH.REVISION);
  }
}
