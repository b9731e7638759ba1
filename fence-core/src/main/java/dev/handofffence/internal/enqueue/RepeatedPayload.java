package dev.handofffence.internal.enqueue;

import static dev.handofffence.generated.Tables.CONTRACT;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.FindJobSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoredWork;
import dev.handofffence.internal.store.WorkReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Recognizes a repeated request whose fingerprint differs from its job's. An equal payload has
 * other bytes if the contract's version has changed, or if a JSON tree lists its members in another
 * order. Stored fingerprints cannot change, so the job's payload is decoded and compared instead.
 */
final class RepeatedPayload {

  private RepeatedPayload() {}

  /** Returns false if the job is purged, or if the request's contract cannot read all of it. */
  static boolean isEqual(Connection connection, StoreCipher cipher, UUID existingId, NewWork job)
      throws SQLException {
    Row row =
        FindJobSql.find(connection, job.scope(), job.request().key(), job.contract().name())
            .orElse(null);
    try {
      return row != null && isEqual(job.request(), existingId, row, cipher);
    } catch (FenceException e) {
      if (e.problem() == Problem.CONTRACT_UNAVAILABLE) {
        return false;
      }
      throw e;
    }
  }

  private static <P> boolean isEqual(
      WorkRequest<P, ?> request, UUID existingId, Row row, StoreCipher cipher) {
    WorkContract<P, ?> contract = request.contract();
    boolean isUpgraded = !row.get(CONTRACT.VERSION).equals(String.valueOf(contract.version()));
    // A custom codec gives equal values equal bytes, and its decoder may drop a difference.
    if (!isUpgraded && !PayloadCodecs.isJson(contract.payloadCodec())) {
      return false;
    }
    StoredWork<P, ?> existing = WorkReader.readExactly(contract, row, cipher);
    return existing.workId().equals(existingId)
        && !existing.isPurged()
        && PayloadCodecs.areEqual(contract.payloadCodec(), request.payload(), existing.payload());
  }
}
